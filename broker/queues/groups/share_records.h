// The records of share groups in __consumer_offsets, in Kafka's format (key types 10 to 15).
//
// A record of type 15 has three additions that Kafka tolerates. The record header `state_epoch`
// (int32) has ShareGroupState::state_epoch. A topic in DeletingTopics is also in
// InitializingTopics, because the partitions of a deleted topic cannot be looked up. The record
// header `used_until` has ShareTopicState::used_until_ms. Release 0.4.0 omits it, so the topics of
// its records count as used until they are loaded.
//
//   used_until := (topic_id:uuid used_until_ms:int64)*
#pragma once

#include <string>

#include "broker/journal/journal.h"
#include "broker/queues/groups/share_values.h"

namespace quokka {

bool has_share_group_key(Bytes key);

JournalEntry encode_share_group_record(const std::string& group, const ShareGroupRecord& record);

struct DecodedShareGroupRecord {
  std::string group;
  ShareGroupRecord record;
};
// Needs has_share_group_key(). The message of an error names the bad field.
Result<DecodedShareGroupRecord> decode_share_group_record(const JournalRecord& record);

}  // namespace quokka
