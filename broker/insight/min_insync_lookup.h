// Finds the min.insync.replicas of any topic. TopicConfigs is not enough, because a broker reads
// the configs of a new topic only if it gets one of its replicas.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "broker/request/gathering.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

class TopicConfigs;
class ZookeeperSession;

// Insight owns it. The references must outlive it.
class MinInsyncLookup {
 public:
  static constexpr Duration kKept = Duration::seconds(60);
  static constexpr size_t kReadsMax = 1000;  // per call of refresh()

  MinInsyncLookup(BrokerId self, const TopicConfigs& configs, ZookeeperSession& session)
      : self_(self), configs_(configs), session_(session) {}

  // Reads the configs of the under-replicated topics that have no replica on this broker. Only for
  // those does the value matter. Call it on the loop of the session.
  void refresh(const ClusterView& view, MonoTime now, Gathering& gathering) EXCLUDES(mutex_);
  // Any thread.
  int32_t of(const std::string& topic) const EXCLUDES(mutex_);

 private:
  struct Read {
    MonoTime at;
    std::optional<int32_t> value;  // nullopt if the topic uses the broker's default
  };

  void read(const std::string& topic, MonoTime now, Gathering& gathering);

  const BrokerId self_;
  const TopicConfigs& configs_;
  ZookeeperSession& session_;
  mutable Mutex mutex_;
  std::map<std::string, Read> reads_ GUARDED_BY(mutex_);
};

}  // namespace quokka
