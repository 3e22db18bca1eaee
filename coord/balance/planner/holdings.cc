#include "coord/balance/planner/holdings.h"

#include <algorithm>
#include <numeric>

namespace quokka::planning {

std::vector<uint32_t> scrambled_partitions(const Layout& layout) {
  std::vector<uint32_t> order(layout.partition_count());
  std::iota(order.begin(), order.end(), 0U);
  uint64_t state = 0;
  for (size_t left = order.size(); left > 1; --left) {
    state = state * 6364136223846793005U + 1442695040888963407U;  // Knuth's MMIX generator
    std::swap(order[left - 1], order[(state >> 32) % left]);
  }
  return order;
}

bool may_move_to(const Layout& layout, uint32_t p, int32_t from, int32_t to) {
  const std::span<const Slot> slots = layout.target(p);
  if (has_broker(slots, to) || layout.has_recently_left(p, to) || !layout.can_serve(p, to))
    return false;
  if (layout.brokers()[from].rack != layout.brokers()[to].rack &&
      layout.rack_mates(slots, to, from) > layout.rack_mates(slots, from, from))
    return false;
  if (layout.partition(p).reason == MoveReason::balance || !has_broker(layout.origin(p), to))
    return true;
  // A replica that an urgent step has removed returns only if that undoes no repair or relief.
  return layout.partition(p).is_movable &&
         layout.disks().room_in(layout.slot_on(p, to).dir, 0) <= Room::under_limit;
}

bool has_space_for_move(const Layout& layout, uint32_t p, int32_t from, int32_t to) {
  const Disks& disks = layout.disks();
  const PartitionState& state = layout.partition(p);
  if (disks.room_on(to, state.bytes) == Room::ample || has_broker(layout.origin(p), to))
    return true;
  const Slot& source = layout.target(p)[position_of(layout.target(p), from)];
  // An urgent move keeps the destination that was chosen for its room.
  if (source.is_new && state.reason != MoveReason::balance &&
      disks.room_in(source.dir, 0) <= Room::under_limit)
    return false;
  return disks.allows_optional_move(source.dir, disks.choose(to, state.bytes), state.bytes);
}

Holdings::Holdings(const Layout& layout)
    : layout_(layout),
      of_broker_(layout.brokers().size()),
      topics_(layout.load().topics.size()),
      is_moved_(layout.partition_count()) {
  for (const int32_t broker : layout.candidates())
    of_broker_[broker].reserve(static_cast<size_t>(layout.brokers()[broker].amounts[kReplicas]));
  for (const uint32_t p : scrambled_partitions(layout)) {
    const PartitionState& state = layout.partition(p);
    for (const Slot& slot : layout.target(p)) {
      if (!layout.brokers()[slot.broker].is_candidate) continue;
      const bool may_move =
          !slot.is_pinned && (slot.is_new || (layout.goals().even_out && state.is_movable));
      of_broker_[slot.broker].push_back({p, state.topic, may_move});
      has_movable_replicas_ = has_movable_replicas_ || may_move;
      ++topics_[state.topic].most;
    }
  }
  const auto candidates = static_cast<int32_t>(layout.candidates().size());
  for (TopicSpread& topic : topics_) {
    topic.least = topic.most / candidates;
    topic.most = (topic.most + candidates - 1) / candidates;
  }
}

int64_t Holdings::open(int32_t broker, int32_t partner) {
  brokers_ = {broker, partner};
  for (size_t side = 0; side < 2; ++side)
    for (const Holding& holding : of_broker_[brokers_[side]]) ++topics_[holding.topic].held[side];
  return (std::ssize(of_broker_[broker]) + std::ssize(of_broker_[partner])) / 16 + 1;
}

void Holdings::count_move(uint32_t p, uint8_t side) {
  TopicSpread& topic = topics_[layout_.partition(p).topic];
  --topic.held[side];
  ++topic.held[1 - side];
  moved_.push_back(p);
}

void Holdings::close(bool keeps_moves) {
  for (const int32_t broker : brokers_)
    for (const Holding& holding : of_broker_[broker]) topics_[holding.topic].held = {};
  if (keeps_moves) {
    for (const uint32_t p : moved_) is_moved_[p] = true;
    std::array<std::vector<Holding>, 2> leaving;
    for (size_t side = 0; side < 2; ++side)
      std::erase_if(of_broker_[brokers_[side]], [&](const Holding& holding) {
        if (is_moved_[holding.partition]) leaving[side].push_back(holding);
        return static_cast<bool>(is_moved_[holding.partition]);
      });
    for (size_t side = 0; side < 2; ++side) {
      std::vector<Holding>& held = of_broker_[brokers_[1 - side]];
      held.insert(held.end(), leaving[side].begin(), leaving[side].end());
    }
    for (const uint32_t p : moved_) is_moved_[p] = false;
  }
  moved_.clear();
}

}  // namespace quokka::planning
