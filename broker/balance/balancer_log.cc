#include "broker/balance/balancer_log.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {

void BalancerLog::on_planned(const BalancerCore& core) {
  const MoveQueue& queue = core.executor().queue();
  if (std::exchange(queued_, queue.size()) != queue.size() && !queue.empty()) {
    std::map<MoveReason, size_t> counts;
    for (const PlannedMove& move : queue.moves()) ++counts[move.reason];
    for (const PlannedDirMove& move : queue.dir_moves()) ++counts[move.reason];
    std::vector<std::string> reasons;
    for (const auto& [reason, count] : counts)
      reasons.push_back(std::string(name(reason)) + ": " + std::to_string(count));
    log_info("The balancer has planned {} moves of {} bytes ({})", queue.size(), queue.bytes(),
             joined(reasons, ", "));
  }
  is_working_ = is_working_ || !core.executor().is_idle();
  const std::vector<BlockedMove>& all = core.last_plan().plan.blocked;
  const auto first = std::ranges::find_if(all, is_mandatory, &BlockedMove::reason);
  const std::string blocked = first == all.end() ? "" : first->message;
  if (std::exchange(blocked_, blocked) != blocked && !blocked.empty())
    log_warn("The balancer cannot move {} partitions, such as {}. {}", core.blocked_count(),
             first->partition, blocked);
}

void BalancerLog::on_advanced(const BalancerCore& core, const Picture& picture, MonoTime now) {
  if (!std::exchange(is_repair_stopped_, core.is_repair_stopped()) && is_repair_stopped_)
    log_error(
        "Automatic repair has stopped, because more than a third of the brokers are offline. Start "
        "them, or run `quokka decommission` for those that will not return");
  const MoveExecutor& executor = core.executor();
  for (const auto& [key, move] : executor.running().all())
    if (const std::string stall = executor.stall_of(move, picture, core.limits(), now);
        !stall.empty())
      log_warn_every(Duration::seconds(60), "The move of {} has stalled. {}", key.first, stall);
  if (!is_working_ || core.state(now) != BalanceState::idle) return;
  const BalanceProgress progress = executor.progress(picture, core.limits(), now);
  log_info("The balancer has finished after {} moves of {} bytes", progress.moves_done,
           progress.bytes_done);
  is_working_ = false;
  queued_ = 0;
}

}  // namespace quokka
