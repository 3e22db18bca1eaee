// Formats the records of the internal topics as readable text.
#pragma once

#include <optional>
#include <string>

#include "protocol/base/bytes.h"
#include "protocol/base/result.h"

namespace quokka {

// The key or value of such a record, split into its version prefix and the rest.
struct StoredPart {
  int16_t version = 0;
  std::string json;  // empty if the record type is unknown
};

// Fails with INVALID_RECORD if the key cannot be decoded.
Result<StoredPart> offsets_key(Bytes key);
// Decodes the value of a record of __consumer_offsets. The version of its key determines whether it
// is an offset or a group. With `decodes_members`, the subscriptions and assignments of a group's
// members are decoded too.
Result<StoredPart> decoded_offsets_value(int16_t key_version, Bytes value, bool decodes_members);
Result<StoredPart> transactions_key(Bytes key);
Result<StoredPart> transactions_value(Bytes value);
Result<StoredPart> share_state_key(Bytes key);
Result<StoredPart> share_state_value(int16_t key_type, Bytes value);

// True for the key types of __consumer_offsets that belong to share groups.
bool is_share_group_key(int16_t key_type);

inline constexpr int16_t kOffsetKeyVersionMax = 1, kGroupKeyVersion = 2;

// Formats a committed offset as Kafka's tools up to 3.8 do:
// [group,topic,partition]::OffsetAndMetadata(...). Returns "" for other records.
Result<std::string> old_offset_text(Bytes key, const std::optional<Bytes>& value);

// Key and value as `kafka-dump-log --transaction-log-decoder` shows them.
struct TransactionText {
  std::string key;
  std::optional<std::string> value;
};
Result<TransactionText> transaction_text(const std::optional<Bytes>& key,
                                         const std::optional<Bytes>& value);

}  // namespace quokka
