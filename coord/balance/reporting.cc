#include "coord/balance/reporting.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>

#include "coord/causes/problem.h"
#include "coord/causes/suspect_causes.h"
#include "coord/controller/maintenance.h"
#include "coord/controller/reassignment.h"

namespace quokka {
namespace reporting {
namespace {

using Brokers = std::map<BrokerId, BrokerReport>;

template <class T>
void list(std::vector<T>& listed, T entry) {
  if (listed.size() < BalanceReport::kListedMax) listed.push_back(std::move(entry));
}

// The counts are current. The bytes and rates are those of the last survey.
Brokers brokers_of(const BalancerCore& core, const Picture& picture) {
  const BalanceIntentions& intentions = core.intentions();
  Brokers brokers;
  for (const auto& [id, broker] : picture.brokers())
    brokers[id].rack = broker.view.rack.value_or("");
  for (BrokerId id : intentions.decommissioned) brokers[id].is_decommissioned = true;
  for (BrokerId id : intentions.maintenance) brokers[id].is_in_maintenance = true;
  for (const auto& [name, topic] : picture.topics())
    for (const auto& [index, partition] : topic.partitions) {
      // A deletion does not need a decommissioned broker.
      for (BrokerId id : partition.assignment.replicas)
        if (!picture.is_deleting(name) || !intentions.decommissioned.contains(id))
          ++brokers[id].now.replicas;
      if (partition.state && partition.state->leader.value >= 0)
        ++brokers[partition.state->leader].now.leaders;
    }
  const PlanningOutcome& plan = core.last_plan();
  for (auto& [id, broker] : brokers) {
    broker.id = id;
    broker.is_live = picture.broker(id) != nullptr;
    broker.may_stop = broker.is_decommissioned
                          ? broker.now.replicas == 0
                          : broker.is_in_maintenance && broker.now.leaders == 0;
    if (const auto measured = plan.measured.find(id); measured != plan.measured.end()) {
      broker.disk_percent = measured->second.disk_percent;
      broker.now.bytes = broker.now.replicas == 0 ? 0 : measured->second.share.bytes;
      broker.now.traffic = broker.now.replicas == 0 ? 0 : measured->second.share.traffic;
    }
    const auto after = plan.shares_after.find(id);
    const bool is_planned = !core.executor().is_idle() && after != plan.shares_after.end();
    broker.after = is_planned ? after->second : broker.now;
    if (broker.is_in_maintenance) broker.after.leaders = broker.now.leaders;
  }
  return brokers;
}

// Adds the leader changes that maintenance causes. The controller's core makes them, not the plan.
class LeaderChanges {
 public:
  LeaderChanges(const Picture& picture, const std::set<BrokerId>& in_maintenance, Brokers& brokers,
                BalanceReport& report)
      : picture_(picture),
        maintenance_(picture, no_full_disks_, in_maintenance),
        brokers_(brokers),
        report_(report) {}

  void add(const std::set<BrokerId>& leaving_maintenance) {
    std::set<BrokerId> affected = leaving_maintenance;
    affected.insert(maintenance_.brokers().begin(), maintenance_.brokers().end());
    if (affected.empty()) return;
    for (const TopicPartition& tp : picture_.partitions_on(affected)) {
      const PartitionPicture& partition = *picture_.partition(tp);
      if (!partition.state || picture_.is_deleting(tp.topic)) continue;
      const Replicas& replicas = partition.assignment.replicas;
      if (leaving_maintenance.contains(replicas.front()) &&
          elect_preferred(*partition.state, replicas, picture_.online(tp, partition)))
        add_move(tp, partition, replicas.front());
      else if (const auto substitute = maintenance_.substitute_leader(tp, *partition.state))
        add_move(tp, partition, *substitute);
      else if (maintenance_.brokers().contains(partition.state->leader))
        add_blocked(tp, partition);
    }
  }

 private:
  void add_move(const TopicPartition& tp, const PartitionPicture& partition, BrokerId leader) {
    const BrokerId before = partition.state->leader;
    if (brokers_.contains(before)) --brokers_[before].after.leaders;
    ++brokers_[leader].after.leaders;
    ++report_.progress.moves_left;
    list(report_.moves, MoveReport{tp, MoveReason::leader, {before}, {leader}});
  }

  void add_blocked(const TopicPartition& tp, const PartitionPicture& partition) {
    const Replicas& replicas = partition.assignment.replicas;
    const bool has_other = std::ranges::any_of(
        replicas, [&](BrokerId id) { return !maintenance_.brokers().contains(id); });
    const std::string begin =
        fmt::format("Broker {} stays the leader, because ", partition.state->leader.value);
    ++report_.progress.partitions_blocked;
    if (has_other)
      return list(report_.blocked,
                  {tp, MoveReason::leader, Obstacle::replica_offline,
                   begin + "no other replica is in sync. The leadership moves once one is."});
    list(report_.blocked,
         {tp, MoveReason::leader, Obstacle::too_few_brokers,
          begin + (replicas.size() == 1 ? "it has the only replica. Add replicas with `quokka "
                                          "replication-factor`."
                                        : "all replicas are on brokers in maintenance. Undo the "
                                          "maintenance of one.")});
  }

  const Picture& picture_;
  const FullDisks no_full_disks_{};
  const Maintenance maintenance_;
  Brokers& brokers_;
  BalanceReport& report_;
};

// Each broker sends, receives and copies between its directories at the rate of the throttle.
class TimeEstimate {
 public:
  explicit TimeEstimate(const Picture& picture) : picture_(picture) {}

  void add(const TopicPartition& tp, const Replicas& destinations, int64_t bytes) {
    const PartitionPicture* partition = picture_.partition(tp);
    if (destinations.empty() || partition == nullptr || !partition->state) return;
    sent_[partition->state->leader] += bytes;
    for (BrokerId id : destinations) received_[id] += bytes / std::ssize(destinations);
  }
  void add_between_dirs(BrokerId broker, int64_t bytes) { between_dirs_[broker] += bytes; }

  int64_t seconds(int64_t throttle) const {
    int64_t most = 0;
    for (const auto* bytes_of : {&sent_, &received_, &between_dirs_})
      for (const auto& [id, bytes] : *bytes_of) most = std::max(most, bytes);
    return most / throttle + (most % throttle > 0 ? 1 : 0);
  }

 private:
  const Picture& picture_;
  std::map<BrokerId, int64_t> sent_, received_, between_dirs_;
};

void add_moves(const BalancerCore& core, const Picture& picture, MonoTime now,
               BalanceReport& report) {
  const MoveExecutor& executor = core.executor();
  TimeEstimate estimate(picture);
  for (const auto& [key, running] : executor.running().all()) {
    const StoredMove& move = running.stored;
    const int64_t left = running.progress.bytes() - running.progress.copied();
    if (running.is_cancelled) continue;
    if (move.is_between_dirs())
      estimate.add_between_dirs(key.second, left);
    else
      estimate.add(move.partition, difference(move.to, move.from), left);
    list(report.moves, {move.partition, move.reason, move.from, move.to, move.from_dir, move.to_dir,
                        running.progress.bytes(), running.progress.copied(), true,
                        executor.stall_of(running, picture, core.limits(), now)});
  }
  for (const PlannedMove& move : executor.queue().moves()) {
    estimate.add(move.partition, difference(move.to, move.from), move.bytes);
    if (report.moves.size() < BalanceReport::kListedMax)
      report.moves.push_back({move.partition, move.reason, move.from, move.to, "", "", move.bytes});
  }
  for (const PlannedDirMove& move : executor.queue().dir_moves()) {
    estimate.add_between_dirs(move.broker, move.bytes);
    list(report.moves, {move.partition, move.reason, Replicas{move.broker}, Replicas{move.broker},
                        move.from, move.to, move.bytes});
  }
  report.progress.seconds_left = estimate.seconds(report.throttle);
}

std::vector<std::string> notes_of(const BalancerCore& core, const Brokers& brokers, MonoTime now) {
  const BalanceIntentions& intentions = core.intentions();
  std::map<BrokerId, size_t> replicas;
  for (const auto& [id, broker] : brokers)
    if (broker.is_live || broker.now.replicas > 0)
      replicas[id] = static_cast<size_t>(broker.now.replicas);
  std::vector<std::string> notes =
      judge_brokers(replicas, core.brokers(), intentions, core.settings(), now).notes;
  if (core.settings().awaits_restore_confirmation)
    notes.emplace_back(
        "ZooKeeper was restored, so no move starts until an operator runs `quokka "
        "confirm-restore --bootstrap-server HOST:PORT --execute`.");
  if (intentions.is_paused)
    notes.emplace_back(
        "The balancer is paused, so it starts no move. Continue with `quokka balance --resume "
        "--execute`.");
  for (const auto& [id, broker] : brokers)
    if (!broker.is_live && !broker.is_decommissioned && broker.now.replicas > 0)
      notes.push_back(fmt::format(
          "The {} partitions of broker {} cannot be balanced while it is offline. Start it, or run "
          "`quokka decommission --broker {}`.",
          broker.now.replicas, id.value, id.value));
  if (intentions.is_filling) notes.emplace_back("A new broker is being filled.");
  for (const ReplicationFactorChange& change : intentions.replication_factors)
    notes.push_back(fmt::format("The replication factor of {} changes to {}.",
                                list_text(change.topic_patterns), change.replication_factor));
  if (!core.awaited().empty())
    notes.push_back(fmt::format("Balancing waits up to {} for {} to be live and in sync.",
                                duration_text(kBalancerWaitMax),
                                brokers_text({core.awaited().begin(), core.awaited().end()})));
  const PlanningOutcome& plan = core.last_plan();
  if (!plan.silent.empty())
    notes.push_back("The plan gives no replicas to " +
                    brokers_text({plan.silent.begin(), plan.silent.end()}) +
                    ", which did not respond to DescribeLogDirs.");
  if (!plan.without_store.empty())
    notes.push_back(fmt::format(
        "The plan gives no replicas or leaderships of tiered topics to {}, whose access to the "
        "object store has failed or is not known. `quokka explain` shows a failure. Balancing is "
        "unfinished until that is fixed, or until `quokka balance --cancel --execute`.",
        brokers_text({plan.without_store.begin(), plan.without_store.end()})));
  if (!plan.exclusion)
    notes.push_back("All topics count as excluded until quokka.balance.exclude.topics is fixed. " +
                    plan.exclusion.error().message);
  return notes;
}

void add_suspicion_notes(const Picture& picture, std::vector<std::string>& notes) {
  for (const auto& [id, broker] : picture.brokers()) {
    if (const Suspect* suspect = picture.suspect(id))
      notes.push_back(suspicion_text(id, *suspect) +
                      " It gets no replicas or leaderships, and moves that need it wait. A "
                      "suspicion does not start a rebuild of its replicas.");
    else if (picture.suspicions.on_probation.contains(id))
      notes.push_back(fmt::format(
          "Broker {} is on probation after repeated suspicions, so it gets no leaderships.",
          id.value));
  }
}

}  // namespace
}  // namespace reporting

BalanceReport report_of(const BalancerCore& core, const Picture& picture,
                        const std::set<BrokerId>& leaving_maintenance, MonoTime now) {
  BalanceReport report;
  report.is_automatic = core.settings().is_automatic;
  report.state = core.state(now);
  report.awaits_store = core.awaits_store();
  report.throttle = core.limits().throttle;
  report.progress = core.executor().progress(picture, core.limits(), now);
  reporting::Brokers brokers = reporting::brokers_of(core, picture);
  report.notes = reporting::notes_of(core, brokers, now);
  reporting::add_suspicion_notes(picture, report.notes);
  reporting::add_moves(core, picture, now, report);
  const std::vector<BlockedMove>& blocked = core.last_plan().plan.blocked;
  report.progress.partitions_blocked = std::ssize(blocked);
  // The mandatory moves come first, so that the limit of the list does not hide them.
  for (const bool mandatory : {true, false})
    for (const BlockedMove& each : blocked)
      if (is_mandatory(each.reason) == mandatory) reporting::list(report.blocked, each);
  reporting::LeaderChanges(picture, core.intentions().maintenance, brokers, report)
      .add(leaving_maintenance);
  for (auto& [id, broker] : brokers) report.brokers.push_back(std::move(broker));
  return report;
}

}  // namespace quokka
