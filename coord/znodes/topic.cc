#include "coord/znodes/topic.h"

#include <boost/json/value.hpp>

#include "coord/znodes/json.h"
#include "coord/znodes/paths.h"
#include "protocol/base/text_parts.h"

namespace quokka::znodes {
namespace {

std::vector<BrokerId> brokers_of(const std::vector<int32_t>& numbers) {
  std::vector<BrokerId> brokers;
  brokers.reserve(numbers.size());
  for (int32_t each : numbers) brokers.emplace_back(each);
  return brokers;
}

void write_lists(JsonWriter& json, std::string_view key, const ReplicaLists& lists) {
  std::vector<std::string> keys;
  keys.reserve(lists.size());
  for (const auto& each : lists) keys.push_back(std::to_string(each.first.value));
  json.open(key);
  for (const std::string& partition : in_scala_map_order(std::move(keys))) {
    json.ids(partition, lists.at(PartitionIndex(std::stoi(partition))));
  }
  json.close();
}

ReplicaLists read_lists(JsonReader& reader, std::string_view key) {
  ReplicaLists lists;
  for (const auto& [name, value] : reader.fields(reader.root(), key)) {
    const int32_t partition = number_in<int32_t>(name).value_or(-1);
    if (partition < 0) {
      reader.fail(key, "'" + std::string(name) + "' is no partition");
      return {};
    }
    lists[PartitionIndex(partition)] = brokers_of(reader.int32s(value, key));
  }
  return lists;
}

}  // namespace

std::string encode(const Topic& topic) {
  JsonWriter json;
  json.open();
  write_lists(json, "partitions", topic.partitions);
  if (!topic.id.is_zero()) json.field("topic_id", topic.id.str());
  write_lists(json, "adding_replicas", topic.adding);
  write_lists(json, "removing_replicas", topic.removing);
  if (topic.first_leader_epoch.value > 0)
    json.field("quokka_first_leader_epoch", topic.first_leader_epoch.value);
  return json.field("version", 3).close().take();
}

Result<Topic> parse_topic(std::string_view name, std::string_view text) {
  JsonReader reader(std::string(kTopics) + "/" + std::string(name), text);
  Topic topic;
  topic.partitions = read_lists(reader, "partitions");
  topic.adding = read_lists(reader, "adding_replicas");
  topic.removing = read_lists(reader, "removing_replicas");
  topic.first_leader_epoch.value = static_cast<int32_t>(
      reader.integer(reader.root(), "quokka_first_leader_epoch", 0, INT32_MAX, 0));
  const std::string id = reader.string(reader.root(), "topic_id", "");
  if (!id.empty()) {
    const std::optional<Uuid> parsed = Uuid::parse(id);
    if (!parsed) reader.fail("topic_id", "'" + id + "' is no topic id");
    if (parsed) topic.id = *parsed;
  }
  if (!reader.ok()) return reader.error();
  return topic;
}

std::string encode(const PartitionState& state) {
  JsonWriter json;
  json.open().field("controller_epoch", state.controller_epoch.value).field("leader", state.leader.value).field("version", 1);
  if (state.leader_recovery_state != LeaderRecoveryState::recovered) {
    json.field("leader_recovery_state", static_cast<int64_t>(state.leader_recovery_state));
  }
  json.field("leader_epoch", state.leader_epoch.value);
  // An empty ISR is the restore mark. A Kafka controller drops unknown keys when it rewrites a
  // state, but it neither fills an empty ISR nor elects a leader cleanly from it.
  if (state.eligibility.is_restored)
    json.ids("isr", std::vector<BrokerId>()).ids("quokka_restored_isr", state.isr);
  else
    json.ids("isr", state.isr);
  if (!state.eligibility.eligible.empty()) json.ids("quokka_elr", state.eligibility.eligible);
  if (!state.eligibility.last_known.empty()) json.ids("quokka_last_known_elr", state.eligibility.last_known);
  if (!state.eligibility.receivers.empty()) json.ids("quokka_receivers", state.eligibility.receivers);
  if (state.eligibility.shared_end.value >= 0) json.field("quokka_shared_end", state.eligibility.shared_end.value);
  if (state.eligibility.min_isr > 0) json.field("quokka_min_isr", state.eligibility.min_isr);
  if (state.eligibility.outage_epoch.value >= 0) json.field("quokka_outage_epoch", state.eligibility.outage_epoch.value);
  return json.close().take();
}

Result<PartitionState> parse_partition_state(const TopicPartition& partition, std::string_view text) {
  JsonReader reader(std::string(kTopics) + "/" + partition.topic + "/partitions/" + std::to_string(partition.partition.value) + "/state", text);
  const JsonValue& root = reader.root();
  PartitionState state;
  state.leader = BrokerId(reader.int32(root, "leader"));
  state.leader_epoch = LeaderEpoch(reader.int32(root, "leader_epoch"));
  state.controller_epoch = ControllerEpoch(reader.int32(root, "controller_epoch"));
  const JsonValue* isr = reader.find(root, "isr");
  if (isr == nullptr) reader.fail("isr", "missing");
  if (isr != nullptr) state.isr = brokers_of(reader.int32s(*isr, "isr"));
  const auto optional_brokers = [&](std::string_view key) {
    const JsonValue* list = reader.find(root, key);
    return list == nullptr ? std::vector<BrokerId>() : brokers_of(reader.int32s(*list, key));
  };
  const bool is_restored = state.leader.value < 0 && state.isr.empty();
  if (is_restored) state.isr = optional_brokers("quokka_restored_isr");
  state.eligibility = {optional_brokers("quokka_elr"), optional_brokers("quokka_last_known_elr"),
                       Offset(reader.integer(root, "quokka_shared_end", -1, INT64_MAX, -1)), reader.int32(root, "quokka_min_isr", 0),
                       LeaderEpoch(reader.int32(root, "quokka_outage_epoch", -1)), is_restored,
                       optional_brokers("quokka_receivers")};
  state.leader_recovery_state = static_cast<LeaderRecoveryState>(reader.integer(root, "leader_recovery_state", 0, 1, 0));
  if (!reader.ok()) return reader.error();
  return state;
}

}  // namespace quokka::znodes
