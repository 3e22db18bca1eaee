#include "coord/znodes/removed_replica.h"

#include <boost/json/value.hpp>
#include <optional>

#include "coord/znodes/json.h"
#include "coord/znodes/paths.h"
#include "protocol/base/text_parts.h"

namespace quokka::znodes {

std::string removal_records_path(BrokerId broker) {
  return child_path(kRemovedReplicas, std::to_string(broker.value));
}

std::string removal_record_path(BrokerId broker, std::string_view topic) {
  return child_path(removal_records_path(broker), topic);
}

std::string encode_removal_record(const RemovalRecord& record) {
  std::map<TopicId, std::map<PartitionIndex, LeaderEpoch>> by_id;
  for (const auto& [index, replica] : record) by_id[replica.topic_id][index] = replica.leader_epoch;
  RemovalRecord distrusted = record;
  std::erase_if(distrusted,
                [](const auto& each) { return each.second.distrust == Distrust::none; });
  JsonWriter json;
  json.open().field("version", distrusted.empty() ? 1 : 2).open("topic_ids");
  for (const auto& [id, epochs] : by_id) {
    json.open(id.str());
    for (const auto& [index, epoch] : epochs) json.field(std::to_string(index.value), epoch.value);
    json.close();
  }
  json.close();
  if (distrusted.empty()) return json.close().take();
  json.open("distrusted");
  for (const auto& [index, replica] : distrusted)
    json.field(std::to_string(index.value), static_cast<int64_t>(replica.distrust));
  return json.close().close().take();
}

Result<RemovalRecord> parse_removal_record(std::string_view path, std::string_view text) {
  JsonReader reader(path, text);
  const JsonValue* distrusted = reader.find(reader.root(), "distrusted");
  reader.integer(reader.root(), "version", 1, distrusted == nullptr ? 1 : 2);
  RemovalRecord record;
  for (const auto& [id_text, partitions] : reader.fields(reader.root(), "topic_ids")) {
    const auto id = Uuid::parse(id_text);
    const auto* epochs = partitions.if_object();
    if (!id || epochs == nullptr) {
      reader.fail("topic_ids", "'" + std::string(id_text) + "' is not a topic id with partitions");
      break;
    }
    for (const auto& [name, value] : *epochs) {
      const std::optional<int32_t> index = number_in<int32_t>(name);
      const auto* epoch = value.if_int64();
      if (!index || *index < 0 || epoch == nullptr || *epoch < -2 || *epoch > INT32_MAX)
        reader.fail("topic_ids",
                    "'" + std::string(name) + "' is not a partition with a leader epoch");
      else
        record[PartitionIndex(*index)] = {*id, LeaderEpoch(static_cast<int32_t>(*epoch))};
    }
  }
  if (distrusted != nullptr)
    for (auto& [index, replica] : record)
      replica.distrust =
          static_cast<Distrust>(reader.integer(*distrusted, std::to_string(index.value), 0, 2, 0));
  if (!reader.ok()) return reader.error();
  return record;
}

}  // namespace quokka::znodes
