#include "broker/queues/groups/share_records.h"

#include <deque>

#include "protocol/records/stored/share_group.h"
#include "protocol/records/stored/versioned.h"

namespace quokka {
namespace share_records {
namespace {

constexpr std::string_view kStateEpochHeader = "state_epoch";
constexpr std::string_view kUsedUntilHeader = "used_until";
constexpr size_t kUsedUntilEntryBytes = 24;

std::vector<uint8_t> write_used_until(const ShareGroupState& state) {
  std::vector<uint8_t> bytes(state.topics.size() * kUsedUntilEntryBytes);
  uint8_t* at = bytes.data();
  for (const auto& [id, topic] : state.topics) {
    store_be<uint64_t>(at, id.high);
    store_be<uint64_t>(at + 8, id.low);
    store_be<int64_t>(at + 16, topic.used_until_ms);
    at += kUsedUntilEntryBytes;
  }
  return bytes;
}

void read_used_until(Bytes bytes, ShareGroupState& state) {
  for (; bytes.size() >= kUsedUntilEntryBytes; bytes = bytes.subspan(kUsedUntilEntryBytes)) {
    const uint8_t* at = bytes.data();
    const auto topic = state.topics.find({load_be<uint64_t>(at), load_be<uint64_t>(at + 8)});
    if (topic != state.topics.end()) topic->second.used_until_ms = load_be<int64_t>(at + 16);
  }
}

// Owns the arrays of a message while it is encoded.
using IndexLists = std::deque<std::vector<PartitionIndex>>;

template <class Topic>
std::vector<Topic> stored(const AssignedPartitions& partitions, IndexLists& lists) {
  std::vector<Topic> topics;
  for (const auto& [id, indexes] : partitions)
    topics.push_back({id, lists.emplace_back(indexes.begin(), indexes.end())});
  return topics;
}

template <class Topic>
AssignedPartitions loaded(const Array<Topic>& topics) {
  AssignedPartitions partitions;
  for (const Topic& topic : topics) {
    for (const PartitionIndex index : topic.partitions) partitions[topic.topic_id].insert(index);
  }
  return partitions;
}

// Each record has one format: its key and value types, and the conversions of the value.
template <class Record>
struct Format;

template <>
struct Format<ShareMemberRecord> {
  using Key = ShareGroupMemberMetadataKey;
  using Value = ShareGroupMemberMetadataValue;
  static std::vector<uint8_t> write(const ShareSubscription& from) {
    const std::vector<std::string_view> topics(from.topics.begin(), from.topics.end());
    return versioned(Value{from.rack_id, from.client_id, from.client_host, topics}, 0);
  }
  static ShareSubscription read(const Value& value) {
    ShareSubscription made;
    if (value.rack_id) made.rack_id = *value.rack_id;
    made.client_id = value.client_id;
    made.client_host = value.client_host;
    for (const std::string_view topic : value.subscribed_topic_names) made.topics.emplace(topic);
    return made;
  }
};

template <>
struct Format<ShareEpochRecord> {
  using Key = ShareGroupMetadataKey;
  using Value = ShareGroupMetadataValue;
  // The metadata hash stays 0, because a load checks the assignments against the topics anyway.
  static std::vector<uint8_t> write(int32_t epoch) { return versioned(Value{epoch, 0}, 0); }
  static int32_t read(const Value& value) { return value.epoch; }
};

template <>
struct Format<ShareTargetEpochRecord> {
  using Key = ShareGroupTargetAssignmentMetadataKey;
  using Value = ShareGroupTargetAssignmentMetadataValue;
  static std::vector<uint8_t> write(int32_t epoch) { return versioned(Value{epoch, 0}, 0); }
  static int32_t read(const Value& value) { return value.assignment_epoch; }
};

template <>
struct Format<ShareTargetRecord> {
  using Key = ShareGroupTargetAssignmentMemberKey;
  using Value = ShareGroupTargetAssignmentMemberValue;
  static std::vector<uint8_t> write(const AssignedPartitions& from) {
    IndexLists lists;
    const auto topics = stored<Value::TopicPartition>(from, lists);
    return versioned(Value{topics}, 0);
  }
  static AssignedPartitions read(const Value& value) { return loaded(value.topic_partitions); }
};

template <>
struct Format<ShareAssignmentRecord> {
  using Key = ShareGroupCurrentMemberAssignmentKey;
  using Value = ShareGroupCurrentMemberAssignmentValue;
  static std::vector<uint8_t> write(const ShareAssignment& from) {
    IndexLists lists;
    const auto topics = stored<Value::TopicPartitions>(from.partitions, lists);
    return versioned(Value{from.epoch, from.previous_epoch, 0, topics}, 0);
  }
  static ShareAssignment read(const Value& value) {
    return {value.member_epoch, value.previous_member_epoch, loaded(value.assigned_partitions)};
  }
};

template <>
struct Format<ShareTopicsRecord> {
  using Key = ShareGroupStatePartitionMetadataKey;
  using Value = ShareGroupStatePartitionMetadataValue;
  static std::vector<uint8_t> write(const ShareGroupState& from) {
    IndexLists lists;
    std::vector<Value::TopicPartitionsInfo> initializing, initialized;
    std::vector<Value::TopicInfo> deleting;
    for (const auto& [id, topic] : from.topics) {
      const auto list = [&lists](const std::set<PartitionIndex>& indexes) -> auto& {
        return lists.emplace_back(indexes.begin(), indexes.end());
      };
      if (!topic.initializing.empty())
        initializing.push_back({id, topic.name, list(topic.initializing)});
      if (!topic.initialized.empty())
        initialized.push_back({id, topic.name, list(topic.initialized)});
      if (topic.is_deleting) deleting.push_back({id, topic.name});
    }
    return versioned(Value{initializing, initialized, deleting}, 0);
  }
  static ShareGroupState read(const Value& value) {
    ShareGroupState made;
    const auto topic_of = [&made](const auto& stored_topic) -> ShareTopicState& {
      ShareTopicState& topic = made.topics[stored_topic.topic_id];
      topic.name = stored_topic.topic_name;
      topic.used_until_ms = ShareTopicState::kInUse;
      return topic;
    };
    for (const auto& each : value.initializing_topics)
      topic_of(each).initializing.insert(each.partitions.begin(), each.partitions.end());
    for (const auto& each : value.initialized_topics)
      topic_of(each).initialized.insert(each.partitions.begin(), each.partitions.end());
    for (const auto& each : value.deleting_topics) topic_of(each).is_deleting = true;
    return made;
  }
};

template <class Record>
JournalEntry write_record(const std::string& group, const Record& record) {
  typename Format<Record>::Key key;
  key.group_id = group;
  if constexpr (requires { record.member; }) key.member_id = record.member;
  JournalEntry entry;
  entry.key = versioned(key, 0);
  store_be<int16_t>(entry.key.data(), Format<Record>::Key::kType);
  if (record.value) entry.value = Format<Record>::write(*record.value);
  return entry;
}

template <class Record>
Result<DecodedShareGroupRecord> read_record(const JournalRecord& from) {
  Arena arena = Arena::for_frame(from.key.size() + (from.value ? from.value->size() : 0));
  const auto key = decode<typename Format<Record>::Key>(from.key.subspan(2), 0, arena);
  if (!key) return key.error();
  Record record;
  if constexpr (requires { record.member; }) record.member = key->member_id;
  if (from.value) {
    const auto value = read_versioned<typename Format<Record>::Value>(*from.value, arena);
    if (!value) return value.error();
    record.value = Format<Record>::read(*value);
  }
  if constexpr (std::is_same_v<Record, ShareTopicsRecord>) {
    for (const HeaderView& header : from.headers) {
      if (!record.value || !header.value) continue;
      if (header.key == kUsedUntilHeader) read_used_until(*header.value, *record.value);
      if (header.key == kStateEpochHeader && header.value->size() == sizeof(int32_t))
        record.value->state_epoch = load_be<int32_t>(header.value->data());
    }
  }
  return DecodedShareGroupRecord{std::string(key->group_id), std::move(record)};
}

}  // namespace
}  // namespace share_records

bool has_share_group_key(Bytes key) {
  if (key.size() < 2) return false;
  const int16_t type = load_be<int16_t>(key.data());
  return type >= ShareGroupMemberMetadataKey::kType &&
         type <= ShareGroupStatePartitionMetadataKey::kType;
}

JournalEntry encode_share_group_record(const std::string& group, const ShareGroupRecord& record) {
  JournalEntry entry = std::visit(
      [&](const auto& each) { return share_records::write_record(group, each); }, record);
  const auto* topics = std::get_if<ShareTopicsRecord>(&record);
  if (topics != nullptr && topics->value) {
    std::vector<uint8_t> epoch(sizeof(int32_t));
    store_be<int32_t>(epoch.data(), topics->value->state_epoch);
    entry.headers.push_back({std::string(share_records::kStateEpochHeader), std::move(epoch)});
    entry.headers.push_back({std::string(share_records::kUsedUntilHeader),
                             share_records::write_used_until(*topics->value)});
  }
  return entry;
}

Result<DecodedShareGroupRecord> decode_share_group_record(const JournalRecord& record) {
  using share_records::read_record;
  switch (load_be<int16_t>(record.key.data())) {
    case ShareGroupMemberMetadataKey::kType:
      return read_record<ShareMemberRecord>(record);
    case ShareGroupMetadataKey::kType:
      return read_record<ShareEpochRecord>(record);
    case ShareGroupTargetAssignmentMetadataKey::kType:
      return read_record<ShareTargetEpochRecord>(record);
    case ShareGroupTargetAssignmentMemberKey::kType:
      return read_record<ShareTargetRecord>(record);
    case ShareGroupCurrentMemberAssignmentKey::kType:
      return read_record<ShareAssignmentRecord>(record);
    default:
      return read_record<ShareTopicsRecord>(record);
  }
}

}  // namespace quokka
