#include "coord/controller/change_causes.h"

#include <algorithm>

#include "protocol/base/text_parts.h"

namespace quokka {

std::string availability_cause(const StateChange& change, const Picture& picture,
                               const std::vector<LiveBroker>& restarted,
                               const LogInquiry* inquiry) {
  if (change.kind == StateChange::Kind::unclean_election && inquiry != nullptr &&
      inquiry->is_forced)
    return "a client requested an election of type UNCLEAN";
  if (change.kind == StateChange::Kind::unclean_election)
    return "no replica that is known to be in sync is available, and "
           "unclean.leader.election.enable is true";
  if (inquiry != nullptr && inquiry->is_restored)
    return "the state in ZooKeeper was older than the logs of the replicas";
  if (inquiry != nullptr && change.leader.value >= 0 && !contains(change.isr_before, change.leader))
    return "broker " + std::to_string(change.leader.value) + " has the most complete log";
  if (change.leader_before.value < 0 && change.leader.value >= 0)
    return available_again_cause(change.leader);
  std::vector<std::string> causes;
  for (const BrokerId id : demoted_brokers(change)) {
    const std::string broker = "broker " + std::to_string(id.value);
    if (std::ranges::any_of(restarted, [&](const LiveBroker& each) { return each.view.id == id; }))
      causes.push_back(broker + " restarted or got a new ZooKeeper session");
    else if (picture.broker(id) == nullptr)
      causes.push_back(picture.has_shut_down(id) ? "controlled shutdown of " + broker
                                                 : session_ended_cause(id));
    else if (!picture.is_present(id, change.partition))
      causes.push_back(log_directory_failed_cause(id));
    else if (picture.is_suspected(id, change.partition))
      causes.push_back(broker + " " + picture.suspect(id)->cause);
    else if (picture.is_shutting_down(id))
      causes.push_back("controlled shutdown of " + broker);
    else if (is_cut(picture, id, change.leader))
      causes.push_back(broker + " cannot reach broker " + std::to_string(change.leader.value));
    else if (id == change.leader_before &&
             std::ranges::contains(picture.suspicions.cuts, id, &Cut::to))
      causes.push_back(broker + " cannot be reached by enough of its followers");
    else
      causes.push_back(broker + " failed earlier and may have lost records");
  }
  return joined(causes, ", and ");
}

void describe_compared_logs(const LeaderAndIsr& before, const std::vector<ReportedLog>& logs,
                            StateChange& change) {
  if (logs.empty() || logs.front().end.value < 0) return;
  const ReportedLog& winner = logs.front();
  change.details += " " + describe_logs(logs);
  const auto is_longer = [&](const ReportedLog& log) { return log.end > winner.end; };
  const auto is_holder = [&](const ReportedLog& log) {
    return contains(before.isr, log.broker) || contains(before.eligibility.eligible, log.broker);
  };
  const bool may_lack_tail =
      winner.integrity == LogIntegrity::unverified &&
      (std::ranges::count_if(logs, is_holder) == 1 || std::ranges::any_of(logs, is_longer));
  // A replica from outside the ISR and the ELR wins only if all their members have lost records.
  change.names_loss = change.kind == StateChange::Kind::unclean_election || !is_holder(winner) ||
                      winner.integrity == LogIntegrity::recreated || may_lack_tail;
  if (change.names_loss)
    change.details +=
        " Records from offset " + std::to_string(winner.end.value) + " on may be lost.";
}

}  // namespace quokka
