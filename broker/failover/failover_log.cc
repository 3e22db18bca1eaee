#include "broker/failover/failover_log.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "broker/failover/cut_findings.h"
#include "broker/failover/failover_findings.h"
#include "coord/failover/witness_ring.h"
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

bool is_acted_on(const Accusation& accusation) {
  return accusation.outcome == Accusation::Outcome::suspected;
}

bool is_failover_on(NodeContext& context) {
  return context.configuration().get()->config.quokka_failover_silence_ms > 0;
}

}  // namespace

FailoverLog::FailoverLog(NodeContext& context) : context_(context) {
  context.services().provide(accused_);
  Registry& metrics = context.metrics();
  metrics.describe(kFailoverFamily,
                   "Brokers that are suspected to have failed, the reports of this witness, and "
                   "the failovers that this broker has performed as the controller");
  metrics.gauge(kFailoverFamily, "SuspectedBrokerCount");
  metrics.gauge(kFailoverFamily, "BrokersOnProbationCount");
  metrics.gauge(kFailoverFamily, "NetworkCutCount");
  metrics.gauge(kFailoverFamily, "WatchedBrokerCount", {}, [&context] {
    if (!is_failover_on(context)) return 0.0;
    return static_cast<double>(watched_by(context.self(), context.view().get()->brokers()).size());
  });
  metrics.gauge(kFailoverFamily, "LastFailoverMs");
  metrics.meter(kFailoverFamily, "FailoversPerSec");
}

void FailoverLog::on_own_reports(const std::vector<FailureReport>& before,
                                 const std::vector<FailureReport>& now) {
  for (const FailureReport& report : before) {
    if (std::ranges::contains(now, report)) continue;
    context_.metrics().remove_series(kFailoverFamily, "Reported", report_labels(report));
    if (!std::ranges::contains(now, report.subject, &FailureReport::subject))
      log_info("Withdrawing this broker's failure report about broker {}", report.subject.id);
  }
  for (const FailureReport& report : now) {
    if (std::ranges::contains(before, report)) continue;
    context_.metrics().gauge(kFailoverFamily, "Reported", report_labels(report)).set(1);
    const int64_t age_ms = report.age.to_millis();
    if (report.evidence == Evidence::refused)
      log_warn("Reporting broker {} as failed: it refuses connections", report.subject.id);
    else if (report.evidence == Evidence::silence)
      log_warn("Reporting broker {} as failed: it has not responded to heartbeats for {} ms",
               report.subject.id, age_ms);
    else if (report.evidence == Evidence::cut)
      log_warn(
          "Reporting a network cut from this broker to broker {}: it has not responded to "
          "heartbeats for {} ms, but responds through ZooKeeper, which now relays control requests",
          report.subject.id, age_ms);
    else if (report.evidence == Evidence::absent)
      log_warn("Reporting broker {} as failed: it does not respond through ZooKeeper",
               report.subject.id);
    else if (report.evidence == Evidence::stranded)
      log_warn("Reporting that the controller, broker {}, has lost ZooKeeper", report.subject.id);
    else
      log_error("Reporting that a disk hangs: a write to {} has been blocked for {} ms",
                list_text(report.disks.directories), age_ms);
  }
}

// An unconfirmed report is not logged here. Only its witness logs it, in on_own_reports().
void FailoverLog::on_accusations(const Accusations& before, const Accusations& now) {
  AccusedBrokers accused = accused_in(now);
  int64_t suspects = 0;
  for (const auto& [id, accusation] : now) {
    if (is_acted_on(accusation)) ++suspects;
    const auto earlier = before.find(id);
    const bool is_new = earlier == before.end() || earlier->second.outcome != accusation.outcome ||
                        earlier->second.suspect.is_unreachable != accusation.suspect.is_unreachable;
    if (is_new && accused.suspects.contains(id)) log_warn("{}", accusation_text(id, accusation));
  }
  const auto former = accused_.get();
  for (const auto& [id, accusation] : before)
    if (former->suspects.contains(id) && !accused.suspects.contains(id))
      log_end_of_suspicion(id, accusation);
  context_.metrics().gauge(kFailoverFamily, "SuspectedBrokerCount").set(suspects);
  accused.cuts = former->cuts;
  accused_.set(std::move(accused));
}

void FailoverLog::on_cuts(const Cuts& cuts) {
  if (cuts == accused_.get()->cuts) return;
  AccusedBrokers accused = *accused_.get();
  accused.cuts = cuts;
  accused_.set(std::move(accused));
  context_.metrics().gauge(kFailoverFamily, "NetworkCutCount").set(std::ssize(cuts));
}

void FailoverLog::log_end_of_suspicion(BrokerId id, const Accusation& accusation) const {
  const ClusterViewPtr view = context_.view().get();
  const BrokerView* broker = view->broker(id);
  const char* cause = "its failure is no longer reported";
  if (broker == nullptr || broker->registration != accusation.suspect.epoch)
    cause = "its ZooKeeper session has ended";
  else if (!is_failover_on(context_))
    cause = "fast failover was turned off";
  log_info("The suspicion of broker {} has ended after {} ms: {}", id,
           (context_.loop().now() - accusation.since).to_millis(), cause);
}

void FailoverLog::on_probations(std::map<BrokerId, Probation::Term> terms) {
  for (const auto& [id, term] : terms)
    if (!probations_.contains(id))
      log_warn("Broker {} is on probation after {} suspicions: it gets no leaderships back for {}",
               id, term.suspicions, duration_text(term.until - context_.loop().now()));
  probations_ = std::move(terms);
  context_.metrics().gauge(kFailoverFamily, "BrokersOnProbationCount").set(std::ssize(probations_));
}

// One failover may take several controller events. An event counts as part of it if it comes within
// kFollowsWithin of the previous one, and the failover lasts until the last such event.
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
    log_warn("Failed over from broker {}, which {}. {}", id, failover->cause,
             figures_of(*failover));
  }
}

std::string FailoverLog::figures_of(const Failover& failover) {
  return fmt::format(
      "Leaderships moved: {}. ISRs that it left: {}. Those partitions were unavailable for up to "
      "{} ms",
      failover.moved.leaderships, failover.moved.isrs, failover.took.to_millis());
}

Problems FailoverLog::recent_failovers() const {
  Problems found;
  // The newest comes first, because the dashboard shows only the beginning of a list.
  for (auto each = failovers_.rbegin(); each != failovers_.rend(); ++each) {
    const Duration age = context_.loop().now() - each->since;
    if (age >= kFailoversKeptFor) continue;
    const WallTime since{context_.loop().wall_now().ms - age.to_millis()};
    found.push_back(
        {"recent-failover", Severity::notice, brokers_text({each->broker}), since,
         fmt::format("The controller failed over from broker {} at {}. {}. The evidence "
                     "at that time was that it {}.",
                     each->broker.value, time_text(since), figures_of(*each), each->cause),
         ""});
  }
  return found;
}

Problems FailoverLog::suspicions(const Accusations& accusations, const Question& question,
                                 const Problems& found) const {
  const ClusterViewPtr view = context_.view().get();
  Problems problems = explain_suspicions({*view, accusations, probations_, is_failover_on(context_),
                                          context_.loop().now(), context_.loop().wall_now()},
                                         question, found);
  for (Problem& each : explain_cuts(accused_.get()->cuts, *view, question))
    problems.push_back(std::move(each));
  return problems;
}

}  // namespace quokka
