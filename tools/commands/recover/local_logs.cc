#include "tools/commands/recover/local_logs.h"

#include <filesystem>
#include <fstream>
#include <sstream>

#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"
#include "tools/cli/tool_properties.h"

namespace quokka {
namespace {

// partition.metadata has the syntax of a properties file too.
Result<Properties> read_log_properties(const std::filesystem::path& path) {
  const Result<std::string> text = text_of_file("config", path);
  if (!text)
    return invalid_config(path.string() +
                          " cannot be read. Check log.dirs, that all disks are mounted, and that "
                          "you run as the broker's user.");
  return parse_properties(*text);
}

Status read_identity(const std::filesystem::path& directory, LocalLogs& logs) {
  Result<Properties> meta = read_log_properties(directory / "meta.properties");
  if (!meta) return meta.error();
  const std::string cluster_id = (*meta)["cluster.id"];
  const BrokerId broker(number_in<int32_t>((*meta)["broker.id"]).value_or(-1));
  if (cluster_id.empty() || broker.value < 0)
    return invalid_config(directory.string() +
                          "/meta.properties lacks cluster.id or broker.id. Copy it from another "
                          "log directory of this broker.");
  if (!logs.cluster_id.empty() && (logs.cluster_id != cluster_id || logs.broker != broker))
    return invalid_config(directory.string() +
                          " belongs to another broker or cluster than the log directories before "
                          "it. Correct log.dirs.");
  logs.cluster_id = cluster_id;
  logs.broker = broker;
  return {};
}

Result<TopicId> read_topic_id(const std::filesystem::path& log) {
  const std::filesystem::path path = log / "partition.metadata";
  std::error_code failure;
  if (!std::filesystem::exists(path, failure) && !failure) return TopicId();
  Result<Properties> metadata = read_log_properties(path);
  if (!metadata) return metadata.error();
  if (const std::optional<Uuid> id = Uuid::parse(trimmed((*metadata)["topic_id"]))) return *id;
  return invalid_config(path.string() + " has no valid topic_id. Copy it from another replica.");
}

Status read_logs_in(const std::filesystem::path& directory, LocalLogs& logs) {
  std::error_code failure;
  for (std::filesystem::directory_iterator at(directory, failure), end; !failure && at != end;
       at.increment(failure)) {
    const std::string name = at->path().filename();
    const size_t dash = name.rfind('-');
    if (dash == std::string::npos) continue;
    const std::string topic = name.substr(0, dash);
    const auto partition = number_in<int32_t>(std::string_view(name).substr(dash + 1));
    std::error_code ignored;
    if (!partition || !is_valid_topic_name(topic) || !at->is_directory(ignored)) continue;
    const Result<TopicId> id = read_topic_id(at->path());
    if (!id) return id.error();
    logs.topics[{topic, *id}].partitions.insert(PartitionIndex(*partition));
  }
  if (failure)
    return invalid_config("Cannot list " + directory.string() + ": " + failure.message());
  return {};
}

}  // namespace

Result<LocalLogs> read_local_logs(const std::vector<std::string>& directories) {
  LocalLogs logs;
  for (const std::string& directory : directories) {
    if (const Status read = read_identity(directory, logs); !read) return read.error();
    if (const Status read = read_logs_in(directory, logs); !read) return read.error();
  }
  return logs;
}

// broker/log/replica_records.h has the format.
MirrorsByLink read_recorded_mirrors(const std::vector<std::string_view>& directories) {
  MirrorsByLink mirrors;
  for (const std::string_view directory : directories) {
    std::ifstream file(std::filesystem::path(directory) / "quokka-replicas");
    for (std::string line; std::getline(file, line);) {
      std::string kind, topic, generation, is_listed, link;
      std::istringstream(line) >> kind >> topic >> generation >> is_listed >> link;
      const std::optional<TopicId> id = Uuid::parse(topic);
      if (kind == "mirror" && id && !link.empty()) mirrors[link].insert(*id);
    }
  }
  return mirrors;
}

}  // namespace quokka
