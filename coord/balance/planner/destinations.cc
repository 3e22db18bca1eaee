#include "coord/balance/planner/destinations.h"

#include <algorithm>

#include "coord/balance/planner/bands.h"

namespace quokka::planning {
namespace destination_choice {
namespace {

// A search ends after this many brokers that differ only in their load. The next search continues
// behind them, so a large cluster costs little more per replica than a small one.
constexpr int kComparedMax = 32;
constexpr double kTrafficWeight = 0.25;
constexpr double kTopicWeight = 0.25;

}  // namespace
}  // namespace destination_choice

Destinations::Destinations(const Layout& layout)
    : layout_(layout),
      topic_replicas_(layout.brokers().size()),
      history_(layout.brokers().size()),
      rack_mates_(layout.rack_sizes().size()) {
  const auto candidates = static_cast<double>(std::max<size_t>(layout.candidates().size(), 1));
  for (const Dimension dimension : kDimensions) {
    double total = 0;
    for (const BrokerState& broker : layout.brokers())
      total += static_cast<double>(broker.amounts[dimension]);
    means_[dimension] = unit_of(dimension, total / candidates);
  }
}

void Destinations::spread_topic_of(uint32_t p) {
  const uint32_t topic = layout_.partition(p).topic;
  if (topic_ == topic) return;
  topic_ = topic;
  std::fill(topic_replicas_.begin(), topic_replicas_.end(), 0);
  while (p > 0 && layout_.partition(p - 1).topic == topic) --p;
  double total = 0;
  for (; p < layout_.partition_count() && layout_.partition(p).topic == topic; ++p)
    for (const Slot& slot : layout_.target(p)) {
      ++topic_replicas_[slot.broker];
      ++total;
    }
  topic_mean_ = std::max(total / static_cast<double>(layout_.brokers().size()), 1.0);
}

// The weights are the gradient of the sum of the squared relative loads.
Destinations::Weights Destinations::weights(uint32_t p) const {
  const Amounts amounts = layout_.amounts(p);
  const auto weight = [&](Dimension dimension) {
    return static_cast<double>(amounts[dimension]) * means_[kReplicas] /
           (means_[dimension] * means_[dimension]);
  };
  const bool spreads = topic_ == layout_.partition(p).topic;
  return {weight(kReplicas), weight(kBytes), destination_choice::kTrafficWeight * weight(kTraffic),
          spreads ? destination_choice::kTopicWeight / topic_mean_ : 0};
}

double Destinations::burden(const Weights& weights, int32_t broker) const {
  const Amounts& amounts = layout_.brokers()[broker].amounts;
  return weights.replicas * static_cast<double>(amounts[kReplicas]) +
         weights.bytes * static_cast<double>(amounts[kBytes]) +
         weights.traffic * static_cast<double>(amounts[kTraffic]) +
         weights.topic * topic_replicas_[broker];
}

bool Destinations::Rank::is_better_than(const Rank& other) const {
  if (rack_mates != other.rack_mates) return rack_mates < other.rack_mates;
  if (room != other.room) return room < other.room;
  if (history != other.history) return history < other.history;
  return burden < other.burden;
}

Destination Destinations::choose(uint32_t p, std::span<const Slot> kept,
                                 const DestinationRules& rules) {
  recall(p, kept, rules);
  const Destination found = search(p, rules);
  if (found.slot && topic_ == layout_.partition(p).topic) {
    ++topic_replicas_[found.slot->broker];
    if (rules.source != nullptr) --topic_replicas_[rules.source->broker];
  }
  return found;
}

void Destinations::recall(uint32_t p, std::span<const Slot> kept, const DestinationRules& rules) {
  std::fill(history_.begin(), history_.end(), kUnrelated);
  std::fill(rack_mates_.begin(), rack_mates_.end(), 0);
  const bool is_optional = rules.source != nullptr;
  if (layout_.partition(p).has_recently_left)
    for (const BrokerId id : layout_.load().partitions[p].recently_left)
      if (const int32_t broker = broker_index(layout_.load(), id); broker >= 0)
        history_[broker] = is_optional ? kUnavailable : kRecentlyLeft;
  // An optional goal does not restore a replica that an earlier step has removed.
  for (const Slot& slot : layout_.origin(p)) {
    if (slot.is_offline || is_optional)
      history_[slot.broker] = kUnavailable;
    else if (slot.is_in_sync)
      history_[slot.broker] = kHasCopy;
  }
  if (is_optional) history_[rules.source->broker] = kUnavailable;
  for (const Slot& slot : kept) {
    history_[slot.broker] = kUnavailable;
    if (const int32_t rack = layout_.brokers()[slot.broker].rack; rack != kNoRack)
      ++rack_mates_[rack];
  }
}

bool Destinations::has_room(uint32_t p, int32_t broker, Room room,
                            const DestinationRules& rules) const {
  if (room > rules.room_needed) return false;
  if (room == Room::ample || !rules.spares_full_disks) return true;
  const int64_t bytes = layout_.partition(p).bytes;
  return layout_.disks().allows_optional_move(rules.source->dir,
                                              layout_.disks().choose(broker, bytes), bytes);
}

Destination Destinations::search(uint32_t p, const DestinationRules& rules) {
  const std::vector<int32_t>& candidates = layout_.candidates();
  const int64_t bytes = layout_.partition(p).bytes;
  const Weights weighted = weights(p);
  const int32_t fewest_mates =
      rack_mates_.empty() ? 0 : *std::min_element(rack_mates_.begin(), rack_mates_.end());
  Destination found;
  int32_t best = -1;
  Rank best_rank{.rack_mates = rules.rack_mates_max};
  int compared = 0;
  const auto consider = [&](int32_t broker) {
    const int32_t rack = layout_.brokers()[broker].rack;
    Rank rank{.rack_mates = rack == kNoRack ? 0 : rack_mates_[rack], .history = history_[broker]};
    if (rank.history == kUnavailable || rank.rack_mates > best_rank.rack_mates) return;
    if (!layout_.can_serve(p, broker)) {
      found.lacks_store = broker;
      return;
    }
    if (rank.history != kHasCopy) rank.room = layout_.disks().room_on(broker, bytes);
    if (!has_room(p, broker, rank.room, rules)) {
      found.lacks_space = true;
      return;
    }
    if (rank.rack_mates == fewest_mates && rank.room == Room::ample) ++compared;
    rank.burden = burden(weighted, broker);
    if (best >= 0 && !rank.is_better_than(best_rank)) return;
    best = broker;
    best_rank = rank;
  };
  for (const Slot& slot : layout_.origin(p))
    if (layout_.brokers()[slot.broker].is_candidate) consider(slot.broker);
  for (size_t left = candidates.size(); left > 0 && compared < destination_choice::kComparedMax;
       --left) {
    consider(candidates[cursor_]);
    if (++cursor_ == candidates.size()) cursor_ = 0;
  }
  if (best >= 0) found.slot = layout_.slot_on(p, best);
  return found;
}

}  // namespace quokka::planning
