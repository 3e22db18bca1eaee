#include "broker/quota/replication_throttles.h"

#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr const char *leader_rate = "leader.replication.throttled.rate", *follower_rate = "follower.replication.throttled.rate";

ReplicationThrottle::Settings settings_of(ReplicaSide side, const BrokerConfig& config, BrokerId self) {
  return {side, self, config.replication_quota_window_num, Duration::seconds(config.replication_quota_window_size_seconds)};
}

void set_limit(ReplicationThrottle& throttle, const char* key, int64_t limit) {
  if (limit == throttle.limit()) return;
  throttle.set_limit(limit);
  if (limit == ReplicationThrottle::unlimited) {
    log_info("Replication quota {} was removed: throttled replicas are copied without a limit", key);
  } else {
    log_info("Replication quota {} is {} bytes per second for throttled replicas that are not in sync", key, limit);
  }
}

}  // namespace

ReplicationThrottles::ReplicationThrottles(const BrokerConfig& config, BrokerId self, const TopicConfigs& topics)
    : leader_(settings_of(ReplicaSide::leader, config, self), topics), follower_(settings_of(ReplicaSide::follower, config, self), topics) {
  set_rates(config);
}

void ReplicationThrottles::set_rates(const BrokerConfig& config) {
  set_limit(leader_, leader_rate, config.leader_replication_throttled_rate);
  set_limit(follower_, follower_rate, config.follower_replication_throttled_rate);
}

void ReplicationThrottles::collect(MetricSink& sink, MonoTime now) {
  sink.gauge("kafka_server_LeaderReplication", "byte-rate", {}, leader_.bytes_per_second(now));
  sink.gauge("kafka_server_FollowerReplication", "byte-rate", {}, follower_.bytes_per_second(now));
}

}  // namespace quokka
