#include "coord/balance/automatic_rules.h"

#include <fmt/core.h>

#include "coord/causes/problem.h"

namespace quokka {
namespace automatic_rules {
namespace {

// A new broker is filled if it has less than this share of the mean number of replicas.
constexpr size_t kFilledPercent = 75;

struct Census {
  std::vector<BrokerId> live, offline;  // without decommissioned brokers and empty offline ones
  size_t replicas_on_live = 0;
};

Census census_of(const std::map<BrokerId, size_t>& replicas, const BrokerHistory& history,
                 const BalanceIntentions& intentions) {
  Census census;
  for (const auto& [id, count] : replicas) {
    if (intentions.decommissioned.contains(id)) continue;
    const bool is_offline = history.offline_since().contains(id);
    (is_offline ? census.offline : census.live).push_back(id);
    if (!is_offline) census.replicas_on_live += count;
  }
  return census;
}

}  // namespace
}  // namespace automatic_rules

AutomaticVerdict judge_brokers(const std::map<BrokerId, size_t>& replicas,
                               const BrokerHistory& history, const BalanceIntentions& intentions,
                               const BalancerSettings& settings, MonoTime now) {
  AutomaticVerdict verdict;
  if (!settings.is_automatic || settings.awaits_restore_confirmation) return verdict;
  const auto [live, offline, replicas_on_live] =
      automatic_rules::census_of(replicas, history, intentions);
  const size_t all = live.size() + offline.size();
  if (offline.size() * 3 > all) {
    verdict.is_stopped = true;
    verdict.notes.push_back(fmt::format(
        "Automatic repair has stopped, because more than a third of the {} brokers are offline: "
        "{}. Start them, or run `quokka decommission` for those that will not return.",
        all, brokers_text(offline)));
    return verdict;
  }
  verdict.failed = history.failed_for(settings.failure_timeout, now);
  std::erase_if(verdict.failed, [&](BrokerId id) { return !replicas.contains(id); });
  for (BrokerId id : offline)
    verdict.notes.push_back(
        verdict.failed.contains(id)
            ? fmt::format("Broker {} has been offline for {}, so its replicas are rebuilt.",
                          id.value, duration_text(history.offline_for(id, now)))
            : fmt::format(
                  "Broker {} is offline. Its replicas are rebuilt in {} unless it returns.",
                  id.value,
                  duration_text({settings.failure_timeout.us - history.offline_for(id, now).us})));
  if (!verdict.failed.empty() && !settings.excluded_topics.empty())
    verdict.notes.emplace_back(
        "Replicas of the topics in quokka.balance.exclude.topics are rebuilt only by `quokka "
        "decommission`.");
  for (BrokerId id : live) {
    if (intentions.settled.contains(id) || history.is_suspected(id)) continue;
    const bool needs_replicas =
        replicas.at(id) * live.size() * 100 < replicas_on_live * automatic_rules::kFilledPercent;
    // A broker that keeps failing must not be filled and emptied in turns.
    const Duration left{settings.failure_timeout.us - history.live_for(id, now).us};
    if (intentions.lost.contains(id) && left.us > 0) {
      if (needs_replicas)
        verdict.notes.push_back(
            fmt::format("Broker {} has returned after a failure, and is filled in {} if it stays "
                        "up. `quokka balance --execute` fills it now.",
                        id.value, duration_text(left)));
    } else if (history.stable_for(now) >= settings.check_interval) {
      verdict.newly_settled.insert(id);
      if (needs_replicas) verdict.to_fill.push_back(id);
    } else if (needs_replicas) {
      verdict.notes.push_back(
          fmt::format("Broker {} is new, and is filled once no broker has joined or left for {}.",
                      id.value, duration_text(settings.check_interval)));
    }
  }
  return verdict;
}

}  // namespace quokka
