#include "coord/causes/incidents.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "coord/causes/broker_causes.h"
#include "coord/causes/partition_causes.h"
#include "coord/causes/partition_harm.h"

namespace quokka {
namespace {

// The partitions that one root cause harms.
struct Damage {
  std::set<BrokerId> brokers;
  std::map<Harm, std::vector<AffectedTopic>> topics;
  std::optional<WallTime> since;
  const Problem* example = nullptr;  // the most severe problem of one of the partitions
};

struct HarmWording {
  const char* kind;
  Severity severity;
  const char* of_one;
  const char* of_many;
};
// The entries are in the order of the enum Harm.
constexpr std::array<HarmWording, 5> kHarmWordings{{
    {"offline", Severity::error, "has no leader and cannot be read or written",
     "have no leader and cannot be read or written"},
    {"leader-silent", Severity::error, "has a leader that does not respond",
     "have a leader that does not respond"},
    {"under-min-isr", Severity::error,
     "is below min.insync.replicas and rejects writes with acks=all",
     "are below min.insync.replicas and reject writes with acks=all"},
    {"follower-silent", Severity::warning,
     "may delay writes with acks=all, because an in-sync follower does not respond",
     "may delay writes with acks=all, because an in-sync follower does not respond"},
    {"under-replicated", Severity::warning, "is under-replicated, but still available",
     "are under-replicated, but still available"},
}};

size_t affected_partitions(const std::vector<AffectedTopic>& topics) {
  size_t partitions = 0;
  for (const AffectedTopic& each : topics) partitions += each.affected;
  return partitions;
}

Consequence consequence_of(Harm harm, std::vector<AffectedTopic> topics) {
  const HarmWording& wording = kHarmWordings.at(static_cast<size_t>(harm));
  const size_t partitions = affected_partitions(topics);
  std::ranges::sort(topics, {}, [](const AffectedTopic& each) {
    return std::tuple(each.topic.starts_with("__"),
                      -static_cast<double>(each.affected) / static_cast<double>(each.partitions),
                      std::string_view(each.topic));
  });
  const size_t total = topics.size();
  topics.resize(std::min(total, Consequence::kTopicsMax));
  return {wording.kind, wording.severity,
          partitions == 1 ? std::string("1 partition ") + wording.of_one
                          : std::to_string(partitions) + " partitions " + wording.of_many,
          std::move(topics), total};
}

// Returns "Broker 3 is down" or "Brokers 2 and 3 are down". Long lists become "12 brokers".
std::string brokers_title(const std::vector<BrokerId>& brokers, const char* of_one,
                          const char* of_many) {
  constexpr size_t kNamedMax = 5;
  const std::string who = brokers.size() > kNamedMax ? std::to_string(brokers.size()) + " brokers"
                                                     : "B" + brokers_text(brokers).substr(1);
  return who + " " + (brokers.size() == 1 ? of_one : of_many);
}

// Returns the brokers that have a problem of this kind. The subject of such a problem is "broker
// 2", which may be followed by a space and a path.
std::set<BrokerId> brokers_with(std::string_view kind, const ClusterView& view,
                                const Problems& problems) {
  std::set<BrokerId> found;
  for (const Problem& problem : problems) {
    if (problem.kind != kind) continue;
    for (const BrokerView& broker : view.brokers())
      if ((problem.subject + " ").starts_with(brokers_text({broker.id}) + " "))
        found.insert(broker.id);
  }
  return found;
}

RootCause root_cause_of(const Suspect& suspect) {
  return suspect.is_unreachable ? RootCause::broker_suspected : RootCause::disk_hangs;
}

// Walks over all partitions once and assigns the harmed ones to their root causes.
class DamageSurvey {
 public:
  DamageSurvey(const ClusterView& view, const Problems& problems,
               const MinInsyncReplicasOf& min_insync_replicas, const AccusedBrokers& accused)
      : view_(view),
        accused_(accused),
        silent_(brokers_with("broker-silent", view, problems)),
        with_failed_disk_(brokers_with("disk-failed", view, problems)),
        may_be_cut_(problems.size() >= kReportedProblemsMax) {
    for (const Problem& each : problems) {
      if (!is_part_of_incident(each)) continue;
      reported_.emplace(each.subject, &each);
      has_reassignments_ |= each.severity == Severity::notice;
    }
    // The problems may be older than the suspicions.
    std::erase_if(silent_, [&](BrokerId id) { return accused.suspects.contains(id); });
    for (const BrokerId id : silent_) damages_[RootCause::broker_silent].brokers.insert(id);
    for (const auto& [id, suspect] : accused.suspects)
      if (view.is_live(id)) damages_[root_cause_of(suspect)].brokers.insert(id);
    for (const BrokerId id : with_failed_disk_) damages_[RootCause::disk_failed].brokers.insert(id);
    view.for_each_topic([&](const TopicView& topic) {
      const int32_t required = min_insync_replicas(topic.name);
      for (const PartitionView& each : topic.partitions) add(topic, each, required);
    });
  }

  std::map<RootCause, Damage>& damages() { return damages_; }

 private:
  std::map<BrokerId, RootCause> silent_replicas(const TopicView& topic,
                                                const PartitionView& partition) const {
    std::map<BrokerId, RootCause> found;
    if (silent_.empty() && accused_.suspects.empty()) return found;
    const TopicPartition tp{topic.name, partition.index};
    for (const BrokerId id : partition.replicas) {
      if (const Suspect* suspect = accused_.suspect_of(id, tp))
        found.emplace(id, root_cause_of(*suspect));
      else if (silent_.contains(id))
        found.emplace(id, RootCause::broker_silent);
    }
    return found;
  }

  // Replicas are listed as offline after a disk failure, but also during a controlled shutdown. A
  // Quokka broker reports its own failed disks, so it is not blamed for one without such a report.
  void exclude_stopping_brokers(PartitionHarm& found) const {
    const auto is_stopping = [this](BrokerId id) {
      const BrokerView* broker = view_.broker(id);
      return broker != nullptr && broker->has_heartbeats && !with_failed_disk_.contains(id);
    };
    if (std::ranges::all_of(found.brokers, is_stopping))
      found.cause = RootCause::replica_behind;
    else
      std::erase_if(found.brokers, is_stopping);
  }

  void add(const TopicView& topic, const PartitionView& partition, int32_t min_insync_replicas) {
    // A broker is named even if another fault is blamed for all of its partitions.
    for (const BrokerId id : partition.replicas)
      if (!view_.is_live(id)) damages_[RootCause::broker_down].brokers.insert(id);
    std::optional<PartitionHarm> found =
        harm_of(view_, partition, min_insync_replicas, silent_replicas(topic, partition));
    if (!found) return;
    if (found->cause == RootCause::disk_failed) exclude_stopping_brokers(*found);
    const auto report = reported_.find(TopicPartition{topic.name, partition.index}.str());
    const Problem* problem = report == reported_.end() ? nullptr : report->second;
    // A leader reports a partition that is being reassigned with the severity `notice`. A long list
    // of problems loses its notices first. If it still has one, it has lost no warning, so an
    // under-replicated partition that it does not name is being reassigned too.
    if (found->cause == RootCause::replica_behind && found->harm == Harm::under_replicated &&
        (problem != nullptr ? problem->severity == Severity::notice : has_reassignments_))
      found->cause = RootCause::reassignment;
    // The metadata is newer than the leaders' reports. If they name no replica that is behind, a
    // reassignment has probably just begun, and the next report decides.
    if (found->cause == RootCause::replica_behind && found->harm == Harm::under_replicated &&
        problem == nullptr && !may_be_cut_)
      return;

    Damage& damage = damages_[found->cause];
    damage.brokers.insert(found->brokers.begin(), found->brokers.end());
    std::vector<AffectedTopic>& topics = damage.topics[found->harm];
    if (topics.empty() || topics.back().topic != topic.name)
      topics.push_back({topic.name, 0, topic.partitions.size()});
    ++topics.back().affected;
    if (problem == nullptr) return;
    if (damage.example == nullptr || problem < damage.example) damage.example = problem;
    if (problem->since && (!damage.since || *problem->since < *damage.since))
      damage.since = problem->since;
  }

  const ClusterView& view_;
  const AccusedBrokers& accused_;
  std::set<BrokerId> silent_;
  const std::set<BrokerId> with_failed_disk_;
  const bool may_be_cut_;
  std::map<std::string_view, const Problem*> reported_;  // by subject
  bool has_reassignments_ = false;
  std::map<RootCause, Damage> damages_;
};

// Joins the causes of the first few problems of a kind.
std::string causes_of_kind(std::string_view kind, const Problems& problems) {
  constexpr size_t kCausesMax = 5;
  std::string text;
  size_t joined = 0;
  for (const Problem& each : problems)
    if (each.kind == kind && ++joined <= kCausesMax) text += (joined > 1 ? " " : "") + each.cause;
  return text;
}

// The findings about the suspects have the evidence, and say what the controller does. A suspicion
// may be newer than `problems`, and then only its evidence is known.
void describe_suspects(const AccusedBrokers& accused, const Problems& problems,
                       Incident& incident) {
  constexpr size_t kDescribedMax = 5;
  for (size_t i = 0; i < std::min(incident.brokers.size(), kDescribedMax); ++i) {
    const BrokerId id = incident.brokers[i];
    const Suspect& suspect = accused.suspects.at(id);
    const auto finding = std::ranges::find_if(problems, [&](const Problem& each) {
      return each.kind == incident.kind && each.subject == brokers_text({id});
    });
    const bool is_found = finding != problems.end();
    const std::string separator = i > 0 ? " " : "";
    incident.cause += separator + (is_found ? finding->cause : suspicion_text(id, suspect));
    incident.advice += separator + (is_found ? finding->advice : suspicion_advice(id, suspect));
    if (is_found && finding->since && (!incident.since || *finding->since < *incident.since))
      incident.since = finding->since;
  }
}

// Fills in the kind, the title, the cause and the advice.
void describe_incident(RootCause cause, const Damage& damage, const ClusterView& view,
                       const Problems& problems, const AccusedBrokers& accused,
                       Incident& incident) {
  const std::vector<BrokerId>& brokers = incident.brokers;
  const std::string who = brokers_text(brokers);
  switch (cause) {
    case RootCause::broker_down:
      incident.kind = "broker-down";
      incident.title = brokers_title(brokers, "is down", "are down");
      incident.cause =
          "ZooKeeper has no registration of " + who +
          ". That happens when a broker is stopped, crashes or cannot reach ZooKeeper.";
      incident.advice = start_or_decommission(brokers);
      return;
    case RootCause::broker_suspected:
      incident.kind = "broker-suspected";
      incident.title =
          brokers_title(brokers, "is suspected to have failed", "are suspected to have failed");
      return describe_suspects(accused, problems, incident);
    case RootCause::disk_hangs:
      incident.kind = "disk-hangs";
      incident.title = brokers_title(brokers, "has a disk that hangs", "have disks that hang");
      return describe_suspects(accused, problems, incident);
    case RootCause::broker_silent:
      incident.kind = "broker-silent";
      incident.title = brokers_title(brokers, "does not respond", "do not respond");
      incident.cause =
          "ZooKeeper still has the registration of " + who +
          ". If a broker has crashed, other brokers take over when its ZooKeeper session expires.";
      if (damage.brokers.contains(view.controller()))
        incident.cause += " Broker " + std::to_string(view.controller().value) +
                          " is the controller, so no leader is elected until then.";
      incident.advice = "Check the process, the log and the network of " + who + ".";
      return;
    case RootCause::disk_failed:
      incident.kind = "disk-failed";
      incident.title = brokers_title(brokers, "has a failed disk", "have failed disks");
      incident.cause = causes_of_kind("disk-failed", problems);
      incident.advice = "Repair or replace the disk, then restart " + who + ".";
      return;
    case RootCause::election_pending:
      incident.kind = "election-pending";
      incident.title = "Partitions wait for a leader election";
      incident.cause = "In-sync replicas are available, but the controller has not elected them.";
      incident.advice = "If this lasts, read the log of the controller.";
      return;
    case RootCause::replica_behind:
      incident.kind = "replicas-behind";
      incident.title = damage.topics.contains(Harm::offline)
                           ? brokers_title(brokers, "has offline replicas", "have offline replicas")
                           : brokers_title(brokers, "is out of sync", "are out of sync");
      break;
    case RootCause::reassignment:
      incident.kind = "reassignment";
      incident.title = "Partitions are being reassigned";
      break;
  }
  // Only a leader knows why a live follower is not in the ISR.
  if (damage.example == nullptr) return;
  incident.cause = "For example, " + damage.example->subject + ": " + damage.example->cause;
  incident.advice = damage.example->advice;
}

Incident incident_of(RootCause cause, Damage damage, const ClusterView& view,
                     const Problems& problems, const AccusedBrokers& accused) {
  Incident incident;
  incident.brokers.assign(damage.brokers.begin(), damage.brokers.end());
  incident.since = damage.since;
  describe_incident(cause, damage, view, problems, accused, incident);
  const bool is_suspicion = cause == RootCause::broker_suspected || cause == RootCause::disk_hangs;
  const bool is_disk = cause == RootCause::disk_failed || cause == RootCause::disk_hangs;
  incident.severity = is_disk                            ? Severity::error
                      : cause == RootCause::reassignment ? Severity::notice
                                                         : Severity::warning;
  for (auto& [harm, topics] : damage.topics) {
    const size_t partitions = affected_partitions(topics);
    Consequence& added =
        incident.consequences.emplace_back(consequence_of(harm, std::move(topics)));
    if (cause == RootCause::reassignment) {
      added.kind = "copying";
      added.severity = Severity::notice;
      added.text = std::to_string(partitions) +
                   (partitions == 1 ? " partition is" : " partitions are") +
                   " being copied to new replicas";
    }
    if (is_suspicion && harm == Harm::follower_silent) {
      added.severity = Severity::error;
      added.text = std::to_string(partitions) +
                   (partitions == 1 ? " partition delays" : " partitions delay") +
                   " writes with acks=all, because a suspected follower is still in the ISR";
    }
    incident.severity = std::min(incident.severity, added.severity);
  }
  return incident;
}

std::optional<Incident> zookeeper_incident(const ClusterView& view, const Problems& problems) {
  const auto problem = std::ranges::find(problems, "zookeeper-unreachable", &Problem::kind);
  if (problem == problems.end()) return std::nullopt;
  const std::set<BrokerId> cut_off = brokers_with(problem->kind, view, problems);
  Incident incident;
  incident.kind = problem->kind;
  incident.severity = Severity::error;
  incident.brokers.assign(cut_off.begin(), cut_off.end());
  // A broker that has lost its session may be missing from its own metadata.
  const bool is_general = cut_off.empty() || cut_off.size() == view.brokers().size();
  incident.title = is_general ? "ZooKeeper is unreachable"
                              : brokers_title(incident.brokers, "cannot reach ZooKeeper",
                                              "cannot reach ZooKeeper");
  incident.cause =
      "Without ZooKeeper, leaders keep serving clients, but failed brokers are not replaced and "
      "topics and configs cannot be changed. The leaders and ISRs shown here may be outdated.";
  incident.advice =
      "Check the ZooKeeper servers and the network. The brokers reconnect by themselves.";
  return incident;
}

}  // namespace

std::vector<Incident> find_incidents(const ClusterView& view, const Problems& problems,
                                     const MinInsyncReplicasOf& min_insync_replicas,
                                     const AccusedBrokers& accused) {
  std::vector<Incident> incidents;
  if (std::optional<Incident> found = zookeeper_incident(view, problems))
    incidents.push_back(*std::move(found));
  if (!view.is_live(view.controller())) {
    const Problem missing = explain_missing_controller();
    incidents.push_back({missing.kind,
                         missing.severity,
                         "The cluster has no controller",
                         {},
                         std::nullopt,
                         missing.cause,
                         missing.advice,
                         {}});
  }
  DamageSurvey survey(view, problems, min_insync_replicas, accused);
  for (auto& [cause, damage] : survey.damages())
    incidents.push_back(incident_of(cause, std::move(damage), view, problems, accused));
  std::ranges::stable_sort(incidents, {}, &Incident::severity);
  return incidents;
}

bool is_part_of_incident(const Problem& problem) {
  constexpr std::array<std::string_view, 11> kKinds{
      "reassigning",   "offline",          "under-min-isr",         "under-replicated",
      "broker-silent", "disk-failed",      "zookeeper-unreachable", "broker-suspected",
      "disk-hangs",    "leader-suspected", "follower-suspected"};
  return std::ranges::contains(kKinds, problem.kind);
}

}  // namespace quokka
