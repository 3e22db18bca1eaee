#include "broker/node/deleted_topics.h"

#include <set>
#include <string>

namespace quokka {

void forget_meters_of_deleted_topics(const ClusterView& view, Traffic& traffic) {
  for (const std::string& topic : traffic.topics()) {
    if (view.topic(topic) == nullptr) traffic.forget(topic);
  }
}

void forget_configs_of_deleted_topics(const ClusterView& view,
                                      const std::vector<PartitionPtr>& replicas,
                                      ConfigStore& configs) {
  if (view.brokers().empty()) return;  // no controller has sent the metadata yet
  std::set<std::string> topics;
  for (const auto& [path, config] : configs.all()) {
    const Result<znodes::ConfigEntity> entity = znodes::parse_entity_path(path);
    if (entity && entity->type == znodes::ConfigType::topics &&
        view.topic(entity->entity) == nullptr)
      topics.insert(entity->entity);
  }
  if (topics.empty()) return;
  // A replica that is still here must not fall back to the default retention.
  for (const PartitionPtr& partition : replicas) topics.erase(partition->name().topic);
  for (const std::string& topic : topics)
    configs.read({znodes::ConfigType::topics, topic, std::nullopt},
                 [](const Result<znodes::ConfigMap>&) {});
}

}  // namespace quokka
