// Moves replicas out of log directories that are fuller than PlanGoals::disk_max_percent.
#include <algorithm>

#include "coord/balance/planner/destinations.h"
#include "coord/balance/planner/steps.h"

namespace quokka::planning {
namespace disk_relief {
namespace {

class DiskRelief {
 public:
  DiskRelief(Layout& layout, Obstacles& obstacles)
      : layout_(layout), disks_(layout.disks()), obstacles_(obstacles), destinations_(layout) {}

  void run() {
    std::vector<bool> is_full(disks_.count());
    for (int32_t dir = 0; dir < disks_.count(); ++dir)
      is_full[dir] = disks_[dir].is_online() && disks_[dir].has_known_space() &&
                     layout_.brokers()[disks_[dir].broker].is_candidate &&
                     excess_bytes(dir, Room::under_limit) > 0;
    std::vector<std::vector<uint32_t>> contents(disks_.count());
    for (uint32_t p = 0; p < layout_.partition_count(); ++p)
      for (const Slot& slot : layout_.target(p))
        if (slot.dir != kNoDir && is_full[slot.dir]) contents[slot.dir].push_back(p);
    for (int32_t dir = 0; dir < disks_.count(); ++dir)
      if (!contents[dir].empty()) relieve(dir, contents[dir]);
  }

 private:
  int64_t bytes_of(uint32_t p) const { return layout_.partition(p).bytes; }

  int64_t excess_bytes(int32_t dir, Room room) const {
    return disks_[dir].used_bytes_after() - disks_.limit_bytes(dir, room);
  }

  void relieve(int32_t dir, std::vector<uint32_t>& partitions) {
    std::stable_sort(partitions.begin(), partitions.end(),
                     [&](uint32_t a, uint32_t b) { return bytes_of(a) > bytes_of(b); });
    // The largest replicas go first, but none that is larger than necessary.
    std::vector<uint32_t> oversized;
    for (size_t i = 0; i < partitions.size(); ++i) {
      const int64_t excess = excess_bytes(dir, Room::ample);
      if (excess <= 0) return;
      if (i + 1 < partitions.size() && bytes_of(partitions[i + 1]) >= excess)
        oversized.push_back(partitions[i]);
      else
        move_out(partitions[i], dir);
    }
    for (; !oversized.empty() && excess_bytes(dir, Room::under_limit) > 0; oversized.pop_back())
      move_out(oversized.back(), dir);
    if (excess_bytes(dir, Room::under_limit) > 0) report(dir, partitions);
  }

  // Reports the largest partition that stays in the directory and has no hold or other report.
  void report(int32_t dir, const std::vector<uint32_t>& partitions) {
    const int32_t broker = disks_[dir].broker;
    for (const uint32_t p : partitions) {
      const std::span<const Slot> slots = layout_.target(p);
      const size_t position = position_of(slots, broker);
      if (position == slots.size() || slots[position].dir != dir) continue;
      if (layout_.partition(p).hold != PartitionHold::none || obstacles_.has_report(p)) continue;
      return obstacles_.report(p, MoveReason::disk_full, Obstacle::no_space, slots[position]);
    }
  }

  void move_out(uint32_t p, int32_t dir) {
    const int32_t broker = disks_[dir].broker;
    const std::span<const Slot> slots = layout_.target(p);
    const size_t position = position_of(slots, broker);
    const Slot source = slots[position];
    if (!layout_.partition(p).is_movable || source.is_pinned || bytes_of(p) == 0) return;
    if (disks_.has_choice(broker) && disks_.room_on(broker, bytes_of(p)) <= Room::under_limit)
      return layout_.change_dir(p, position, disks_.choose(broker, bytes_of(p)), true);
    kept_.assign(slots.begin(), slots.end());
    kept_.erase(kept_.begin() + static_cast<ptrdiff_t>(position));
    const Destination found =
        destinations_.choose(p, kept_,
                             {.source = &source,
                              .rack_mates_max = layout_.rack_mates(kept_, broker),
                              .room_needed = Room::under_limit});
    if (!found.slot) return;
    layout_.replace(p, position, *found.slot);
    layout_.add_reason(p, MoveReason::disk_full);
  }

  Layout& layout_;
  const Disks& disks_;
  Obstacles& obstacles_;
  Destinations destinations_;
  std::vector<Slot> kept_;
};

}  // namespace
}  // namespace disk_relief

void relieve_disks(Layout& layout, Obstacles& obstacles) {
  disk_relief::DiskRelief(layout, obstacles).run();
}

}  // namespace quokka::planning
