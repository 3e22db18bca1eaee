// The planned moves that have not started. It decides which of them may start now: it limits the
// moves of each broker, and drops a move if its partition has changed since the plan was made.
// PURE.
//
// BalancerCore owns it.
#pragma once

#include <cstdint>
#include <list>
#include <vector>

#include "coord/balance/plan.h"
#include "coord/balance/running_moves.h"
#include "coord/controller/picture.h"

namespace quokka {

class MoveQueue {
 public:
  // The znode of the running moves must stay well below ZooKeeper's limit of 1 MB, also with the
  // longest topic names.
  static constexpr size_t kRunningMax = 500;
  static constexpr int32_t kDirMovesPerBrokerMax = 2;
  // The moves at the front that one call of take_startable() considers.
  static constexpr size_t kConsideredMax = 5000;

  struct Limits {
    int32_t moves_per_broker = 0;
    int64_t throttle = 0;
  };
  struct Startable {
    std::vector<PlannedMove> moves;
    std::vector<PlannedDirMove> dir_moves;
    bool has_dropped = false;  // an outdated move was dropped, so a new plan is needed
  };

  void replace(std::vector<PlannedMove> moves, std::vector<PlannedDirMove> dir_moves);
  void clear() { replace({}, {}); }
  Startable take_startable(const Picture& picture, const RunningMoves& running, Limits limits);

  const std::list<PlannedMove>& moves() const { return moves_; }
  const std::list<PlannedDirMove>& dir_moves() const { return dir_moves_; }
  size_t size() const { return moves_.size() + dir_moves_.size(); }
  bool empty() const { return size() == 0; }
  int64_t bytes() const { return bytes_; }

 private:
  std::list<PlannedMove> moves_;
  std::list<PlannedDirMove> dir_moves_;
  int64_t bytes_ = 0;
};

}  // namespace quokka
