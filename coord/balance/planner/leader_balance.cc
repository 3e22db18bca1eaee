// Evens out the preferred leaders and their traffic by reordering replicas.
#include <algorithm>
#include <cmath>
#include <map>
#include <optional>

#include "coord/balance/planner/bands.h"
#include "coord/balance/planner/holdings.h"
#include "coord/balance/planner/steps.h"

namespace quokka::planning {
namespace leader_balance {
namespace {

// The number of links and list entries that a plan may look at.
constexpr int64_t kWorkMax = 20'000'000;
constexpr int kPassesMax = 8;
// A change of leaders must shift this part of a broker's traffic.
constexpr double kTrafficShiftMin = 0.002;

// The brokers form a graph. A link from one broker to another lists the partitions that the first
// leads and the second could lead. A broker that shares no partition with a suitable partner passes
// leaderships along a path, which leaves the counts of the brokers in between as they are.
class LeaderBalance {
 public:
  explicit LeaderBalance(Layout& layout)
      : layout_(layout), traffic_(layout.brokers().size()), links_(layout.brokers().size()) {
    for (uint32_t p = 0; p < layout.partition_count(); ++p) {
      const std::span<const Slot> slots = layout.target(p);
      for (const Slot& slot : slots) traffic_[slot.broker] += layout.partition(p).bytes_in;
      if (!slots.empty()) traffic_[slots.front().broker] += layout.partition(p).bytes_out;
    }
    double leaders = 0, traffic = 0;
    for (const int32_t broker : layout.candidates()) {
      leaders += count_of(broker);
      traffic += traffic_of(broker);
    }
    const auto candidates = static_cast<double>(layout.candidates().size());
    counts_ = count_band(leaders / candidates);
    rates_ = amount_band(kTraffic, traffic / candidates);
  }

  void run() {
    for (int pass = 0; pass < kPassesMax; ++pass) {
      const bool has_changed_counts = even_out_counts();
      if (!even_out_traffic() && !has_changed_counts) return;
    }
  }

 private:
  double count_of(int32_t broker) const {
    return static_cast<double>(layout_.brokers()[broker].preferred_leaders);
  }
  double traffic_of(int32_t broker) const { return static_cast<double>(traffic_[broker]); }
  int32_t leader_of(uint32_t p) const { return layout_.target(p).front().broker; }
  int64_t reads_of(uint32_t p) const { return layout_.partition(p).bytes_out; }

  bool is_ready(const Slot& slot) const {
    return slot.is_in_sync && layout_.brokers()[slot.broker].is_candidate;
  }
  bool may_lead(uint32_t p, const Slot& slot) const {
    return is_ready(slot) && layout_.can_serve(p, slot.broker);
  }

  bool may_reorder(uint32_t p) const {
    const PartitionState& state = layout_.partition(p);
    if (state.target_count < 2 || !is_ready(layout_.target(p).front())) return false;
    if (state.is_movable && layout_.goals().even_out) return true;
    return state.reason != MoveReason::balance && state.hold == PartitionHold::none &&
           !layout_.load().topics[state.topic].is_excluded;
  }

  void link_all() {
    if (is_linked_) return;
    is_linked_ = true;
    // Lists are used from their end. Reordering is free for a partition that moves anyway.
    std::vector<uint32_t> moving;
    for (const uint32_t p : scrambled_partitions(layout_)) {
      if (!may_reorder(p)) continue;
      if (reads_of(p) > 0) read_partitions_.push_back(p);
      if (layout_.is_changed(p))
        moving.push_back(p);
      else
        link(p);
    }
    for (const uint32_t p : moving) link(p);
    std::stable_sort(read_partitions_.begin(), read_partitions_.end(),
                     [&](uint32_t a, uint32_t b) { return reads_of(a) > reads_of(b); });
  }

  void link(uint32_t p) {
    for (const Slot& slot : layout_.target(p).subspan(1))
      if (may_lead(p, slot)) links_[leader_of(p)][slot.broker].push_back(p);
  }

  // Returns a partition that `from` leads and `to` could lead. The lists keep the partitions whose
  // leader has changed until they are met here.
  std::optional<uint32_t> next_of(int32_t from, std::vector<uint32_t>& partitions) const {
    while (!partitions.empty() && leader_of(partitions.back()) != from) partitions.pop_back();
    return partitions.empty() ? std::nullopt : std::optional(partitions.back());
  }
  std::optional<uint32_t> next_of(int32_t from, int32_t to) {
    const auto found = links_[from].find(to);
    return found == links_[from].end() ? std::nullopt : next_of(from, found->second);
  }

  void hand_over(uint32_t p, int32_t to) {
    traffic_[leader_of(p)] -= reads_of(p);
    traffic_[to] += reads_of(p);
    layout_.prefer(p, position_of(layout_.target(p), to));
    link(p);
  }

  bool even_out_counts() {
    std::vector<int32_t> uneven;
    for (const int32_t broker : layout_.candidates())
      if (!counts_.tolerates(count_of(broker))) uneven.push_back(broker);
    if (uneven.empty()) return false;
    link_all();
    std::stable_sort(uneven.begin(), uneven.end(), [&](int32_t a, int32_t b) {
      return std::abs(counts_.excess(count_of(a))) > std::abs(counts_.excess(count_of(b)));
    });
    bool has_changed = false;
    for (const int32_t broker : uneven)
      while (counts_.excess(count_of(broker)) != 0 && work_ < kWorkMax && shift_counts(broker))
        has_changed = true;
    return has_changed;
  }

  // Passes leaderships between the broker and its best partner. Returns false if it has none.
  bool shift_counts(int32_t broker) {
    const bool gives = counts_.excess(count_of(broker)) > 0;
    std::vector<int32_t> path = path_to_partner(broker, gives);
    if (path.empty()) return false;
    const int32_t partner = path.front();
    if (gives) std::reverse(path.begin(), path.end());
    // Each partner takes a part only, so that the nearest one does not get everything.
    const double quota = std::max(std::abs(counts_.target - count_of(partner)) / 2, 1.0);
    for (int shifted = 0; shifted < quota; ++shifted) {
      if (counts_.excess(count_of(broker)) == 0) break;
      if (count_of(path.front()) - count_of(path.back()) < 2) break;
      for (size_t hop = 1; hop < path.size(); ++hop)
        if (!next_of(path[hop - 1], path[hop])) return true;
      // Going backwards, no hop uses up the partition of a hop that is still to come.
      for (size_t hop = path.size() - 1; hop > 0; --hop)
        hand_over(*next_of(path[hop - 1], path[hop]), path[hop]);
    }
    return true;
  }

  // Searches breadth first for a broker on the other side of the target, or else for the one whose
  // count differs most. Returns the path from that partner back to `start`.
  std::vector<int32_t> path_to_partner(int32_t start, bool gives) {
    const double sign = gives ? 1 : -1;
    std::vector<int32_t> previous(links_.size(), -1), queue{start};
    previous[start] = start;
    int32_t best = start;
    const auto gap = [&](int32_t other) { return sign * (count_of(start) - count_of(other)); };
    const auto reach = [&](int32_t from, int32_t other) {
      previous[other] = from;
      queue.push_back(other);
      if (gap(other) > gap(best)) best = other;
    };
    for (size_t next = 0; next < queue.size(); ++next) {
      const int32_t from = queue[next];
      if (gives) {
        for (auto& [other, partitions] : links_[from])
          if (previous[other] < 0 && next_of(from, partitions)) reach(from, other);
      } else {
        for (const int32_t other : layout_.candidates())
          if (previous[other] < 0 && next_of(other, from)) reach(from, other);
      }
      work_ += std::ssize(layout_.candidates());
      if (gap(best) >= 2 && sign * (counts_.target - count_of(best)) > 0) break;
    }
    std::vector<int32_t> path;
    if (gap(best) < 2) return path;
    for (int32_t broker = best; broker != start; broker = previous[broker]) path.push_back(broker);
    path.push_back(start);
    return path;
  }

  bool even_out_traffic() {
    std::vector<bool> is_uneven(links_.size());
    for (const int32_t broker : layout_.candidates())
      is_uneven[broker] = !rates_.tolerates(traffic_of(broker));
    if (std::find(is_uneven.begin(), is_uneven.end(), true) == is_uneven.end()) return false;
    link_all();
    bool has_changed = false;
    for (const uint32_t p : read_partitions_) {
      if (work_ >= kWorkMax) break;
      const int32_t from = leader_of(p);
      const bool is_hot = is_uneven[from] && rates_.excess(traffic_of(from)) > 0;
      int32_t to = from;
      for (const Slot& slot : layout_.target(p)) {
        const bool is_cold = is_uneven[slot.broker] && rates_.excess(traffic_of(slot.broker)) < 0;
        if ((is_hot || is_cold) && may_lead(p, slot) && traffic_[slot.broker] < traffic_[to])
          to = slot.broker;
      }
      if (to != from && shift_traffic(p, from, to)) has_changed = true;
    }
    return has_changed;
  }

  // If the counts do not allow `to` one more leadership, it gives back its least read one.
  bool shift_traffic(uint32_t p, int32_t from, int32_t to) {
    const double gap = traffic_of(from) - traffic_of(to);
    const double shift_min = kTrafficShiftMin * unit_of(kTraffic, rates_.target);
    if (gap <= rates_.outer_high - rates_.target || static_cast<double>(reads_of(p)) < shift_min)
      return false;
    std::optional<uint32_t> returned;
    if (count_of(from) <= counts_.low || count_of(to) >= counts_.high) {
      const std::vector<uint32_t>& partitions = links_[to][from];
      work_ += std::ssize(partitions);
      for (const uint32_t other : partitions)
        if (leader_of(other) == to && (!returned || reads_of(other) < reads_of(*returned)))
          returned = other;
      if (!returned) return false;
    }
    const auto shift = static_cast<double>(reads_of(p) - (returned ? reads_of(*returned) : 0));
    // A shift of nearly the whole gap would only exchange the roles of the two brokers.
    if (shift < shift_min || shift < static_cast<double>(reads_of(p)) / 4 || shift > 0.75 * gap)
      return false;
    hand_over(p, to);
    if (returned) hand_over(*returned, from);
    return true;
  }

  Layout& layout_;
  std::vector<int64_t> traffic_;  // by broker, when the preferred leaders lead
  Band counts_, rates_;
  bool is_linked_ = false;
  std::vector<std::map<int32_t, std::vector<uint32_t>>> links_;  // by leader and follower
  std::vector<uint32_t> read_partitions_;                        // the most read come first
  int64_t work_ = 0;
};

}  // namespace
}  // namespace leader_balance

void even_out_leaders(Layout& layout) {
  if (layout.candidates().size() >= 2) leader_balance::LeaderBalance(layout).run();
}

}  // namespace quokka::planning
