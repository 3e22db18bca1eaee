#include "broker/failover/failover_findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "broker/peers/authentication_finding.h"

namespace quokka {
namespace failover_findings {
namespace {

bool is_confirmed(const Accusation& accusation) {
  return accusation.outcome != Accusation::Outcome::too_few_witnesses;
}

Problem finding_of(BrokerId id, const Accusation& accusation, const FailoverFacts& facts) {
  Problem problem{"broker-suspected",
                  Severity::warning,
                  brokers_text({id}),
                  WallTime{facts.wall_now.ms - (facts.now - accusation.since).to_millis()},
                  accusation_text(id, accusation) + ".",
                  suspicion_advice(id, accusation.suspect)};
  if (accusation.evidence == Evidence::disk) {
    problem.kind = "disk-hangs";
    problem.severity = Severity::error;
  } else if (!is_confirmed(accusation)) {
    problem.kind = "contact-lost";
    problem.advice =
        fmt::format("Check the network between broker {0} and {1}, and the log of {1}.", id.value,
                    brokers_text(accusation.witnesses));
  } else if (accusation.outcome == Accusation::Outcome::too_many_suspects) {
    problem.severity = Severity::error;
    problem.advice += " Look for a common cause, such as a rack, a switch or an overload.";
  }
  return problem;
}

// A failure report cannot tell a rejected login from silence, but the findings of the witness can.
void attribute_to_authentication(BrokerId id, Accusation accusation, const Problems& found,
                                 Problem& finding) {
  if (accusation.evidence != Evidence::silence) return;
  auto failure = found.end();
  for (const BrokerId witness : accusation.witnesses) {
    failure = std::ranges::find_if(
        found, [&](const Problem& each) { return is_failed_authentication(each, witness, id); });
    if (failure == found.end()) break;
  }
  if (failure == found.end()) return;
  accusation.suspect.cause = "gets no heartbeats from " + brokers_text(accusation.witnesses) +
                             ", because authentication fails";
  finding.cause = accusation_text(id, accusation) + ".";
  finding.advice = failure->advice;
}

// Returns why the work of a silent broker cannot fail over. Returns "" if fast failover is
// available, and either no witness or enough witnesses have reported the broker.
std::string obstacle_to_failover(const BrokerView& broker, const FailoverFacts& facts) {
  const BrokerViews& brokers = facts.view.brokers();
  const auto members = std::ranges::count(brokers, true, &BrokerView::has_heartbeats);
  if (!facts.is_on) return "quokka.failover.silence.ms is -1";
  if (members == 0) return "the controller runs Apache Kafka or an earlier release of Quokka";
  if (!broker.has_heartbeats) return "it runs Apache Kafka or an earlier release of Quokka";
  if (members == 1) return "no other live broker sends heartbeats";
  const auto accusation = facts.accusations.find(broker.id);
  if (accusation == facts.accusations.end() || is_confirmed(accusation->second)) return "";
  return "only " + brokers_text(accusation->second.witnesses) +
         " reports it as failed, and a failover needs two witnesses or a check through ZooKeeper";
}

}  // namespace
}  // namespace failover_findings

AccusedBrokers accused_in(const Accusations& accusations) {
  AccusedBrokers accused;
  for (const auto& [id, accusation] : accusations) {
    if (failover_findings::is_confirmed(accusation))
      accused.suspects.emplace(id, accusation.suspect);
    else
      accused.unconfirmed.insert(id);
    if (accusation.outcome == Accusation::Outcome::too_many_suspects) accused.are_too_many = true;
  }
  return accused;
}

std::string accusation_text(BrokerId id, const Accusation& accusation) {
  if (!failover_findings::is_confirmed(accusation))
    return fmt::format("Broker {} {}. No second broker confirms this, so its work stays in place",
                       id.value, accusation.suspect.cause);
  const std::string text = suspicion_text(id, accusation.suspect);
  if (accusation.outcome == Accusation::Outcome::too_many_suspects)
    return text +
           " Too many brokers seem to have failed at once, so its work stays in place until some "
           "recover or a check through ZooKeeper confirms the failure";
  if (accusation.evidence == Evidence::disk)
    return text +
           " The controller moves the leaderships of the replicas there and takes them out of "
           "ISRs, as far as min.insync.replicas allows";
  return text +
         " It is still registered in ZooKeeper. The controller moves its leaderships and takes it "
         "out of ISRs, as far as min.insync.replicas allows";
}

Problems explain_suspicions(const FailoverFacts& facts, const Question& question,
                            const Problems& found) {
  Problems problems;
  std::set<std::string> silent;
  for (const Problem& each : found)
    if (each.kind == "broker-silent") silent.insert(each.subject);
  for (const auto& [id, accusation] : facts.accusations) {
    Problem problem = failover_findings::finding_of(id, accusation, facts);
    failover_findings::attribute_to_authentication(id, accusation, found, problem);
    // An unreachable suspect is not queried, so every explanation lacks its findings.
    if (problem.kind != "broker-suspected" && !question.is_about_everything()) continue;
    if (problem.kind == "contact-lost" && silent.contains(problem.subject)) continue;
    problems.push_back(std::move(problem));
  }
  for (const BrokerView& broker : facts.view.brokers()) {
    if (!silent.contains(brokers_text({broker.id}))) continue;
    const std::string obstacle = failover_findings::obstacle_to_failover(broker, facts);
    if (obstacle.empty()) continue;
    problems.push_back({"no-fast-failover", Severity::notice, brokers_text({broker.id}),
                        std::nullopt,
                        fmt::format("Broker {} keeps its leaderships until its ZooKeeper session "
                                    "expires, because {}.",
                                    broker.id.value, obstacle),
                        ""});
  }
  if (!question.is_about_everything()) return problems;
  for (const auto& [id, term] : facts.probations)
    if (facts.view.is_live(id))
      problems.push_back(
          {"broker-flapping", Severity::notice, brokers_text({id}), std::nullopt,
           fmt::format("Broker {} has been suspected {} times, so it is on probation and gets no "
                       "leaderships back for another {}.",
                       id.value, term.suspicions, duration_text(term.until - facts.now)),
           "Search the brokers' logs for the evidence. Once the cause is fixed, "
           "kafka-leader-election.sh --bootstrap-server HOST:PORT --election-type preferred "
           "--all-topic-partitions moves the "
           "leaderships back at once."});
  return problems;
}

}  // namespace quokka
