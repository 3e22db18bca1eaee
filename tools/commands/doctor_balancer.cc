#include "tools/commands/doctor_balancer.h"

#include "coord/balance/balance_causes.h"
#include "tools/commands/balance/balancer_client.h"

namespace quokka {
namespace doctor_balancer {
namespace {

BalancerFacts facts_of(const BalanceReport& status) {
  BalancerFacts facts{status.state == BalanceState::paused, status.progress.moves_left};
  for (const MoveReport& move : status.moves)
    if (!move.stall.empty()) facts.stalled.push_back({move.partition, move.stall});
  for (const BlockedMove& move : status.blocked)
    if (move.reason <= MoveReason::replication_factor)
      facts.blocked.push_back({move.partition, move.message});
  for (const std::string& note : status.notes)
    if (note.starts_with("Automatic repair has stopped")) facts.repair_stop = note;
  return facts;
}

std::vector<BrokerShareFacts> shares_of(const BalanceReport& proposal) {
  const auto share_of = [](const BrokerShare& share) {
    return BrokerShareFacts::Share{share.replicas, share.leaders, share.bytes, share.traffic};
  };
  std::vector<BrokerShareFacts> shares;
  for (const BrokerReport& each : proposal.brokers) {
    // The others have taken over the leaders of a broker that is down, which balancing cannot undo.
    if (!each.is_live && each.now.replicas > 0) return {};
    if (each.is_live && !each.is_decommissioned)
      shares.push_back({each.id, each.is_in_maintenance, share_of(each.now), share_of(each.after)});
  }
  return shares;
}

}  // namespace
}  // namespace doctor_balancer

Problems find_balancer_problems(BlockingClient& client) {
  // The doctor must not wait for a failover, so these requests are not retried.
  const Result<BalanceReport> status = query_balancer_once(client, BalanceQuery::status);
  if (!status) return {};
  Problems problems = explain(doctor_balancer::facts_of(*status));
  if (status->state == BalanceState::working || status->progress.moves_left > 0) return problems;
  // A proposal can be a minute old, and so predate a balancing that has just ended.
  Result<BalanceReport> proposal = query_balancer_once(client, BalanceQuery::proposal);
  if (!proposal) return problems;
  for (BrokerReport& planned : proposal->brokers)
    for (const BrokerReport& current : status->brokers)
      if (current.id == planned.id && current.now.replicas != planned.now.replicas)
        planned.now = current.now;
  if (auto lopsided = find_lopsidedness(doctor_balancer::shares_of(*proposal)))
    problems.push_back(*std::move(lopsided));
  return problems;
}

}  // namespace quokka
