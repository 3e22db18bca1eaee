// The replicas of each broker, and the rules for moving one of them to even out the load.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "coord/balance/planner/layout.h"

namespace quokka::planning {

struct Holding {
  uint32_t partition = 0;
  uint32_t topic = 0;
  bool may_move = false;
};

// Whether the replica on `from` may move to the candidate `to`, apart from the space there.
bool may_move_to(const Layout& layout, uint32_t p, int32_t from, int32_t to);
bool has_space_for_move(const Layout& layout, uint32_t p, int32_t from, int32_t to);

// Lists the replicas of each candidate. Between open() and close() it follows the moves between two
// brokers, which are called side 0 and side 1, and counts their replicas of each topic.
class Holdings {
 public:
  explicit Holdings(const Layout& layout);

  // The order is scrambled, so that any stretch of the list is a fair sample.
  const std::vector<Holding>& of_broker(int32_t broker) const { return of_broker_[broker]; }
  bool has_movable_replicas() const { return has_movable_replicas_; }

  // Returns a measure of the work that it took.
  int64_t open(int32_t broker, int32_t partner);
  // Rates a move away from `side` by the topic's spread, from 0.4 (it gets worse) to 1.
  double topic_factor(uint32_t topic, uint8_t side) const {
    static constexpr std::array kFactors{0.4, 0.5, 0.6, 0.8, 1.0};
    const TopicSpread& spread = topics_[topic];
    const int32_t source = spread.held[side], destination = spread.held[1 - side];
    return kFactors[2 + (source > spread.most) - (source <= spread.least) +
                    (destination < spread.least) - (destination >= spread.most)];
  }
  void count_move(uint32_t p, uint8_t side);
  void close(bool keeps_moves);

 private:
  struct TopicSpread {
    int32_t least = 0, most = 0;  // the replicas per broker of an even spread
    std::array<int32_t, 2> held{};
  };

  const Layout& layout_;
  std::vector<std::vector<Holding>> of_broker_;
  bool has_movable_replicas_ = false;
  std::vector<TopicSpread> topics_;
  std::array<int32_t, 2> brokers_{};
  std::vector<uint32_t> moved_;
  std::vector<bool> is_moved_;  // by partition
};

// All partitions in a fixed pseudo-random order.
std::vector<uint32_t> scrambled_partitions(const Layout& layout);

}  // namespace quokka::planning
