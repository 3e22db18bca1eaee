// The moves that the balancer has started, until they end. It tells them from other reassignments
// by their targets, so a reassignment that an operator replaces is the operator's from then on.
// PURE.
//
// BalancerCore owns it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "coord/balance/move_progress.h"
#include "coord/balance/stored_state.h"
#include "coord/balance/survey.h"
#include "coord/controller/picture.h"

namespace quokka {

struct RunningMove {
  StoredMove stored;
  MoveProgress progress;
  int64_t bytes_in = 0;
  // The previous controller stored it, and may have failed before it started the move.
  bool is_inherited = false;
  bool is_cancelled = false;  // by the balancer
  // For a move between log directories, once a survey has shown its end: whether it succeeded.
  std::optional<bool> has_arrived{};
  // The last survey showed that the move would replace an in-sync replica of a tiered partition
  // with one that cannot use the object store.
  bool loses_store = false;
};

struct EndedMove {
  enum class How {
    completed,
    withdrawn,  // the balancer cancelled it, it never started, or its topic is gone
    taken,      // somebody else cancelled or replaced it
  };
  StoredMove move;
  How how = How::completed;
  int64_t bytes = 0, copied = 0;  // at the last survey
};

class RunningMoves {
 public:
  // The broker is that of a move between log directories, and -1 for a reassignment.
  using Key = std::pair<TopicPartition, BrokerId>;
  static Key key_of(const StoredMove& move);

  const std::map<Key, RunningMove>& all() const { return moves_; }
  bool empty() const { return moves_.empty(); }
  // nullptr if the balancer is not reassigning the partition.
  const RunningMove* reassignment(const TopicPartition& tp) const;

  // Replaces a move with the same key.
  void add(RunningMove move);
  void set_cancelled(const Key& key, bool is_cancelled);

  // Removes and returns the moves that have ended.
  std::vector<EndedMove> take_ended(const Picture& picture);

  // The partitions whose sizes each broker must report for on_survey().
  std::map<BrokerId, std::set<TopicPartition>> survey_targets(const Picture& picture) const;
  // `asked` are the moves that were running when the survey began. Returns the bytes that were
  // copied since the last survey.
  int64_t on_survey(const std::vector<StoredMove>& asked, const Survey& survey,
                    const Picture& picture, MonoTime now);

 private:
  std::map<Key, RunningMove> moves_;
};

}  // namespace quokka
