#include "tools/commands/remote/restore_check.h"

#include <fmt/core.h>

#include "tools/cli/text_columns.h"
#include "tools/commands/remote/cluster_wait.h"

namespace quokka {
namespace {

Result<std::vector<ServedOffsets>> served_offsets(TieredCluster& cluster,
                                                  const CatalogTopic& stored) {
  const auto id = cluster.topic_id(stored.name);
  if (!id) return id.error();
  if (!*id) return not_yet("the brokers do not know topic " + stored.name + " yet");
  if (*id != stored.id) {
    return invalid_request("A client has created another topic named " + stored.name +
                           " in the meantime. Delete it, and run the command again");
  }
  return cluster.offsets(stored.name, stored.partitions);
}

Status check_served(TieredCluster& cluster, ObjectStore& store, const RestoredExtents& topic,
                    size_t index, const ServedOffsets& served) {
  const RemoteExtent& extent = topic.partitions[index];
  const TopicPartition partition = topic.stored.partition(static_cast<int32_t>(index));
  if (served.end < extent.end) {
    return not_yet(fmt::format("{} ends at offset {}, but its manifest ends at {}", partition.str(),
                               served.end.value, extent.end.value));
  }
  if (extent.first_record == extent.end) return {};
  if (served.start > extent.first_record) {
    const auto now = read_manifest(store, topic.stored.folder(partition.partition.value));
    if (!now) return now.error();
    const bool has_reason =
        !topic.definition || may_expire(extent, topic.definition->configs, cluster.wall_now());
    if (!has_reason || now->manifest.start < served.start) {
      return not_yet(fmt::format("{} starts at offset {}, but the store has records from {} on",
                                 partition.str(), served.start.value, extent.first_record.value));
    }
  }
  if (served.start >= extent.end) return {};
  const Offset first = std::max(served.start, extent.first_record);
  const Result<bool> has_batch = cluster.has_batch(partition, first);
  if (!has_batch) return has_batch.error();
  if (*has_batch) return {};
  return not_yet(fmt::format("offset {} of {} cannot be read", first.value, partition.str()));
}

}  // namespace

Status check_restored_topic(TieredCluster& cluster, ObjectStore& store,
                            const RestoredExtents& topic, Duration timeout, std::ostream& out) {
  std::vector<std::vector<std::string>> rows;  // of the partitions that have passed
  Status status = await_cluster(cluster, timeout, out, [&]() -> Status {
    const auto served = served_offsets(cluster, topic.stored);
    if (!served) return served.error();
    for (size_t index = rows.size(); index < topic.partitions.size(); ++index) {
      const ServedOffsets& offsets = (*served)[index];
      if (Status passed = check_served(cluster, store, topic, index, offsets); !passed)
        return passed;
      rows.push_back({std::to_string(index), std::to_string(offsets.start.value),
                      std::to_string(offsets.end.value)});
    }
    return {};
  });
  if (!status) return status;
  out << (topic.definition ? "\nRestored topic " : "\nThe cluster already has topic ")
      << topic.stored.name << " with the id " << topic.stored.id << ".\n"
      << text_of_columns({{"PARTITION", 9}, {"START-OFFSET", 12, true}, {"END-OFFSET"}}, rows)
      << std::flush;
  return {};
}

}  // namespace quokka
