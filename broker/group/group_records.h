// The format of the records in __consumer_offsets. It writes the bytes that Kafka 3.9 writes in ZooKeeper mode, and reads those of all versions of
// Kafka.
//
// record := key value?                       without a value it is a tombstone
// key    := version:int16 body               0, 1: a committed offset; 2: a classic group; 3 to 8: a group of the consumer protocol;
//                                            10 to 15: a share group (share/share_records.h); others are ignored
// value  := version:int16 body               an offset has version 3, or 1 if it has its own expiry; a classic group has version 3
#pragma once

#include <optional>

#include "broker/group/group_values.h"
#include "broker/journal/journal.h"
#include "protocol/base/result.h"

namespace quokka {

// Without `has_static_members`, a classic group has version 2, which Kafka 2.1 and 2.2 read.
JournalEntry encode_group_record(const StoredGroupRecord& record, bool has_static_members = true);

// nullopt if the key has a version that this broker does not use. The message of INVALID_RECORD names the bad field.
Result<std::optional<StoredGroupRecord>> decode_group_record(Bytes key, std::optional<Bytes> value, std::span<const HeaderView> headers = {});

}  // namespace quokka
