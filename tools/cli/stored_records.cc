#include "tools/cli/stored_records.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"
#include "protocol/records/stored/consumer_group.h"
#include "protocol/records/stored/consumer_group_regular_expression.h"
#include "protocol/records/stored/consumer_protocol.h"
#include "protocol/records/stored/group_metadata.h"
#include "protocol/records/stored/offset_commit.h"
#include "protocol/records/stored/share_group.h"
#include "protocol/records/stored/share_group_state.h"
#include "protocol/records/stored/transaction_log.h"
#include "protocol/records/stored/versioned.h"
#include "tools/cli/json_codec.h"

namespace quokka {
namespace {

// The states are indexed by their codes in a record.
constexpr std::string_view kTransactionStates[] = {
    "Empty",          "Ongoing",       "PrepareCommit", "PrepareAbort",
    "CompleteCommit", "CompleteAbort", "Dead",          "PrepareEpochFence"};

Result<int16_t> version_in(Bytes bytes) {
  if (bytes.size() < 2) return Error{ErrorCode::INVALID_RECORD, "it is shorter than its version"};
  return load_be<int16_t>(bytes.data());
}

template <class M>
boost::json::value json_of(const M& message, int16_t version) {
  // The message is not modified.
  return json_of_object(const_cast<M*>(&message), type_of<M>(), kSchemaOf<M>,
                        std::min(version, M::kVersionMax));
}

template <class M>
Result<StoredPart> part_of(Bytes bytes) {
  Arena arena = Arena::for_frame(bytes.size());
  const Result<M> message = read_versioned<M>(bytes, arena);
  if (!message) return message.error();
  const int16_t version = load_be<int16_t>(bytes.data());
  return StoredPart{version, boost::json::serialize(json_of(*message, version))};
}

// Decodes a member's subscription or assignment, which is stored as opaque bytes. The field stays
// as it is if it cannot be decoded.
template <class M>
void decode_field(boost::json::object& member, const char* name, Bytes bytes, Arena& arena) {
  if (const Result<M> message = read_versioned<M>(bytes, arena))
    member[name] = json_of(*message, load_be<int16_t>(bytes.data()));
}

Result<StoredPart> group_value(Bytes value) {
  Arena arena = Arena::for_frame(value.size());
  const Result<GroupMetadataValue> group = read_versioned<GroupMetadataValue>(value, arena);
  if (!group || group->protocol_type != "consumer") return part_of<GroupMetadataValue>(value);
  const int16_t version = load_be<int16_t>(value.data());
  boost::json::value json = json_of(*group, version);
  boost::json::array& members = json.as_object()["members"].as_array();
  for (size_t i = 0; i < members.size(); ++i) {
    decode_field<ConsumerProtocolSubscription>(members[i].as_object(), "subscription",
                                               group->members[i].subscription, arena);
    decode_field<ConsumerProtocolAssignment>(members[i].as_object(), "assignment",
                                             group->members[i].assignment, arena);
  }
  return StoredPart{version, boost::json::serialize(json)};
}

// A record whose key has a type in place of a version.
struct TypedRecord {
  int16_t type;
  Result<StoredPart> (*key)(Bytes);
  Result<StoredPart> (*value)(Bytes);
};

template <class Key, class Value>
constexpr TypedRecord kTyped{Key::kType,
                             [](Bytes bytes) -> Result<StoredPart> {
                               Arena arena = Arena::for_frame(bytes.size());
                               const Result<Key> key = decode<Key>(bytes.subspan(2), 0, arena);
                               if (!key)
                                 return Error{ErrorCode::INVALID_RECORD, key.error().message};
                               return StoredPart{Key::kType,
                                                 boost::json::serialize(json_of(*key, 0))};
                             },
                             part_of<Value>};

constexpr TypedRecord kTypedGroupRecords[] = {
    kTyped<ShareGroupMemberMetadataKey, ShareGroupMemberMetadataValue>,
    kTyped<ShareGroupMetadataKey, ShareGroupMetadataValue>,
    kTyped<ShareGroupTargetAssignmentMetadataKey, ShareGroupTargetAssignmentMetadataValue>,
    kTyped<ShareGroupTargetAssignmentMemberKey, ShareGroupTargetAssignmentMemberValue>,
    kTyped<ShareGroupCurrentMemberAssignmentKey, ShareGroupCurrentMemberAssignmentValue>,
    kTyped<ShareGroupStatePartitionMetadataKey, ShareGroupStatePartitionMetadataValue>,
    kTyped<ConsumerGroupRegularExpressionKey, ConsumerGroupRegularExpressionValue>,
};
constexpr TypedRecord kShareStateRecords[] = {kTyped<ShareSnapshotKey, ShareSnapshotValue>,
                                              kTyped<ShareUpdateKey, ShareUpdateValue>};

Result<StoredPart> typed_key(std::span<const TypedRecord> records, Bytes key) {
  const Result<int16_t> type = version_in(key);
  if (!type) return type.error();
  const auto known = std::ranges::find(records, *type, &TypedRecord::type);
  return known == records.end() ? StoredPart{*type, ""} : known->key(key);
}

Result<StoredPart> typed_value(std::span<const TypedRecord> records, int16_t type, Bytes value) {
  const auto known = std::ranges::find(records, type, &TypedRecord::type);
  if (known != records.end()) return known->value(value);
  const Result<int16_t> version = version_in(value);
  return version ? Result<StoredPart>(StoredPart{*version, ""}) : version.error();
}

}  // namespace

bool is_share_group_key(int16_t key_type) {
  return key_type >= ShareGroupMemberMetadataKey::kType &&
         key_type <= ShareGroupStatePartitionMetadataKey::kType;
}

Result<StoredPart> share_state_key(Bytes key) { return typed_key(kShareStateRecords, key); }

Result<StoredPart> share_state_value(int16_t key_type, Bytes value) {
  return typed_value(kShareStateRecords, key_type, value);
}

Result<StoredPart> offsets_key(Bytes key) {
  const Result<int16_t> version = version_in(key);
  if (!version) return version.error();
  if (*version >= 0 && *version <= kOffsetKeyVersionMax) return part_of<OffsetCommitKey>(key);
  if (*version == kGroupKeyVersion) return part_of<GroupMetadataKey>(key);
  if (*version >= ConsumerGroupKey::kVersionMin && *version <= ConsumerGroupKey::kVersionMax)
    return part_of<ConsumerGroupKey>(key);
  return typed_key(kTypedGroupRecords, key);
}

Result<StoredPart> decoded_offsets_value(int16_t key_version, Bytes value, bool decodes_members) {
  switch (key_version) {
    case 0:
    case kOffsetKeyVersionMax:
      return part_of<OffsetCommitValue>(value);
    case kGroupKeyVersion:
      return decodes_members ? group_value(value) : part_of<GroupMetadataValue>(value);
    case ConsumerGroupKey::kGroup:
      return part_of<ConsumerGroupMetadataValue>(value);
    case ConsumerGroupKey::kTopics:
      return part_of<ConsumerGroupPartitionMetadataValue>(value);
    case ConsumerGroupKey::kMember:
      return part_of<ConsumerGroupMemberMetadataValue>(value);
    case ConsumerGroupKey::kTarget:
      return part_of<ConsumerGroupTargetAssignmentMetadataValue>(value);
    case ConsumerGroupKey::kMemberTarget:
      return part_of<ConsumerGroupTargetAssignmentMemberValue>(value);
    case ConsumerGroupKey::kMemberAssignment:
      return part_of<ConsumerGroupCurrentMemberAssignmentValue>(value);
    default:
      return typed_value(kTypedGroupRecords, key_version, value);
  }
}

Result<StoredPart> transactions_key(Bytes key) {
  const Result<int16_t> version = version_in(key);
  if (!version) return version.error();
  return *version == 0 ? part_of<TransactionLogKey>(key) : StoredPart{*version, ""};
}

Result<StoredPart> transactions_value(Bytes value) { return part_of<TransactionLogValue>(value); }

Result<std::string> old_offset_text(Bytes key, const std::optional<Bytes>& value) {
  const Result<int16_t> version = version_in(key);
  if (!version) return version.error();
  if (*version < 0 || *version > kOffsetKeyVersionMax) return std::string();
  Arena arena = Arena::for_frame(key.size() + (value ? value->size() : 0));
  const Result<OffsetCommitKey> name = read_versioned<OffsetCommitKey>(key, arena);
  if (!name) return name.error();
  const std::string text = "[" + escape_controls(name->group) + "," + escape_controls(name->topic) +
                           "," + std::to_string(name->partition) + "]::";
  if (!value) return text + "NULL";
  const Result<OffsetCommitValue> committed = read_versioned<OffsetCommitValue>(*value, arena);
  if (!committed) return committed.error();
  const std::string epoch = committed->leader_epoch < 0
                                ? "Optional.empty"
                                : "Optional[" + std::to_string(committed->leader_epoch) + "]",
                    expiry = committed->expire_timestamp < 0
                                 ? "None"
                                 : "Some(" + std::to_string(committed->expire_timestamp) + ")";
  return text + "OffsetAndMetadata(offset=" + std::to_string(committed->offset) +
         ", leaderEpoch=" + epoch + ", metadata=" + escape_controls(committed->metadata) +
         ", commitTimestamp=" + std::to_string(committed->commit_timestamp) +
         ", expireTimestamp=" + expiry + ")";
}

Result<TransactionText> transaction_text(const std::optional<Bytes>& key,
                                         const std::optional<Bytes>& value) {
  const Result<int16_t> version = version_in(key.value_or(Bytes()));
  if (!version) return version.error();
  if (*version != 0)
    return TransactionText{"unknown::version=" + std::to_string(*version), std::nullopt};
  Arena arena = Arena::for_frame(key->size() + (value ? value->size() : 0));
  const Result<TransactionLogKey> name = read_versioned<TransactionLogKey>(*key, arena);
  if (!name) return name.error();
  TransactionText text{
      "transaction_metadata::transactionalId=" + escape_controls(name->transactional_id),
      "<DELETE>"};
  if (!value) return text;
  const Result<TransactionLogValue> state = read_versioned<TransactionLogValue>(*value, arena);
  if (!state) return state.error();
  std::vector<std::string> partitions;
  if (state->transaction_partitions)
    for (const auto& topic : *state->transaction_partitions)
      for (const PartitionIndex partition : topic.partition_ids)
        partitions.push_back(TopicPartition{std::string(topic.topic), partition}.str());
  const auto status = static_cast<size_t>(state->transaction_status);
  text.value = "producerId:" + std::to_string(state->producer_id.value) +
               ",producerEpoch:" + std::to_string(state->producer_epoch.value) + ",state=" +
               (status < std::size(kTransactionStates) ? std::string(kTransactionStates[status])
                                                       : std::to_string(status)) +
               ",partitions=[" + joined(partitions, ",") + "],txnLastUpdateTimestamp=" +
               std::to_string(state->transaction_last_update_timestamp_ms) +
               ",txnTimeoutMs=" + std::to_string(state->transaction_timeout_ms);
  return text;
}

}  // namespace quokka
