// The moves that do not depend on PlanGoals: repairs, decommissions and replication factors.
#include <algorithm>
#include <optional>
#include <tuple>

#include "coord/balance/planner/destinations.h"
#include "coord/balance/planner/steps.h"

namespace quokka::planning {
namespace required_moves {
namespace {

// Builds the new replica list of one partition at a time, and writes it to the layout only if the
// reassignment can complete.
class RequiredMoves {
 public:
  RequiredMoves(Layout& layout, Obstacles& obstacles)
      : layout_(layout), obstacles_(obstacles), destinations_(layout) {}

  void run() {
    struct Job {
      MoveReason reason;
      uint32_t topic;
      int64_t negated_bytes;
      uint32_t partition;
    };
    std::vector<Job> jobs;
    for (uint32_t p = 0; p < layout_.partition_count(); ++p) {
      if (const std::optional<MoveReason> reason = reason_to_move(p))
        jobs.push_back({*reason, layout_.partition(p).topic, -layout_.partition(p).bytes, p});
      else if (layout_.partition(p).hold == PartitionHold::own_move)
        report_retained(p);
    }
    // Urgent moves get the free space first. Small partitions fill the gaps that large ones leave.
    std::sort(jobs.begin(), jobs.end(), [](const Job& a, const Job& b) {
      return std::tie(a.reason, a.topic, a.negated_bytes, a.partition) <
             std::tie(b.reason, b.topic, b.negated_bytes, b.partition);
    });
    for (const Job& job : jobs) plan(job.partition, job.reason);
  }

 private:
  const TopicLoad& topic_of(uint32_t p) const {
    return layout_.load().topics[layout_.partition(p).topic];
  }

  std::optional<MoveReason> reason_to_leave(uint32_t p, const Slot& slot) const {
    const BrokerLoad& broker = layout_.load().brokers[slot.broker];
    if (slot.is_offline && broker.has_lost_replicas && !topic_of(p).is_excluded)
      return MoveReason::repair;
    if (broker.is_decommissioned) return MoveReason::decommission;
    return std::nullopt;
  }

  // The factor of a partition with the balancer's own move changes when that move is complete.
  size_t wanted_factor(uint32_t p) const {
    const int32_t wanted = topic_of(p).wanted_replication_factor;
    if (wanted <= 0 || layout_.partition(p).hold == PartitionHold::own_move)
      return layout_.target(p).size();
    return static_cast<size_t>(wanted);
  }

  std::optional<MoveReason> reason_to_move(uint32_t p) const {
    // A deletion does not wait for the brokers that replicas would have to leave.
    if (layout_.target(p).empty() || layout_.partition(p).hold == PartitionHold::deleting)
      return std::nullopt;
    MoveReason first = MoveReason::balance;
    if (wanted_factor(p) != layout_.target(p).size()) first = MoveReason::replication_factor;
    for (const Slot& slot : layout_.target(p))
      first = std::min(first, reason_to_leave(p, slot).value_or(first));
    return first == MoveReason::balance ? std::nullopt : std::optional(first);
  }

  // A retained replica (reassignment.h) keeps its reassignment open until the others are in sync.
  void report_retained(uint32_t p) {
    const ClusterLoad& load = layout_.load();
    const std::span<const Slot> target = layout_.target(p);
    const auto offline = std::ranges::find_if(target, &Slot::is_offline);
    const bool has_offline = offline != target.end();
    const Obstacle obstacle = has_offline ? Obstacle::replica_offline : Obstacle::manual_move;
    const Slot subject = has_offline ? *offline : Slot();
    const int32_t factor = topic_of(p).wanted_replication_factor;
    for (const ReplicaLoad& replica : load.partitions[p].replicas) {
      if (!replica.is_adding || !replica.is_removing) continue;
      if (load.brokers[broker_index(load, replica.broker)].is_decommissioned)
        obstacles_.report(p, MoveReason::decommission, obstacle, subject);
      else if (factor > 0 && factor != std::ssize(target))
        obstacles_.report(p, MoveReason::replication_factor, obstacle, subject);
    }
  }

  std::optional<Obstacle> obstacle_to_any_move(uint32_t p) const {
    const PartitionHold hold = layout_.partition(p).hold;
    if (hold == PartitionHold::manual_move) return Obstacle::manual_move;
    if (hold == PartitionHold::cancelled) return Obstacle::cancelled;
    if (layout_.load().partitions[p].leader.value < 0) return Obstacle::no_leader;
    return std::nullopt;
  }

  // Returns the present factor, and reports why, if the wanted one is not possible.
  size_t possible_factor(uint32_t p) {
    const size_t now = layout_.target(p).size(), wanted = wanted_factor(p);
    if (wanted == now) return now;
    if (wanted < now && static_cast<int32_t>(wanted) < topic_of(p).min_insync_replicas) {
      obstacles_.report(p, MoveReason::replication_factor, Obstacle::min_insync_replicas);
      return now;
    }
    if (wanted > layout_.candidates().size()) {
      obstacles_.report(p, MoveReason::replication_factor, Obstacle::too_few_brokers);
      return now;
    }
    return wanted;
  }

  void plan(uint32_t p, MoveReason reason) {
    if (const std::optional<Obstacle> obstacle = obstacle_to_any_move(p))
      return obstacles_.report(p, reason, *obstacle);
    plan_with_factor(p, reason, possible_factor(p));
  }

  void plan_with_factor(uint32_t p, MoveReason reason, size_t factor) {
    const std::span<const Slot> before = layout_.target(p);
    if (factor == before.size() && reason == MoveReason::replication_factor) return;
    destinations_.spread_topic_of(p);
    slots_.assign(before.begin(), before.end());
    while (slots_.size() > factor) drop_one(p);
    for (const Slot& slot : slots_)
      if (slot.is_offline && !reason_to_leave(p, slot))
        return obstacles_.report(p, reason, Obstacle::replica_offline, slot);
    if (!replace_leaving(p, reason)) return;
    raise_factor(p, factor);
    if (std::ranges::equal(slots_, before, {}, &Slot::broker, &Slot::broker)) return;
    if (!has_broker(slots_, before.front().broker) || !layout_.can_serve(p, slots_.front().broker))
      choose_preferred_leader(p);
    if (std::optional<Hazard> hazard = find_hazard(layout_, p, slots_, reason)) {
      if (factor == before.size()) return obstacles_.report(p, reason, *std::move(hazard));
      // The new factor must not hold up a more urgent move.
      obstacles_.report(p, MoveReason::replication_factor, *std::move(hazard));
      return plan_with_factor(p, reason, before.size());
    }

    for (const Slot& slot : before)
      if (const auto served = reason_to_leave(p, slot); served && !has_broker(slots_, slot.broker))
        layout_.add_reason(p, *served);
    if (slots_.size() != before.size()) layout_.add_reason(p, MoveReason::replication_factor);
    layout_.assign(p, slots_);
  }

  void drop_one(uint32_t p) {
    const BrokerId leader = layout_.load().partitions[p].leader;
    // The highest goes. An offline replica that nothing would replace blocks the move if it stays.
    const auto rank = [&](const Slot& slot) {
      const bool must_leave = reason_to_leave(p, slot).has_value();
      // A leaving replica goes before one that shares a rack only if its own rack has no candidate.
      // Otherwise it can be replaced within that rack, which the partition then keeps.
      const bool leaves_with_rack = must_leave && layout_.brokers()[slot.broker].rack == kNoRack;
      return std::tuple(slot.is_offline && !must_leave, slot.is_offline, !slot.is_in_sync,
                        !layout_.can_serve(p, slot.broker), leaves_with_rack,
                        layout_.rack_mates(slots_, slot.broker, slot.broker), must_leave,
                        layout_.load().brokers[slot.broker].id != leader,
                        destinations_.burden(p, slot.broker));
    };
    slots_.erase(std::max_element(slots_.begin(), slots_.end(),
                                  [&](const Slot& a, const Slot& b) { return rank(a) < rank(b); }));
  }

  // An online replica for which there is no destination stays. Returns false if an offline one has
  // none, because then no reassignment of the partition can complete.
  bool replace_leaving(uint32_t p, MoveReason reason) {
    kept_.clear();
    for (const Slot& slot : slots_)
      if (!reason_to_leave(p, slot)) kept_.push_back(slot);
    for (const bool offline : {true, false})
      for (Slot& slot : slots_) {
        const std::optional<MoveReason> why = reason_to_leave(p, slot);
        if (!why || slot.is_offline != offline) continue;
        const Destination found = destinations_.choose(p, kept_, {});
        if (found.slot)
          slot = *found.slot;
        else
          report_no_destination(p, offline ? reason : *why, found, slot);
        if (slot.is_offline) return false;
        kept_.push_back(slot);
      }
    return true;
  }

  // Adds all missing replicas or none.
  void raise_factor(uint32_t p, size_t factor) {
    const size_t count = slots_.size();
    while (slots_.size() < factor) {
      const Destination found = destinations_.choose(p, slots_, {});
      if (!found.slot) {
        slots_.resize(count);
        return report_no_destination(p, MoveReason::replication_factor, found, {});
      }
      slots_.push_back(*found.slot);
    }
  }

  void report_no_destination(uint32_t p, MoveReason reason, const Destination& found,
                             const Slot& leaving) {
    if (found.lacks_store)
      return obstacles_.report(p, reason, store_hazard(layout_, *found.lacks_store));
    obstacles_.report(p, reason, found.lacks_space ? Obstacle::no_space : Obstacle::too_few_brokers,
                      leaving);
  }

  void choose_preferred_leader(uint32_t p) {
    const auto best = std::ranges::min_element(slots_, {}, [&](const Slot& slot) {
      const BrokerState& broker = layout_.brokers()[slot.broker];
      const bool leads =
          layout_.load().brokers[slot.broker].id == layout_.load().partitions[p].leader;
      const bool lacks_store = !layout_.can_serve(p, slot.broker);
      return std::tuple(lacks_store, lacks_store && !leads, !broker.is_candidate, !slot.is_in_sync,
                        broker.preferred_leaders);
    });
    std::rotate(slots_.begin(), best, best + 1);
  }

  Layout& layout_;
  Obstacles& obstacles_;
  Destinations destinations_;
  std::vector<Slot> slots_;  // the replica list that is being built
  std::vector<Slot> kept_;   // its replicas that are settled
};

}  // namespace
}  // namespace required_moves

void plan_required_moves(Layout& layout, Obstacles& obstacles) {
  required_moves::RequiredMoves(layout, obstacles).run();
}

}  // namespace quokka::planning
