#include "coord/balance/planner/layout.h"

#include <algorithm>
#include <map>
#include <string_view>

#include "protocol/base/check.h"

namespace quokka::planning {

int32_t broker_index(const ClusterLoad& load, BrokerId id) {
  if (load.brokers.empty()) return -1;
  // Most clusters number their brokers consecutively.
  const auto guess = static_cast<size_t>(int64_t{id.value} - load.brokers.front().id.value);
  if (guess < load.brokers.size() && load.brokers[guess].id == id)
    return static_cast<int32_t>(guess);
  const auto found = std::partition_point(load.brokers.begin(), load.brokers.end(),
                                          [&](const BrokerLoad& each) { return each.id < id; });
  if (found == load.brokers.end() || found->id != id) return -1;
  return static_cast<int32_t>(found - load.brokers.begin());
}

Layout::Layout(const ClusterLoad& load, const PlanGoals& goals)
    : load_(load), goals_(goals), disks_(load, goals) {
  read_brokers();
  partitions_.reserve(load.partitions.size());
  size_t slot_count = 0;
  for (const PartitionLoad& partition : load.partitions) {
    const auto wanted =
        static_cast<size_t>(std::max(load.topics[partition.topic].wanted_replication_factor, 0));
    partitions_.push_back({.first_slot = static_cast<uint32_t>(slot_count)});
    slot_count += partition.replicas.size() +
                  std::max(partition.replicas.size(), std::min(wanted, candidates_.size()));
  }
  slots_.resize(slot_count);
  for (uint32_t p = 0; p < partition_count(); ++p) read_partition(p);
}

void Layout::read_brokers() {
  bool all_have_racks = true;
  for (const BrokerLoad& broker : load_.brokers) {
    const auto index = static_cast<int32_t>(brokers_.size());
    const bool has_disk = broker.dirs.empty() || !disks_.of_broker(index).empty();
    const bool is_candidate = broker.is_live && !broker.is_decommissioned && has_disk;
    brokers_.push_back({.is_candidate = is_candidate});
    if (!is_candidate) continue;
    candidates_.push_back(index);
    all_have_racks = all_have_racks && broker.rack.has_value();
  }
  if (!all_have_racks) return;
  std::map<std::string_view, int32_t> racks;
  for (const int32_t broker : candidates_)
    racks.emplace(*load_.brokers[broker].rack, static_cast<int32_t>(racks.size()));
  if (racks.size() < 2) return;
  rack_sizes_.resize(racks.size());
  for (size_t broker = 0; broker < brokers_.size(); ++broker) {
    const std::optional<std::string>& name = load_.brokers[broker].rack;
    const auto rack = name ? racks.find(*name) : racks.end();
    if (rack == racks.end()) continue;
    brokers_[broker].rack = rack->second;
    if (brokers_[broker].is_candidate) ++rack_sizes_[rack->second];
  }
}

void Layout::read_partition(uint32_t p) {
  const PartitionLoad& partition = load_.partitions[p];
  PartitionState& state = partitions_[p];
  state.bytes = std::max<int64_t>(partition.bytes, 0);
  state.bytes_in = std::max<int64_t>(partition.bytes_in, 0);
  state.bytes_out = std::max<int64_t>(partition.bytes_out, 0);
  state.topic = partition.topic;
  state.origin_count = static_cast<uint16_t>(partition.replicas.size());
  state.hold = partition.hold;
  state.has_recently_left = !partition.recently_left.empty();
  bool is_healthy = partition.leader.value >= 0 && !partition.replicas.empty();
  Slot* next_origin = slots_.data() + state.first_slot;
  for (const ReplicaLoad& replica : partition.replicas) {
    const Slot slot = read_replica(replica, state.bytes);
    *next_origin++ = slot;
    if (!replica.is_removing) target_slots(p)[state.target_count++] = slot;
    if ((replica.is_adding || replica.is_removing) && state.hold == PartitionHold::none)
      state.hold = PartitionHold::manual_move;
    is_healthy = is_healthy && replica.is_in_sync && !replica.is_offline &&
                 load_.brokers[slot.broker].is_live;
  }
  // Every move ends with the election of the preferred leader.
  is_healthy = is_healthy && (can_serve(p, origin(p).front().broker) ||
                              partition.replicas.front().broker == partition.leader);
  state.is_movable =
      is_healthy && state.hold == PartitionHold::none && !load_.topics[partition.topic].is_excluded;
  for (size_t position = 0; position < state.target_count; ++position) account(p, position, 1);
}

// Every replica counts as leaving its directory until account() finds it in the target.
Slot Layout::read_replica(const ReplicaLoad& replica, int64_t bytes) {
  Slot slot{.broker = broker_index(load_, replica.broker),
            .is_offline = replica.is_offline,
            .is_in_sync = replica.is_in_sync && !replica.is_offline};
  QUOKKA_CHECK(slot.broker >= 0, "ClusterLoad::brokers lacks the broker of a replica");
  if (replica.is_offline) return slot;
  slot.dir = disks_.find(slot.broker, replica.dir);
  if (replica.is_adding && slot.dir == kNoDir) slot.dir = disks_.choose(slot.broker, bytes);
  disks_.count_transfer(slot.dir,
                        replica.is_adding ? std::max<int64_t>(bytes - replica.bytes, 0) : 0, bytes);
  if (replica.future_dir >= 0) {
    slot.dir = disks_.find(slot.broker, replica.future_dir);
    slot.is_pinned = true;
    disks_.count_transfer(slot.dir, bytes, bytes);
  }
  return slot;
}

Amounts Layout::amounts(uint32_t p) const {
  const PartitionState& state = partitions_[p];
  const int64_t reads = state.bytes_out == 0 ? 0 : state.bytes_out / state.target_count;
  return {1, state.bytes, state.target_count == 1 ? 1 : 0, state.bytes_in + reads};
}

bool Layout::is_changed(uint32_t p) const {
  const std::span<const Slot> before = origin(p), after = target(p);
  const bool is_reassigning = partitions_[p].hold != PartitionHold::none;
  size_t kept = 0;
  for (size_t position = 0; position < before.size(); ++position) {
    if (is_reassigning && load_.partitions[p].replicas[position].is_removing) continue;
    if (kept == after.size() || after[kept++].broker != before[position].broker) return true;
  }
  return kept != after.size();
}

bool Layout::has_recently_left(uint32_t p, int32_t broker) const {
  if (!partitions_[p].has_recently_left) return false;
  const std::vector<BrokerId>& left = load_.partitions[p].recently_left;
  return std::find(left.begin(), left.end(), load_.brokers[broker].id) != left.end();
}

int32_t Layout::rack_mates(std::span<const Slot> slots, int32_t broker, int32_t ignored) const {
  const int32_t rack = brokers_[broker].rack;
  if (rack == kNoRack) return 0;
  int32_t mates = 0;
  for (const Slot& slot : slots)
    if (slot.broker != ignored && brokers_[slot.broker].rack == rack) ++mates;
  return mates;
}

Slot Layout::slot_on(uint32_t p, int32_t broker) const {
  for (const Slot& slot : origin(p))
    if (slot.broker == broker) return slot;
  return {.broker = broker, .dir = disks_.choose(broker, partitions_[p].bytes), .is_new = true};
}

void Layout::account(uint32_t p, size_t position, int count) {
  const Slot& slot = target_slots(p)[position];
  const Amounts added = amounts(p);
  BrokerState& broker = brokers_[slot.broker];
  for (const Dimension dimension : kDimensions)
    broker.amounts[dimension] += count * added[dimension];
  if (position == 0) broker.preferred_leaders += count;
  const int64_t bytes = added[kBytes];
  disks_.count_replica(slot.dir, bytes, count);
  if (slot.is_new || slot.changes_dir)
    disks_.count_transfer(slot.dir, count * bytes, 0);
  else
    disks_.count_transfer(slot.dir, 0, -count * bytes);
}

void Layout::assign(uint32_t p, std::span<const Slot> slots) {
  PartitionState& state = partitions_[p];
  for (size_t position = 0; position < state.target_count; ++position) account(p, position, -1);
  state.target_count = static_cast<uint16_t>(slots.size());
  std::copy(slots.begin(), slots.end(), target_slots(p));
  for (size_t position = 0; position < state.target_count; ++position) account(p, position, 1);
}

void Layout::replace(uint32_t p, size_t position, const Slot& slot) {
  account(p, position, -1);
  target_slots(p)[position] = slot;
  account(p, position, 1);
}

void Layout::change_dir(uint32_t p, size_t position, int32_t dir, bool pin) {
  Slot slot = target(p)[position];
  slot.changes_dir = !slot.is_new && dir != slot_on(p, slot.broker).dir;
  slot.dir = dir;
  slot.is_pinned = pin;
  replace(p, position, slot);
}

void Layout::prefer(uint32_t p, size_t position) {
  Slot* slots = target_slots(p);
  --brokers_[slots[0].broker].preferred_leaders;
  std::rotate(slots, slots + position, slots + position + 1);
  ++brokers_[slots[0].broker].preferred_leaders;
}

void Layout::add_reason(uint32_t p, MoveReason reason) {
  partitions_[p].reason = std::min(partitions_[p].reason, reason);
}

}  // namespace quokka::planning
