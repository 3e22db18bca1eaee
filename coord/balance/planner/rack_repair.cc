// Moves replicas out of racks that hold more of a partition than they have to.

#include "coord/balance/planner/destinations.h"
#include "coord/balance/planner/steps.h"

namespace quokka::planning {
namespace rack_repair {
namespace {

// Returns the position of the replica that should leave its rack first, if any shares a rack.
std::optional<size_t> most_crowded(const Layout& layout, const Destinations& destinations,
                                   uint32_t p) {
  const std::span<const Slot> slots = layout.target(p);
  std::optional<size_t> best;
  std::tuple<int32_t, bool, double> best_rank;
  for (size_t position = 0; position < slots.size(); ++position) {
    const Slot& slot = slots[position];
    const int32_t mates = layout.rack_mates(slots, slot.broker, slot.broker);
    if (mates == 0 || slot.is_pinned || !layout.brokers()[slot.broker].is_candidate) continue;
    const std::tuple rank(mates, slot.is_new, destinations.burden(p, slot.broker));
    if (best && rank <= best_rank) continue;
    best = position;
    best_rank = rank;
  }
  return best;
}

// Whether a rack with fewer than `mates` of the replicas has a broker without one.
bool has_better_rack(const Layout& layout, std::span<const Slot> slots, int32_t mates) {
  for (int32_t rack = 0; rack < std::ssize(layout.rack_sizes()); ++rack) {
    int32_t held = 0, held_by_candidates = 0;
    for (const Slot& slot : slots) {
      const BrokerState& broker = layout.brokers()[slot.broker];
      if (broker.rack != rack) continue;
      ++held;
      if (broker.is_candidate) ++held_by_candidates;
    }
    if (held < mates && held_by_candidates < layout.rack_sizes()[rack]) return true;
  }
  return false;
}

void repair(Layout& layout, Obstacles& obstacles, Destinations& destinations, uint32_t p) {
  while (const std::optional<size_t> position = most_crowded(layout, destinations, p)) {
    const std::span<const Slot> slots = layout.target(p);
    const Slot source = slots[*position];
    const int32_t mates = layout.rack_mates(slots, source.broker, source.broker);
    if (!has_better_rack(layout, slots, mates)) return;
    destinations.spread_topic_of(p);
    const Destination found = destinations.choose(
        p, slots, {.source = &source, .rack_mates_max = mates - 1, .spares_full_disks = true});
    if (!found.slot) {
      if (found.lacks_space) obstacles.report(p, MoveReason::rack, Obstacle::no_space, source);
      return;
    }
    layout.replace(p, *position, *found.slot);
    layout.add_reason(p, MoveReason::rack);
  }
}

}  // namespace
}  // namespace rack_repair

void repair_racks(Layout& layout, Obstacles& obstacles) {
  if (layout.rack_sizes().empty()) return;
  Destinations destinations(layout);
  for (uint32_t p = 0; p < layout.partition_count(); ++p) {
    const PartitionState& state = layout.partition(p);
    if (state.hold != PartitionHold::none || layout.load().topics[state.topic].is_excluded)
      continue;
    if (state.is_movable) rack_repair::repair(layout, obstacles, destinations, p);
    if (state.target_count > layout.rack_sizes().size())
      obstacles.report(p, MoveReason::rack, Obstacle::too_few_racks);
  }
}

}  // namespace quokka::planning
