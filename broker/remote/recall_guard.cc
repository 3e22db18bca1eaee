#include "broker/remote/recall_guard.h"

#include <algorithm>
#include <set>

#include "broker/config/tiering_rules.h"
#include "coord/configs/config_writer.h"
#include "coord/remote/recall_room.h"
#include "protocol/base/log.h"

namespace quokka {

void RecallGuard::poll() {
  if (context_.loop.now() < due_) return;
  due_ = context_.loop.now() + std::min(context_.settings.interval, Duration::seconds(5));
  std::set<std::string> cancelled;
  for (const PartitionTiering& replica : status_.partitions()) {
    const std::string reason = replica.is_recalling ? obstacle(replica) : "";
    if (!reason.empty() && cancelled.insert(replica.partition.topic).second)
      cancel(replica.partition.topic, replica.partition.str() + " reports that " + reason);
  }
}

std::string RecallGuard::obstacle(const PartitionTiering& replica) const {
  if (replica.error && replica.error->message.starts_with(kRecallDoesNotFit))
    return replica.error->message;
  for (const DirectoryHealthPtr& directory : context_.directories.directories()) {
    if (directory->path() != replica.log_directory) continue;
    const SpaceStatus space = directory->space().status();
    if (space.level != SpaceLevel::ample ||
        (space.disk.total_bytes > 0 &&
         space.disk.free_bytes <
             recall_room_bytes(space.disk.total_bytes, space.reserve_bytes) / 2))
      return directory->path() + " is running out of space";
  }
  return {};
}

// In the last step of a recall, tiering is off, and the key keeps a leader from deleting records.
void RecallGuard::cancel(const std::string& topic, const std::string& reason) {
  const auto edit = [](Result<znodes::ConfigMap> configs) -> Result<znodes::ConfigMap> {
    if (configs && (!is_tiered(*configs) || configs->erase(kRecallKey) == 0))
      return invalid_request("the topic is not downloading");
    return configs;
  };
  change_config(zookeeper_, {znodes::ConfigType::topics, topic, std::nullopt}, edit, false,
                [topic, reason](const Status& written) {
                  if (!written) return;  // The next poll tries again.
                  log_warn("Cancelled the recall of topic {}, so that its uploads continue: {}",
                           topic, reason);
                },
                {.topic_id = TopicId()});
}

}  // namespace quokka
