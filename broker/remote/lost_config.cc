#include "broker/remote/lost_config.h"

#include "broker/config/topic_configs.h"
#include "coord/znodes/config.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

Properties config_in(const StoredZnode& znode) {
  const auto config = znodes::parse_config(znode.path, znode.data.value_or(""));
  return config ? *config : Properties();
}

}  // namespace

void report_if_config_is_lost(ZookeeperSession& zookeeper, Scope& scope, DeletionHold& hold,
                              const std::string& topic, const RetentionRecord& recorded) {
  const auto compare = [&hold, topic, recorded](const Result<StoredZnodes>& configs) {
    // A topic without a config znode is being deleted.
    if (!configs || !configs->front().exists) return;
    const StoredZnode &own = configs->front(), &defaults = configs->back();
    if (own.stat.mtime_ms >= recorded.changed_ms) return;
    if (defaults.stat.mtime_ms >= recorded.changed_ms &&
        inherits_retention(config_in(own), config_in(defaults), recorded.bytes))
      return;
    log_warn_every_for(topic, Duration::seconds(600),
                       "ZooKeeper has lost a config of the tiered topic {}, with retention.ms={} "
                       "and retention.bytes={}",
                       topic, recorded.ms, recorded.bytes);
    hold.report_lost_metadata(recorded.generation);
  };
  const auto read = [&zookeeper, &scope, topic, compare](ZkOutcome outcome, const std::string&) {
    if (outcome != ZkOutcome::node_exists) return;
    read_znodes(zookeeper,
                {znodes::config_path("topics/" + topic),
                 znodes::config_path("brokers/" + std::string(znodes::kDefaultEntity))},
                scope.bind(compare));
  };
  // This write fails, but it passes through the ensemble's leader, so the reads cannot be stale.
  zookeeper.create(znodes::config_path("topics"), std::nullopt, CreateMode::persistent,
                   scope.bind(read));
}

}  // namespace quokka
