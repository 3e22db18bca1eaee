// Chooses the broker for a replica that has to be placed.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <vector>

#include "coord/balance/planner/layout.h"

namespace quokka::planning {

struct DestinationRules {
  // The replica that an optional goal moves, or nullptr for a required move. An optional move never
  // goes to a broker in PartitionLoad::recently_left.
  const Slot* source = nullptr;
  int32_t rack_mates_max = std::numeric_limits<int32_t>::max();
  Room room_needed = Room::under_hard_limit;
  bool spares_full_disks = false;  // Disks::allows_optional_move must agree
};

struct Destination {
  std::optional<Slot> slot;
  bool lacks_space = false;            // a broker was rejected only because of its disks
  std::optional<int32_t> lacks_store;  // a broker that was rejected by Layout::can_serve()
};

// Ranks the brokers by the partition's rack spread, then by the room on their disks, and then by
// their load and their number of replicas of the topic. It does not change the layout.
class Destinations {
 public:
  explicit Destinations(const Layout& layout);

  // Counts the replicas of the topic of `p`, so that the following choices spread that topic.
  void spread_topic_of(uint32_t p);
  // `kept` are the partition's other replicas.
  Destination choose(uint32_t p, std::span<const Slot> kept, const DestinationRules& rules);
  // Grows with the broker's load in the dimensions in which the partition is heavy.
  double burden(uint32_t p, int32_t broker) const { return burden(weights(p), broker); }

 private:
  struct Weights {
    double replicas = 0, bytes = 0, traffic = 0, topic = 0;
  };
  // The lowest is the best.
  struct Rank {
    int32_t rack_mates = 0;
    Room room = Room::ample;
    uint8_t history = 0;
    double burden = 0;

    bool is_better_than(const Rank& other) const;
  };
  // The broker's relation to the partition for which a destination is chosen.
  enum History : uint8_t { kHasCopy, kUnrelated, kRecentlyLeft, kUnavailable };

  Weights weights(uint32_t p) const;
  double burden(const Weights& weights, int32_t broker) const;
  void recall(uint32_t p, std::span<const Slot> kept, const DestinationRules& rules);
  Destination search(uint32_t p, const DestinationRules& rules);
  bool has_room(uint32_t p, int32_t broker, Room room, const DestinationRules& rules) const;

  const Layout& layout_;
  std::array<double, kDimensions.size()> means_{};
  std::optional<uint32_t> topic_;
  std::vector<int32_t> topic_replicas_;  // by broker
  double topic_mean_ = 1;
  std::vector<uint8_t> history_;     // by broker
  std::vector<int32_t> rack_mates_;  // by rack
  size_t cursor_ = 0;                // the index of the next candidate to look at
};

}  // namespace quokka::planning
