#include "coord/causes/suspect_causes.h"

#include <algorithm>

namespace quokka {

const Suspect* AccusedBrokers::suspect_of(BrokerId id, const TopicPartition& partition) const {
  const auto found = suspects.find(id);
  return found != suspects.end() && found->second.covers(partition) ? &found->second : nullptr;
}

bool AccusedBrokers::is_unreachable(BrokerId id) const {
  const auto found = suspects.find(id);
  return found != suspects.end() && found->second.is_unreachable;
}

bool is_worth_asking(const ClusterView& view, BrokerId id) {
  const BrokerView* broker = view.broker(id);
  return broker != nullptr && !broker->is_suspected;
}

std::string suspicion_text(BrokerId id, const Suspect& suspect) {
  return "Broker " + std::to_string(id.value) +
         (suspect.is_unreachable ? " is suspected to have failed: it " : " ") + suspect.cause + ".";
}

std::string suspicion_advice(BrokerId id, const Suspect& suspect) {
  if (suspect.is_alive)
    return "Check why the other brokers cannot reach the inter-broker listener of " +
           brokers_text({id}) + ", which is running.";
  if (suspect.is_unreachable)
    return "Check that " + brokers_text({id}) +
           " is running, and that the other brokers can reach its inter-broker listener.";
  return "Check that disk of " + brokers_text({id}) +
         ", for example with dmesg and iostat. The report ends when the writes complete.";
}

std::optional<Problem> explain_suspect_in_sync(const TopicPartition& name,
                                               const PartitionView& partition,
                                               const AccusedBrokers& accused) {
  const auto is_suspect = [&](BrokerId id) { return accused.suspect_of(id, name) != nullptr; };
  // A suspect that is alive blocks writes only through its cuts, which have their own findings.
  const auto seems_dead = [&](BrokerId id) {
    return is_suspect(id) && !accused.suspect_of(id, name)->is_alive;
  };
  if (std::ranges::none_of(partition.isr, seems_dead)) return std::nullopt;
  const bool is_leader = is_suspect(partition.leader);
  Problem problem{is_leader ? "leader-suspected" : "follower-suspected",
                  Severity::error,
                  name.str(),
                  std::nullopt,
                  is_leader ? "The partition is probably unavailable, because " +
                                  brokers_text({partition.leader}) + " still leads it."
                            : "Writes with acks=all wait for a follower that is still in the ISR.",
                  ""};
  for (const BrokerId id : partition.isr) {
    const Suspect* suspect = accused.suspect_of(id, name);
    if (suspect == nullptr) continue;
    problem.cause += " " + suspicion_text(id, *suspect);
    problem.advice += (problem.advice.empty() ? "" : " ") + suspicion_advice(id, *suspect);
  }
  if (accused.are_too_many)
    problem.cause += " The controller does not act, because too many brokers are suspected.";
  else if (!is_leader)
    problem.cause += " A suspicion does not shrink an ISR below min.insync.replicas.";
  else if (std::ranges::all_of(partition.isr, is_suspect))
    problem.cause += " No other in-sync replica can take over.";
  else
    problem.cause += " The controller has not moved the leadership yet.";
  return problem;
}

}  // namespace quokka
