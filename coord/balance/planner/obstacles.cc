#include "coord/balance/planner/obstacles.h"

#include <algorithm>

#include <fmt/format.h>

namespace quokka::planning {

Obstacles::Obstacles(const Layout& layout) : layout_(layout), reports_(layout.partition_count()) {}

void Obstacles::report(uint32_t p, MoveReason reason, Obstacle obstacle, const Slot& subject) {
  if (!reports_[p].is_set || reason < reports_[p].reason)
    reports_[p] = {true, reason, obstacle, subject.broker, subject.dir};
}

void Obstacles::report(uint32_t p, MoveReason reason, Hazard hazard) {
  if (reports_[p].is_set && reason >= reports_[p].reason) return;
  reports_[p] = {.is_set = true, .reason = reason, .obstacle = hazard.obstacle, .is_hazard = true};
  hazard_messages_[p] = std::move(hazard.message);
}

std::vector<BlockedMove> Obstacles::blocked_moves() const {
  std::vector<uint32_t> order;
  for (uint32_t p = 0; p < reports_.size(); ++p)
    if (reports_[p].is_set) order.push_back(p);
  std::stable_sort(order.begin(), order.end(),
                   [&](uint32_t a, uint32_t b) { return reports_[a].reason < reports_[b].reason; });
  std::vector<BlockedMove> blocked;
  blocked.reserve(order.size());
  for (const uint32_t p : order) {
    const PartitionLoad& partition = layout_.load().partitions[p];
    blocked.push_back({{layout_.load().topics[partition.topic].name, partition.index},
                       reports_[p].reason,
                       reports_[p].obstacle,
                       message(p, reports_[p])});
  }
  return blocked;
}

std::string Obstacles::message(uint32_t p, const Report& report) const {
  if (report.is_hazard) return hazard_messages_.at(p);
  const TopicLoad& topic = layout_.load().topics[layout_.partition(p).topic];
  switch (report.obstacle) {
    case Obstacle::too_few_brokers:
      return too_few_brokers(p, report);
    case Obstacle::too_few_racks:
      return fmt::format("Its {} replicas share {} racks. Add a broker in another rack.",
                         layout_.target(p).size(), layout_.rack_sizes().size());
    case Obstacle::no_space:
      return no_space(p, report);
    case Obstacle::no_leader:
      return no_leader(p);
    case Obstacle::replica_offline:
      return fmt::format(
          "Its replica on broker {} is offline, so a reassignment could not complete. Bring that "
          "replica back online, or decommission the broker.",
          layout_.load().brokers[report.broker].id.value);
    case Obstacle::min_insync_replicas:
      return fmt::format(
          "A replication factor of {} is below the topic's min.insync.replicas of {}, so writes "
          "with acks=all would fail. Lower min.insync.replicas first.",
          topic.wanted_replication_factor, topic.min_insync_replicas);
    case Obstacle::manual_move:
      return "A manual reassignment of it is in progress. Wait until that is complete, or cancel "
             "it with kafka-reassign-partitions.sh --cancel.";
    case Obstacle::cancelled:
      return "An operator cancelled or the controller rejected its last move; the balancer tries "
             "again within 5 minutes.";
    case Obstacle::deleting:
      return "Its topic is being deleted.";
  }
  return {};
}

std::string Obstacles::too_few_brokers(uint32_t p, const Report& report) const {
  if (report.reason == MoveReason::replication_factor)
    return fmt::format(
        "A replication factor of {} needs as many brokers that are live and not decommissioned, "
        "but the cluster has {}. Add brokers, or choose a lower factor.",
        layout_.load().topics[layout_.partition(p).topic].wanted_replication_factor,
        layout_.candidates().size());
  const BrokerLoad& broker = layout_.load().brokers[report.broker];
  if (broker.is_live && !broker.is_decommissioned)
    return fmt::format(
        "Its replica on broker {0} is in a failed log directory, and no other broker is available "
        "for it. Restart broker {0} without the failed directory in log.dirs, and it copies the "
        "replica to its other disks.",
        broker.id.value);
  return fmt::format(
      "No broker can take over its replica from broker {}: every broker that is live and not "
      "decommissioned has one already. Add a broker, or lower the replication factor.",
      broker.id.value);
}

std::string Obstacles::no_space(uint32_t p, const Report& report) const {
  const int32_t limit = layout_.goals().disk_max_percent;
  if (report.reason == MoveReason::disk_full)
    return fmt::format(
        "Log directory {0} of broker {1} stays more than {2} % full, because no replica that may "
        "move fits elsewhere below {2} %. Add disks or brokers, or lower the retention.",
        layout_.disks()[report.dir].reported->path, layout_.load().brokers[report.broker].id.value,
        limit);
  return fmt::format(
      "No {} has room for its {} bytes below {} % disk usage. Add disks or brokers, or lower the "
      "retention.",
      report.reason == MoveReason::rack ? "broker in a better rack" : "eligible broker",
      layout_.partition(p).bytes,
      report.reason == MoveReason::rack ? limit : layout_.disks().percent(Room::under_hard_limit));
}

std::string Obstacles::no_leader(uint32_t p) const {
  const std::vector<ReplicaLoad>& replicas = layout_.load().partitions[p].replicas;
  if (replicas.size() == 1)
    return fmt::format(
        "Its only replica, on broker {}, is offline, so there is nothing to copy from. Bring that "
        "broker and its log directory back online, or delete the topic. `quokka explain` shows how "
        "to start the partition empty.",
        replicas.front().broker.value);
  return "It has no leader to copy from. Bring a broker with an in-sync replica back online, or "
         "accept the loss of records with kafka-leader-election.sh --election-type unclean.";
}

}  // namespace quokka::planning
