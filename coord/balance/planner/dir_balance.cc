// Evens out the bytes in the log directories of each broker, in proportion to their capacity.
#include <algorithm>

#include "coord/balance/planner/bands.h"
#include "coord/balance/planner/steps.h"

namespace quokka::planning {
namespace dir_balance {
namespace {

constexpr int kPassesMax = 8;

class DirBalance {
 public:
  DirBalance(Layout& layout, int32_t broker)
      : layout_(layout), disks_(layout.disks()), broker_(broker), dirs_(disks_.of_broker(broker)) {
    const bool knows_capacities = std::all_of(
        dirs_.begin(), dirs_.end(), [&](int32_t dir) { return disks_[dir].has_known_space(); });
    const auto capacity_of = [&](int32_t dir) {
      return knows_capacities ? static_cast<double>(disks_[dir].reported->total_bytes) : 1.0;
    };
    double bytes = 0, capacity = 0;
    for (size_t i = 0; i < dirs_.size(); ++i) {
      bytes += bytes_in(i);
      capacity += capacity_of(dirs_[i]);
    }
    for (const int32_t dir : dirs_)
      bands_.push_back(amount_band(kBytes, bytes * capacity_of(dir) / capacity));
  }

  bool is_tolerable() const {
    for (size_t i = 0; i < dirs_.size(); ++i)
      if (!bands_[i].tolerates(bytes_in(i))) return false;
    return true;
  }

  // `partitions` have a replica on the broker that may move.
  void run(std::vector<uint32_t>& partitions) {
    // New replicas come first, because another directory costs nothing for them.
    const auto rank = [&](uint32_t p) {
      return std::pair(!has_broker(layout_.origin(p), broker_), layout_.partition(p).bytes);
    };
    std::stable_sort(partitions.begin(), partitions.end(),
                     [&](uint32_t a, uint32_t b) { return rank(a) > rank(b); });
    for (int pass = 0; pass < kPassesMax && !is_tolerable(); ++pass) {
      bool has_moved = false;
      for (const bool may_overshoot : {false, true})
        for (const uint32_t p : partitions) has_moved = try_move(p, may_overshoot) || has_moved;
      if (!has_moved) return;
    }
  }

 private:
  double bytes_in(size_t i) const { return static_cast<double>(disks_[dirs_[i]].replica_bytes); }
  double surplus_of(size_t i) const { return bytes_in(i) - bands_[i].target; }

  bool try_move(uint32_t p, bool may_overshoot) {
    const size_t position = position_of(layout_.target(p), broker_);
    const int32_t dir = layout_.target(p)[position].dir;
    const auto from =
        static_cast<size_t>(std::find(dirs_.begin(), dirs_.end(), dir) - dirs_.begin());
    if (from == dirs_.size()) return false;
    const int64_t bytes = layout_.partition(p).bytes;
    size_t to = from;
    for (size_t i = 0; i < dirs_.size(); ++i)
      if (surplus_of(i) < surplus_of(to) && disks_.allows_optional_move(dir, dirs_[i], bytes))
        to = i;
    if (bands_[from].excess(bytes_in(from)) <= 0 && bands_[to].excess(bytes_in(to)) >= 0)
      return false;
    const auto size = static_cast<double>(bytes);
    const double gap = surplus_of(from) - surplus_of(to);
    if (gap <= bands_[to].high - bands_[to].target || size > 0.75 * gap) return false;
    const bool overshoots =
        bytes_in(from) - size < bands_[from].low || bytes_in(to) + size > bands_[to].high;
    if (overshoots && (!may_overshoot || is_tolerable())) return false;
    layout_.change_dir(p, position, dirs_[to], false);
    return true;
  }

  Layout& layout_;
  const Disks& disks_;
  const int32_t broker_;
  const std::vector<int32_t>& dirs_;
  std::vector<Band> bands_;  // in the order of dirs_
};

}  // namespace
}  // namespace dir_balance

void even_out_dirs(Layout& layout) {
  std::vector<bool> is_uneven(layout.brokers().size());
  for (const int32_t broker : layout.candidates())
    is_uneven[broker] = layout.disks().has_choice(broker) &&
                        !dir_balance::DirBalance(layout, broker).is_tolerable();
  std::vector<std::vector<uint32_t>> movable(layout.brokers().size());
  for (uint32_t p = 0; p < layout.partition_count(); ++p) {
    const PartitionState& state = layout.partition(p);
    if (!state.is_movable || state.bytes == 0) continue;
    for (const Slot& slot : layout.target(p)) {
      // An urgent move keeps the directory that was chosen for its room.
      const bool is_urgent = slot.is_new && state.reason != MoveReason::balance;
      if (is_uneven[slot.broker] && !slot.is_pinned && !is_urgent)
        movable[slot.broker].push_back(p);
    }
  }
  for (const int32_t broker : layout.candidates())
    if (!movable[broker].empty()) dir_balance::DirBalance(layout, broker).run(movable[broker]);
}

}  // namespace quokka::planning
