#include "broker/insight/min_insync_lookup.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/config/topic_configs.h"
#include "coord/session/zookeeper_session.h"
#include "coord/znodes/config.h"
#include "coord/znodes/paths.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

bool is_under_replicated_elsewhere(const TopicView& topic, BrokerId self) {
  const auto lacks_replica = [](const PartitionView& each) {
    return each.isr.size() < each.replicas.size();
  };
  const auto is_hosted = [self](const PartitionView& each) {
    return std::ranges::contains(each.replicas, self);
  };
  return std::ranges::any_of(topic.partitions, lacks_replica) &&
         std::ranges::none_of(topic.partitions, is_hosted);
}

std::optional<int32_t> min_insync_override(const std::string& znode) {
  const Result<znodes::ConfigMap> config = znodes::parse_config("", znode);
  if (!config) return std::nullopt;
  const auto found = config->find("min.insync.replicas");
  return found == config->end() ? std::nullopt : number_in<int32_t>(trimmed(found->second));
}

}  // namespace

void MinInsyncLookup::refresh(const ClusterView& view, MonoTime now, Gathering& gathering) {
  std::vector<std::string> wanted, outdated;
  view.for_each_topic([&](const TopicView& topic) {
    if (is_under_replicated_elsewhere(topic, self_)) wanted.push_back(topic.name);
  });
  {
    MutexLock lock(mutex_);
    std::map<std::string, Read> before = std::exchange(reads_, {});
    for (const std::string& topic : wanted) {
      auto entry = before.extract(topic);
      if (!entry || now - entry.mapped().at >= kKept) outdated.push_back(topic);
      reads_.insert(std::move(entry));
    }
  }
  if (!session_.is_connected()) return;
  outdated.resize(std::min(outdated.size(), kReadsMax));
  for (const std::string& topic : outdated) read(topic, now, gathering);
}

void MinInsyncLookup::read(const std::string& topic, MonoTime now, Gathering& gathering) {
  session_.get(znodes::config_path(znodes::ConfigType::topics, topic), Watch::no,
               [this, topic, now, done = gathering.expect()](
                   ZkOutcome outcome, const ZnodeData& data, const ZnodeStat&) mutable {
                 if (outcome == ZkOutcome::ok) {
                   MutexLock lock(mutex_);
                   reads_[topic] = {now, min_insync_override(data.value_or(""))};
                 }
                 done();
               });
}

int32_t MinInsyncLookup::of(const std::string& topic) const {
  {
    MutexLock lock(mutex_);
    const auto found = reads_.find(topic);
    if (found != reads_.end() && found->second.value) return *found->second.value;
  }
  return configs_.settings_of(topic)->min_insync_replicas;
}

}  // namespace quokka
