// The planner's working copy of the cluster.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "coord/balance/planner.h"
#include "coord/balance/planner/disks.h"

namespace quokka::planning {

constexpr int32_t kNoRack = -1;

// The quantities that depend only on where the replicas are, not on which of them leads.
enum Dimension : uint8_t {
  kReplicas,
  kBytes,
  // Partitions with one replica. Their leaderships cannot be evened out by reordering.
  kSoleReplicas,
  // The writes, and an equal part of the reads for each replica.
  kTraffic,
};
constexpr std::array kDimensions{kReplicas, kBytes, kSoleReplicas, kTraffic};
using Amounts = std::array<int64_t, kDimensions.size()>;

// One replica of a partition.
struct Slot {
  int32_t broker = 0;  // the index in ClusterLoad::brokers
  int32_t dir = kNoDir;
  bool is_new = false;       // the plan copies it to this broker
  bool changes_dir = false;  // the plan moves it to `dir` within its broker
  bool is_pinned = false;    // it is changing its directory, and optional goals leave it alone
  bool is_offline = false;
  bool is_in_sync = true;
};

struct BrokerState {
  int32_t rack = kNoRack;     // kNoRack for all brokers if racks are ignored
  bool is_candidate = false;  // it may receive replicas
  Amounts amounts{};
  int64_t preferred_leaders = 0;
};

struct PartitionState {
  int64_t bytes = 0;
  int64_t bytes_in = 0;
  int64_t bytes_out = 0;
  uint32_t topic = 0;
  uint32_t first_slot = 0;
  uint16_t origin_count = 0;
  uint16_t target_count = 0;
  PartitionHold hold = PartitionHold::none;
  // The most urgent reason for which the plan has changed the replicas before evening out.
  MoveReason reason = MoveReason::balance;
  bool is_movable = false;  // optional goals may move it
  bool has_recently_left = false;
};

// Holds the assignment as it will be after the moves in progress and those planned so far, with the
// totals of each broker and directory. The steps of the planner change it, and the plan is its
// difference from the input. A replica that several steps move is therefore copied only once.
// Partitions and brokers are indexes into the ClusterLoad, which must outlive the layout.
class Layout {
 public:
  Layout(const ClusterLoad& load, const PlanGoals& goals);

  const ClusterLoad& load() const { return load_; }
  const PlanGoals& goals() const { return goals_; }
  const Disks& disks() const { return disks_; }
  const std::vector<BrokerState>& brokers() const { return brokers_; }
  const std::vector<int32_t>& candidates() const { return candidates_; }
  // The number of candidates in each rack. It is empty if racks are ignored.
  const std::vector<int32_t>& rack_sizes() const { return rack_sizes_; }
  uint32_t partition_count() const { return static_cast<uint32_t>(partitions_.size()); }
  const PartitionState& partition(uint32_t p) const { return partitions_[p]; }

  // The replicas of the input in their order, including those that a reassignment is removing.
  std::span<const Slot> origin(uint32_t p) const {
    return {slots_.data() + partitions_[p].first_slot, partitions_[p].origin_count};
  }
  // The replicas after the plan. The first is the preferred leader.
  std::span<const Slot> target(uint32_t p) const {
    const PartitionState& state = partitions_[p];
    return {slots_.data() + state.first_slot + state.origin_count, state.target_count};
  }
  // The load that each replica of the partition puts on its broker.
  Amounts amounts(uint32_t p) const;
  // Whether the plan changes the partition's replica list.
  bool is_changed(uint32_t p) const;
  bool has_recently_left(uint32_t p, int32_t broker) const;
  // Whether the broker could read all records of the partition, including the remote ones.
  bool can_serve(uint32_t p, int32_t broker) const {
    return load_.brokers[broker].can_use_store || !load_.topics[partitions_[p].topic].is_tiered;
  }
  // The number of `slots` in the broker's rack, not counting one on the broker `ignored`.
  int32_t rack_mates(std::span<const Slot> slots, int32_t broker, int32_t ignored = -1) const;
  // The replica that the broker would hold: the one that it has now, or else a new one.
  Slot slot_on(uint32_t p, int32_t broker) const;

  // `slots` must not refer to the layout, or exceed both the wanted and the present factor.
  void assign(uint32_t p, std::span<const Slot> slots);
  void replace(uint32_t p, size_t position, const Slot& slot);
  // Puts the replica into another directory of its broker.
  void change_dir(uint32_t p, size_t position, int32_t dir, bool pin);
  // Moves the replica to the front and keeps the order of the others.
  void prefer(uint32_t p, size_t position);
  void add_reason(uint32_t p, MoveReason reason);

 private:
  Slot* target_slots(uint32_t p) {
    return slots_.data() + partitions_[p].first_slot + partitions_[p].origin_count;
  }
  void read_brokers();
  void read_partition(uint32_t p);
  Slot read_replica(const ReplicaLoad& replica, int64_t bytes);
  void account(uint32_t p, size_t position, int count);

  const ClusterLoad& load_;
  const PlanGoals& goals_;
  Disks disks_;
  std::vector<BrokerState> brokers_;
  std::vector<int32_t> candidates_;
  std::vector<int32_t> rack_sizes_;
  std::vector<PartitionState> partitions_;
  std::vector<Slot> slots_;  // for each partition its origin, followed by its target
};

// The index in ClusterLoad::brokers, or -1.
int32_t broker_index(const ClusterLoad& load, BrokerId id);

// The position of the broker's replica, or slots.size().
inline size_t position_of(std::span<const Slot> slots, int32_t broker) {
  size_t position = 0;
  for (const Slot& slot : slots) {
    if (slot.broker == broker) break;
    ++position;
  }
  return position;
}

inline bool has_broker(std::span<const Slot> slots, int32_t broker) {
  return position_of(slots, broker) < slots.size();
}

}  // namespace quokka::planning
