#include "broker/topics/adaptive_replication.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "protocol/base/topic_name.h"

namespace quokka {

Status AdaptiveReplication::adapt(WantedTopic& topic, const ConfigSnapshot& settings,
                                  size_t live_brokers, MonoTime now) {
  const bool is_offsets = topic.name == kGroupMetadataTopic;
  if (!settings.config.quokka_internal_replication_factor_adaptive ||
      (!is_offsets && topic.name != kTransactionStateTopic))
    return {};
  if (live_brokers > brokers_seen_) last_join_ = now;
  brokers_seen_ = live_brokers;

  const Properties& given = settings.sources.fixed;
  const bool has_factor = given.contains(is_offsets ? "offsets.topic.replication.factor"
                                                    : "transaction.state.log.replication.factor");
  if (!has_factor && std::cmp_less(live_brokers, topic.replication_factor)) {
    if (live_brokers == 0 || now < last_join_ + kSettleTime)
      return Error{ErrorCode::LEADER_NOT_AVAILABLE, "more brokers may be starting"};
    topic.replication_factor = static_cast<int16_t>(live_brokers);
  }
  // Transactions should survive the loss of one replica, as they do with Kafka's defaults.
  if (!is_offsets && !given.contains("transaction.state.log.min.isr"))
    topic.configs["min.insync.replicas"] = std::to_string(
        std::clamp(topic.replication_factor - 1, 1, settings.config.transaction_state_log_min_isr));
  return {};
}

}  // namespace quokka
