#include "broker/recovery/stored_logs.h"

#include "broker/log/checkpoints.h"
#include "broker/log/log_names.h"
#include "broker/log/tier_mark.h"

namespace quokka {

Result<LocalLogs> list_stored_logs(Disk& disk, const std::vector<DirectoryHealthPtr>& directories) {
  LocalLogs found;
  for (const DirectoryHealthPtr& directory : directories) {
    if (directory->offline()) continue;
    if (directory->hangs())
      return Error{ErrorCode::KAFKA_STORAGE_ERROR, "log directory " + directory->path() + " hangs"};
    const auto entries = disk.list(directory->path());
    if (!entries) return entries.error();
    for (const DirectoryEntry& entry : *entries) {
      const std::optional<DirectoryName> name = parse_directory_name(entry.name);
      if (!name || name->kind != DirectoryName::Kind::partition ||
          name->partition.topic == "__cluster_metadata")
        continue;
      // A log with unreadable files is still a replica, which will be reported as offline.
      const auto read = [&](std::string_view file) {
        const auto text =
            disk.read_file(directory->path() + "/" + entry.name + "/" + std::string(file));
        return text ? text->value_or("") : "";
      };
      const Result<PartitionMetadata> topic = decode_partition_metadata(read("partition.metadata"));
      LocalLogs::Logs& logs =
          found.topics[{name->partition.topic, topic ? topic->topic_id : TopicId()}];
      logs.partitions.insert(name->partition.partition);
      if (topic) logs.topic_created = std::max(logs.topic_created, topic->topic_created);
      logs.is_tiered = logs.is_tiered || !read(TierMark::kFile).empty();
    }
  }
  return found;
}

}  // namespace quokka
