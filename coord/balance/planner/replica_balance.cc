// Evens out the brokers: it pairs the one that is furthest from its band with a partner, lets the
// two exchange replicas, and repeats that until no exchange helps.
#include <algorithm>
#include <cmath>
#include <optional>

#include "coord/balance/planner/exchange.h"
#include "coord/balance/planner/steps.h"

namespace quokka::planning {
namespace replica_balance {
namespace {

// A broker tries this many partners in its own rack, and as many in other racks.
constexpr size_t kPartnersMax = 8;
// In units of Exchange::work. A plan that reaches it is valid, and the next plan continues it.
constexpr int64_t kWorkMax = 5'000'000;
constexpr int kRoundsMax = 8;

// Whether every partition has one replica in each rack, so that no replica can change its rack.
bool are_racks_closed(const Layout& layout) {
  for (uint32_t p = 0; p < layout.partition_count(); ++p) {
    const std::span<const Slot> slots = layout.target(p);
    if (slots.size() != layout.rack_sizes().size()) return false;
    for (const Slot& slot : slots)
      if (layout.brokers()[slot.broker].rack == kNoRack ||
          layout.rack_mates(slots, slot.broker) > 1)
        return false;
  }
  return true;
}

class ReplicaBalance {
 public:
  ReplicaBalance(Layout& layout, Holdings& holdings, int64_t work_max)
      : layout_(layout),
        bands_(bands_of(layout)),
        exchange_(layout, bands_, holdings),
        work_max_(work_max),
        are_racks_closed_(are_racks_closed(layout)),
        needs_(layout.brokers().size()) {}

  // Returns whether it has moved a replica.
  bool run() {
    bool has_moved = false;
    while (exchange_.work() < work_max_) {
      std::optional<Focus> focus = furthest({kReplicas, kBytes, kSoleReplicas});
      if (!focus) focus = furthest({kTraffic});
      if (!focus) break;
      Need& need = needs_[focus->broker][focus->dimension];
      if (improve(*focus))
        has_moved = need.has_improved = true;
      else
        need.is_stuck = true;
    }
    return has_moved;
  }

  int64_t work() const { return exchange_.work(); }

 private:
  struct Focus {
    int32_t broker;
    Dimension dimension;
  };
  struct Need {
    bool is_active = false;  // the load has been outside the outer range
    bool has_improved = false;
    bool is_stuck = false;
  };

  double load_of(int32_t broker, Dimension dimension) const {
    return static_cast<double>(layout_.brokers()[broker].amounts[dimension]);
  }

  std::optional<Focus> furthest(std::initializer_list<Dimension> dimensions) {
    std::optional<Focus> found;
    double found_distance = 0;
    for (const int32_t broker : layout_.candidates())
      for (const Dimension dimension : dimensions) {
        const Band& band = bands_.of_broker[broker][dimension];
        const double load = load_of(broker, dimension);
        Need& need = needs_[broker][dimension];
        need.is_active = need.is_active || !band.tolerates(load);
        const double distance = std::abs(band.excess(load)) / bands_.units[dimension];
        if (!need.is_active || need.is_stuck || distance <= found_distance) continue;
        found = {broker, dimension};
        found_distance = distance;
      }
    return found;
  }

  bool improve(Focus focus) {
    const auto [broker, dimension] = focus;
    const Band& band = bands_.of_broker[broker][dimension];
    const double surplus = load_of(broker, dimension) - band.target;
    // Two brokers that are both outside their bands, for example because a third holds one huge
    // partition, only start to exchange replicas if they differ by the tolerance.
    const bool has_improved = needs_[broker][dimension].has_improved;
    const double gap_min = surplus > 0 ? (has_improved ? band.high : band.outer_high) - band.target
                                       : band.target - (has_improved ? band.low : band.outer_low);
    std::vector<std::pair<double, int32_t>> partners;
    for (const int32_t other : layout_.candidates()) {
      const double other_surplus =
          load_of(other, dimension) - bands_.of_broker[other][dimension].target;
      const double gap = surplus > 0 ? surplus - other_surplus : other_surplus - surplus;
      if (other != broker && gap > gap_min) partners.emplace_back(-gap, other);
    }
    std::sort(partners.begin(), partners.end());
    std::array<size_t, 2> tried{};
    for (const auto& [negated_gap, partner] : partners) {
      const bool is_same_rack = layout_.brokers()[partner].rack == layout_.brokers()[broker].rack;
      if (!is_same_rack && are_racks_closed_) continue;
      if (++tried[is_same_rack] > kPartnersMax) continue;
      if (exchange_.run(broker, dimension, partner)) return true;
    }
    return false;
  }

  Layout& layout_;
  const Bands bands_;
  Exchange exchange_;
  const int64_t work_max_;
  const bool are_racks_closed_;
  std::vector<std::array<Need, kDimensions.size()>> needs_;  // by broker
};

}  // namespace
}  // namespace replica_balance

void even_out_replicas(Layout& layout) {
  if (layout.candidates().size() < 2) return;
  Holdings holdings(layout);
  if (!holdings.has_movable_replicas()) return;
  // Each round starts as the next plan would. The last one finds nothing, and so will that plan.
  int64_t work_left = replica_balance::kWorkMax;
  for (int round = 0; round < replica_balance::kRoundsMax; ++round) {
    replica_balance::ReplicaBalance balance(layout, holdings, work_left);
    if (!balance.run()) return;
    work_left -= balance.work();
  }
}

}  // namespace quokka::planning
