#include "broker/failover/failover_log.h"

#include <fmt/core.h>

#include <algorithm>

#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr char kFailoverFamily[] = "kafka_server_Failover";
constexpr size_t kFailoversKeptMax = 20;
constexpr Duration kFailoversKeptFor = Duration::seconds(3600);

Labels report_labels(const FailureReport& report) {
  return {{"suspect", std::to_string(report.subject.id.value)},
          {"evidence", std::string(name(report.evidence))}};
}

std::string consequence(const Accusation& accusation) {
  switch (accusation.outcome) {
    case Accusation::Outcome::suspected:
      return "The controller moves its leaderships and takes it out of ISRs, as far as "
             "min.insync.replicas allows";
    case Accusation::Outcome::too_few_witnesses:
      return "Its work stays where it is, because no second broker confirms this";
    case Accusation::Outcome::too_many_suspects:
      return "Its work stays where it is until its ZooKeeper session expires, because too many "
             "brokers seem to have failed at once";
  }
  return "";
}

std::string advice_for(BrokerId id, const Accusation& accusation) {
  if (accusation.evidence == Evidence::disk)
    return fmt::format("Check that disk of broker {}, for example with dmesg and iostat.",
                       id.value);
  if (accusation.evidence == Evidence::refused)
    return fmt::format("Check whether broker {} is running, and start it if it is not.", id.value);
  return fmt::format(
      "Check the machine of broker {}, and whether {} can reach its inter-broker listener.",
      id.value, brokers_text(accusation.witnesses));
}

bool is_suspected(const Accusations& accusations, BrokerId id) {
  const auto found = accusations.find(id);
  return found != accusations.end() && found->second.outcome == Accusation::Outcome::suspected;
}

}  // namespace

FailoverLog::FailoverLog(NodeContext& context) : context_(context) {
  Registry& metrics = context.metrics();
  metrics.describe(kFailoverFamily,
                   "Brokers that are suspected to have failed, the reports of this witness, and "
                   "the failovers that this broker has performed as the controller");
  metrics.gauge(kFailoverFamily, "SuspectedBrokerCount");
  metrics.gauge(kFailoverFamily, "LastFailoverMs");
  metrics.meter(kFailoverFamily, "FailoversPerSec");
}

void FailoverLog::on_own_reports(const std::vector<FailureReport>& before,
                                 const std::vector<FailureReport>& now) {
  for (const FailureReport& report : before) {
    if (std::ranges::count(now, report) > 0) continue;
    context_.metrics().gauge(kFailoverFamily, "Reported", report_labels(report)).set(0);
    if (std::ranges::count(now, report.subject, &FailureReport::subject) == 0)
      log_info("Withdrawing this broker's failure report about broker {}", report.subject.id);
  }
  for (const FailureReport& report : now) {
    if (std::ranges::count(before, report) > 0) continue;
    context_.metrics().gauge(kFailoverFamily, "Reported", report_labels(report)).set(1);
    const int64_t age_ms = report.age.to_millis();
    if (report.evidence == Evidence::refused)
      log_warn("Reporting broker {} as failed: it refuses connections", report.subject.id);
    else if (report.evidence == Evidence::silence)
      log_warn("Reporting broker {} as failed: it has not responded to heartbeats for {} ms",
               report.subject.id, age_ms);
    else
      log_error("Reporting that a disk hangs: a write to {} has been blocked for {} ms",
                list_text(report.disks.directories), age_ms);
  }
}

void FailoverLog::on_accusations(const Accusations& before, const Accusations& now) {
  int64_t suspects = 0;
  for (const auto& [id, accusation] : now) {
    if (accusation.outcome == Accusation::Outcome::suspected) ++suspects;
    const auto earlier = before.find(id);
    const bool is_new = earlier == before.end() || earlier->second.outcome != accusation.outcome;
    if (is_new && accusation.outcome != Accusation::Outcome::too_few_witnesses)
      log_warn("Broker {} is suspected to have failed: it {}. {}", id, accusation.suspect.cause,
               consequence(accusation));
  }
  for (const auto& [id, accusation] : before)
    if (is_suspected(before, id) && !is_suspected(now, id))
      log_info("The suspicion of broker {} has ended after {} ms", id,
               (context_.loop().now() - accusation.since).to_millis());
  context_.metrics().gauge(kFailoverFamily, "SuspectedBrokerCount").set(suspects);
}

// One failover may take several events. It has lasted until the last one that soon follows the
// first.
void FailoverLog::on_moved(const MovedWorkBySuspect& moved, const Accusations& accusations) {
  constexpr Duration kFollowsWithin = Duration::seconds(5);
  for (const auto& [id, work] : moved) {
    const auto accusation = accusations.find(id);
    if (accusation == accusations.end()) continue;
    const MonoTime since = accusation->second.since;
    const Duration took = context_.loop().now() - since;
    auto failover = std::ranges::find_if(failovers_, [broker = id, since](const Failover& each) {
      return each.broker == broker && each.since + each.took >= since;
    });
    if (failover == failovers_.end()) {
      if (failovers_.size() == kFailoversKeptMax) failovers_.pop_front();
      failover = failovers_.insert(failovers_.end(),
                                   {id, since, accusation->second.suspect.cause, {}, took});
      context_.metrics().meter(kFailoverFamily, "FailoversPerSec").mark();
    }
    // Later changes concern new partitions, or ISRs that have grown meanwhile.
    if (took > failover->took + kFollowsWithin) continue;
    failover->took = took;
    failover->moved.leaderships += work.leaderships;
    failover->moved.isrs += work.isrs;
    context_.metrics().gauge(kFailoverFamily, "LastFailoverMs").set(took.to_millis());
    log_warn("{}", describe(*failover));
  }
}

std::string FailoverLog::describe(const Failover& failover) {
  return fmt::format(
      "Failed over from broker {}, which {}. Leaderships moved: {}. ISRs that it left: {}. Those "
      "partitions were unavailable for about {} ms",
      failover.broker.value, failover.cause, failover.moved.leaderships, failover.moved.isrs,
      failover.took.to_millis());
}

WallTime FailoverLog::wall_time_of(MonoTime time) const {
  return {context_.loop().wall_now().ms - (context_.loop().now() - time).to_millis()};
}

Problems FailoverLog::recent_failovers() const {
  Problems found;
  for (const Failover& failover : failovers_)
    if (context_.loop().now() - failover.since < kFailoversKeptFor)
      found.push_back({"recent-failover", Severity::notice, brokers_text({failover.broker}),
                       wall_time_of(failover.since), describe(failover) + ".", ""});
  return found;
}

Problems FailoverLog::suspicions(const Accusations& accusations, const Probation& probation) const {
  Problems found;
  for (const auto& [id, accusation] : accusations)
    found.push_back({accusation.evidence == Evidence::disk ? "disk-hangs" : "broker-suspected",
                     Severity::warning, brokers_text({id}), wall_time_of(accusation.since),
                     fmt::format("Broker {} is registered in ZooKeeper, but {}. {}.", id.value,
                                 accusation.suspect.cause, consequence(accusation)),
                     advice_for(id, accusation)});
  const MonoTime now = context_.loop().now();
  for (const auto& [id, term] : probation.terms(now))
    found.push_back({"broker-flapping", Severity::notice, brokers_text({id}), std::nullopt,
                     fmt::format("Broker {} has been suspected {} times, so it gets no "
                                 "leaderships back for another {}.",
                                 id.value, term.suspicions, duration_text(term.until - now)),
                     "Find the cause in the brokers' logs. Once it is fixed, "
                     "kafka-leader-election.sh --election-type preferred moves them back."});
  return found;
}

}  // namespace quokka
