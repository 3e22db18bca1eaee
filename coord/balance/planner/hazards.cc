#include "coord/balance/planner/hazards.h"

#include <fmt/core.h>

#include <algorithm>

#include "coord/balance/planner/steps.h"

namespace quokka::planning {
namespace hazards {
namespace {

using Slots = std::span<const Slot>;

// The replicas that the partition would have without the plan.
std::vector<Slot> unplanned(const Layout& layout, uint32_t p) {
  std::vector<Slot> slots;
  for (size_t i = 0; i < layout.origin(p).size(); ++i)
    if (!layout.load().partitions[p].replicas[i].is_removing) slots.push_back(layout.origin(p)[i]);
  return slots;
}

// Unlike Layout::rack_mates(), this also knows the racks that have no candidate at the moment. An
// unknown rack counts as different from all others.
int64_t in_rack_of(const Layout& layout, Slots slots, int32_t broker) {
  const std::vector<BrokerLoad>& brokers = layout.load().brokers;
  if (!brokers[broker].rack) return 0;
  return std::ranges::count_if(
      slots, [&](const Slot& slot) { return brokers[slot.broker].rack == brokers[broker].rack; });
}

struct Spread {
  size_t racks = 0;
  int64_t pairs = 0;    // of replicas that share a rack
  int64_t fullest = 0;  // the most replicas in one rack
};

Spread spread_of(const Layout& layout, Slots slots) {
  Spread spread;
  for (size_t i = 0; i < slots.size(); ++i) {
    const int64_t mates = in_rack_of(layout, slots.first(i), slots[i].broker);
    if (mates == 0) ++spread.racks;
    spread.pairs += mates;
    spread.fullest = std::max(spread.fullest, mates + 1);
  }
  return spread;
}

bool crowds_racks(const Layout& layout, uint32_t p, Slots after) {
  const Spread next = spread_of(layout, after);
  if (next.pairs == 0) return false;
  const Spread now = spread_of(layout, unplanned(layout, p));
  return next.pairs > now.pairs || next.racks < now.racks;
}

// Returns the condition that keeps the partition off a broker for now, or nullptr. A broker that is
// decommissioned, or that the mode `auto` has given up, is not expected back.
const char* why_unavailable(const Layout& layout, uint32_t p, int32_t index) {
  const BrokerLoad& broker = layout.load().brokers[index];
  if (broker.is_decommissioned || (broker.has_lost_replicas && !broker.rack)) return nullptr;
  if (!broker.is_live) return "is offline or does not respond";
  if (!layout.brokers()[index].is_candidate) return "has no online log directory";
  if (!layout.can_serve(p, index)) return "is not known to have access to the object store";
  if (has_broker(layout.origin(p), index))
    return layout.slot_on(p, index).is_in_sync ? nullptr : "is not in the ISR";
  return layout.disks().room_on(index, layout.partition(p).bytes) == Room::none
             ? "has too little disk space"
             : nullptr;
}

Hazard rack_hazard(BrokerId broker, const char* cause) {
  return {Obstacle::too_few_racks,
          fmt::format("The move would put several of its replicas into one rack while broker {0} "
                      "{1}. It waits until that is fixed. To accept fewer racks, decommission "
                      "broker {0}, or move the partition with kafka-reassign-partitions.sh.",
                      broker.value, cause)};
}

std::optional<Hazard> find_rack_hazard(const Layout& layout, uint32_t p, Slots after) {
  if (!crowds_racks(layout, p, after)) return std::nullopt;
  const int64_t fullest = spread_of(layout, after).fullest;
  for (int32_t index = 0; index < std::ssize(layout.brokers()); ++index) {
    const BrokerLoad& broker = layout.load().brokers[index];
    // A single candidate without a rack makes the planner ignore all racks.
    if (layout.brokers()[index].is_candidate && !broker.rack)
      return rack_hazard(broker.id, "has no broker.rack");
    if (has_broker(after, index) || in_rack_of(layout, after, index) + 1 >= fullest) continue;
    if (const char* cause = why_unavailable(layout, p, index)) return rack_hazard(broker.id, cause);
  }
  return std::nullopt;
}

}  // namespace
}  // namespace hazards

// It reuses an Obstacle, because tools of earlier releases reject a report with an unknown one.
Hazard store_hazard(const Layout& layout, int32_t broker) {
  return {Obstacle::too_few_brokers,
          fmt::format("It is tiered, and broker {} is not known to have access to the object "
                      "store, so its remote records could become unreadable. Fix that access, or "
                      "upgrade the broker if it runs an earlier release.",
                      layout.load().brokers[broker].id.value)};
}

std::optional<Hazard> find_hazard(const Layout& layout, uint32_t p, std::span<const Slot> after,
                                  MoveReason reason) {
  const auto can_serve = [&](const Slot& slot) { return layout.can_serve(p, slot.broker); };
  for (const Slot& slot : after)
    if (slot.is_new && !can_serve(slot)) return store_hazard(layout, slot.broker);
  if (const Slot& first = after.front(); !can_serve(first)) {
    const bool leads = layout.load().brokers[first.broker].id == layout.load().partitions[p].leader;
    const bool loses_access =
        std::ranges::any_of(layout.origin(p), can_serve) && std::ranges::none_of(after, can_serve);
    if (!leads || loses_access) return store_hazard(layout, first.broker);
  }
  // A copy in any rack is safer than a lost one.
  if (reason == MoveReason::repair) return std::nullopt;
  return hazards::find_rack_hazard(layout, p, after);
}

void revert_hazardous_moves(Layout& layout, Obstacles& obstacles) {
  for (uint32_t p = 0; p < layout.partition_count(); ++p) {
    if (!layout.is_changed(p)) continue;
    const MoveReason reason = layout.partition(p).reason;
    if (std::optional<Hazard> hazard = find_hazard(layout, p, layout.target(p), reason)) {
      obstacles.report(p, reason, *std::move(hazard));
      layout.assign(p, hazards::unplanned(layout, p));
    } else if (hazards::crowds_racks(layout, p, layout.target(p))) {
      // The move goes ahead, so the operator must see its cost in the plan.
      obstacles.report(p, MoveReason::rack,
                       {Obstacle::too_few_racks,
                        "After its move, several of its replicas share a rack. Add a broker in "
                        "another rack, and run `quokka balance`."});
    }
  }
}

}  // namespace quokka::planning
