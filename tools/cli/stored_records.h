// The records of __consumer_offsets and __transaction_state as text, for people who look into them.
#pragma once

#include <optional>
#include <string>

#include "protocol/base/bytes.h"
#include "protocol/base/result.h"

namespace quokka {

// The key or value of such a record, without the version that it begins with.
struct StoredPart {
  int16_t version = 0;
  std::string json;  // empty: a kind of record that is not known
};

// INVALID_RECORD if it cannot be read.
Result<StoredPart> offsets_key(Bytes key);
// Decodes the value of a record of __consumer_offsets. The version of its key tells whether that is
// an offset or a group. With `decodes_members` the subscriptions and assignments of a group's
// members are decoded too.
Result<StoredPart> decoded_offsets_value(int16_t key_version, Bytes value, bool decodes_members);
Result<StoredPart> transactions_key(Bytes key);
Result<StoredPart> transactions_value(Bytes value);

inline constexpr int16_t kOffsetKeyVersionMax = 1, kGroupKeyVersion = 2;

// [group,topic,partition]::OffsetAndMetadata(...), as Kafka's tools up to 3.8 show a committed
// offset. Empty for other records.
Result<std::string> old_offset_text(Bytes key, const std::optional<Bytes>& value);

// Key and value as `kafka-dump-log --transaction-log-decoder` shows them.
struct TransactionText {
  std::string key;
  std::optional<std::string> value;
};
Result<TransactionText> transaction_text(const std::optional<Bytes>& key,
                                         const std::optional<Bytes>& value);

}  // namespace quokka
