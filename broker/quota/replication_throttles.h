// The two throttles of a broker's replication, with the rates that ZooKeeper gives them: /config/brokers/<id> over /config/brokers/<default>, at any time.
#pragma once

#include <string>

#include "broker/config/broker_config.h"
#include "broker/metrics/registry.h"
#include "broker/quota/replication_throttle.h"

namespace quokka {

class ReplicationThrottles {
 public:
  // `topics` outlive it.
  ReplicationThrottles(const BrokerConfig& config, BrokerId self, const TopicConfigs& topics);

  ReplicationThrottle& leader() { return leader_; }
  ReplicationThrottle& follower() { return follower_; }

  // Applies the two replication.throttled.rate configs. One thread.
  void set_rates(const BrokerConfig& config);
  void collect(MetricSink& sink, MonoTime now);

 private:
  ReplicationThrottle leader_, follower_;
};

}  // namespace quokka
