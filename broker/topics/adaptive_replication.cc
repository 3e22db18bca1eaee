#include "broker/topics/adaptive_replication.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "protocol/base/topic_name.h"

namespace quokka {

Status AdaptiveReplication::adapt(WantedTopic& topic, const ConfigSnapshot& settings,
                                  size_t live_brokers, MonoTime now) {
  if (!settings.config.quokka_internal_replication_factor_adaptive ||
      !is_internal_topic(topic.name))
    return {};
  if (live_brokers > brokers_seen_) last_join_ = now;
  brokers_seen_ = live_brokers;

  const Properties& given = settings.sources.fixed;
  const bool has_factor = given.contains(replication_factor_key(topic.name));
  if (!has_factor && std::cmp_less(live_brokers, topic.replication_factor)) {
    if (live_brokers == 0 || now < last_join_ + kSettleTime)
      return Error{ErrorCode::LEADER_NOT_AVAILABLE, "more brokers may be starting"};
    topic.replication_factor = static_cast<int16_t>(live_brokers);
  }
  // Transactions and share groups should survive the loss of one replica, as in Kafka's defaults.
  const auto lower_min_isr = [&](const std::string& key, int32_t min_isr) {
    if (given.contains(key)) return;
    topic.configs["min.insync.replicas"] =
        std::to_string(std::clamp(topic.replication_factor - 1, 1, min_isr));
  };
  if (topic.name == kTransactionStateTopic)
    lower_min_isr("transaction.state.log.min.isr", settings.config.transaction_state_log_min_isr);
  if (topic.name == kShareGroupStateTopic)
    lower_min_isr("share.coordinator.state.topic.min.isr",
                  settings.config.share_coordinator_state_topic_min_isr);
  return {};
}

}  // namespace quokka
