#include "coord/balance/intention_changes.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "coord/balance/broker_history.h"
#include "coord/causes/problem.h"

namespace quokka {
namespace intention_changes {
namespace {

Status mark_brokers(std::set<BrokerId>& marked, const BalanceCommand& command, const char* state,
                    const Picture& picture) {
  if (command.brokers.empty()) return invalid_request("The command names no broker.");
  const std::map<BrokerId, size_t> known = count_replicas(picture);
  for (BrokerId id : command.brokers) {
    // A tool may send its command twice, so --undo accepts a broker that is unknown by now.
    if (!command.undo && !known.contains(id) && !marked.contains(id))
      return invalid_request(
          fmt::format("Broker {} is not live and has no replicas. Check the broker id.", id.value));
    if (command.undo)
      marked.erase(id);
    else
      marked.insert(id);
  }
  if (marked.size() <= kMarkedBrokersMax) return {};
  return invalid_request(
      fmt::format("At most {} brokers can be {}. Use --undo for those that no longer exist.",
                  kMarkedBrokersMax, state));
}

Status decommission(BalanceIntentions& intentions, const BalanceCommand& command,
                    const Picture& picture) {
  if (Status marked = mark_brokers(intentions.decommissioned, command, "decommissioned", picture);
      !marked)
    return marked;
  for (BrokerId id : command.brokers) {
    if (!intentions.decommissioned.contains(id)) continue;
    intentions.settled.erase(id);
    intentions.lost.erase(id);
  }
  if (command.undo || !usable_brokers(picture, intentions).empty()) return {};
  return invalid_request(
      "No live broker would remain to take the replicas. Start another broker first.");
}

Status change_replication_factor(BalanceIntentions& intentions, const BalanceCommand& command,
                                 const Picture& picture) {
  if (command.replication_factor < 1)
    return invalid_request("The replication factor must be at least 1.");
  if (command.topic_patterns.empty()) return invalid_request("The command names no topic.");
  std::vector<ReplicationFactorChange>& changes = intentions.replication_factors;
  std::erase_if(changes, [&](const ReplicationFactorChange& each) {
    return each.topic_patterns == command.topic_patterns;
  });
  int64_t newest = -1;
  for (const auto& [name, topic] : picture.topics()) newest = std::max(newest, topic.created);
  changes.push_back({command.topic_patterns, command.replication_factor, newest});
  size_t bytes = 0;
  for (const ReplicationFactorChange& change : changes)
    for (const std::string& pattern : change.topic_patterns) bytes += pattern.size() + 50;
  if (bytes <= kTopicPatternBytesMax) return {};
  return invalid_request(
      "Too many changes of replication factors are unfinished. Wait for them, or name the topics "
      "with a regular expression.");
}

Status apply(BalanceIntentions& intentions, const BalanceCommand& command, const Picture& picture) {
  switch (command.action) {
    case BalanceAction::balance:
      intentions.evening_out = usable_brokers(picture, intentions);
      intentions.is_filling = false;
      return {};
    case BalanceAction::decommission:
      return decommission(intentions, command, picture);
    case BalanceAction::maintenance:
      return mark_brokers(intentions.maintenance, command, "in maintenance", picture);
    case BalanceAction::replication_factor:
      return change_replication_factor(intentions, command, picture);
    case BalanceAction::pause:
    case BalanceAction::resume:
      intentions.is_paused = command.action == BalanceAction::pause;
      return {};
    case BalanceAction::cancel:
      intentions.evening_out.clear();
      intentions.is_filling = false;
      intentions.replication_factors.clear();
      return {};
  }
  return {};
}

}  // namespace
}  // namespace intention_changes

Result<BalanceIntentions> after_command(BalanceIntentions intentions, const BalanceCommand& command,
                                        const Picture& picture) {
  if (command.throttle != 0 && command.throttle < 1024)
    return invalid_request("The throttle must be at least 1024 bytes per second.");
  if (command.throttle != 0) intentions.requested_throttle = command.throttle;
  if (Status applied = intention_changes::apply(intentions, command, picture); !applied)
    return applied.error();
  return intentions;
}

std::set<BrokerId> usable_brokers(const Picture& picture, const BalanceIntentions& intentions) {
  std::set<BrokerId> usable;
  for (const auto& [id, broker] : picture.brokers())
    if (!intentions.decommissioned.contains(id)) usable.insert(id);
  return usable;
}

std::string describe(const BalanceCommand& command) {
  const std::string outcome = command.undo ? " undone" : " started";
  switch (command.action) {
    case BalanceAction::balance:
      return "Balancing started";
    case BalanceAction::decommission:
      return "Decommission of " + brokers_text(command.brokers) + outcome;
    case BalanceAction::maintenance:
      return "Maintenance of " + brokers_text(command.brokers) + outcome;
    case BalanceAction::replication_factor:
      return fmt::format("Change to replication factor {} started", command.replication_factor);
    case BalanceAction::pause:
      return "Balancing paused";
    case BalanceAction::resume:
      return "Balancing resumed";
    case BalanceAction::cancel:
      return "Balancing cancelled";
  }
  return "";
}

}  // namespace quokka
