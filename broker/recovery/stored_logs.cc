#include "broker/recovery/stored_logs.h"

#include "broker/log/checkpoints.h"
#include "broker/log/log_names.h"
#include "broker/log/tier_mark.h"

#include <algorithm>

namespace quokka {

namespace {

bool may_have_records(Disk& disk, const std::string& log) {
  const auto files = disk.list(log);
  return !files || std::ranges::any_of(*files, [](const DirectoryEntry& file) {
    const std::optional<Offset> base = parse_segment_file_name(file.name, ".log");
    return base && (file.size > 0 || base->value > 0);
  });
}

}  // namespace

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
      if (logs.partitions.empty() || !logs.may_have_records)
        logs.may_have_records = may_have_records(disk, directory->path() + "/" + entry.name);
      logs.partitions.insert(name->partition.partition);
      if (topic) logs.topic_created = std::max(logs.topic_created, topic->topic_created);
      logs.is_tiered = logs.is_tiered || !read(TierMark::kFile).empty();
    }
  }
  // The empty logs of a replaced topic must not take the name of its successor.
  std::set<std::string> with_records;
  for (const auto& [topic, logs] : found.topics)
    if (logs.may_have_records) with_records.insert(topic.name);
  std::erase_if(found.topics, [&](const auto& each) {
    return !each.second.may_have_records && with_records.contains(each.first.name);
  });
  return found;
}

}  // namespace quokka
