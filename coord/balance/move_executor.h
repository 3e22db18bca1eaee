// Carries out a plan: it starts queued moves as running ones end, elects the preferred leader after
// each, and cancels moves to brokers that stay offline. It remembers which partitions the next plan
// must leave alone. It performs nothing; the caller carries out the returned actions. PURE.
//
// BalancerCore owns it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "coord/balance/broker_history.h"
#include "coord/balance/move_queue.h"
#include "coord/balance/report.h"
#include "coord/balance/running_moves.h"
#include "coord/balance/settings.h"
#include "coord/controller/events.h"

namespace quokka {

// To be performed in this order, after the running moves have been stored.
struct MoveActions {
  // For AlterReplicaLogDirs: a broker moves its replica to the directory, or creates it there.
  struct Placement {
    TopicPartition partition;
    ReplicaDirectory directory;
  };
  std::vector<Placement> placements;
  std::vector<ReassignRequest> reassignments;  // report failures through on_rejected()
  std::vector<TopicPartition> elections;       // of preferred leaders

  bool empty() const { return placements.empty() && reassignments.empty() && elections.empty(); }
};

class MoveExecutor {
 public:
  MoveExecutor(const std::vector<StoredMove>& inherited, MonoTime now);

  // ---- Each of these returns true if the plan has become outdated.

  // Handles the moves that have ended, and cancels those whose new broker stays offline or has lost
  // the object store.
  bool follow(const Picture& picture, const BrokerHistory& brokers,
              const BalancerSettings& settings, MonoTime now, MoveActions& actions);
  bool start_moves(const Picture& picture, MoveQueue::Limits limits, MonoTime now,
                   MoveActions& actions);

  void adopt(BalancePlan plan, std::set<BrokerId> kafka_brokers);
  // An operator's command may repeat or undo any earlier move.
  void forget_holds();
  void cancel_all(const Picture& picture, MoveActions& actions);
  void on_rejected(const ReassignRequest& request, ErrorCode error, const Picture& picture,
                   MonoTime now);
  void on_survey(const std::vector<StoredMove>& asked, const Survey& survey, const Picture& picture,
                 MonoTime now);
  // Called when new work begins.
  void reset_totals();

  // Marks the balancer's own moves, and the partitions and brokers that the planner must avoid.
  void annotate(ClusterLoad& load) const;

  const MoveQueue& queue() const { return queue_; }
  const RunningMoves& running() const { return running_; }
  bool is_idle() const { return queue_.empty() && running_.empty(); }
  std::vector<StoredMove> stored() const;
  // Returns why a running move makes no progress, or "".
  std::string stall_of(const RunningMove& move, const Picture& picture, MoveQueue::Limits limits,
                       MonoTime now) const;
  // All totals except `seconds_left` and `partitions_blocked`.
  BalanceProgress progress(const Picture& picture, MoveQueue::Limits limits, MonoTime now) const;

 private:
  static constexpr Duration kRateWindow = Duration::seconds(10);

  void cancel(const StoredMove& move, const Picture& picture, MoveActions& actions);
  void on_completed(const EndedMove& ended, const Picture& picture, MonoTime expiry,
                    MoveActions& actions);
  void start(PlannedMove move, const Picture& picture, MonoTime now, MoveActions& actions);
  void count_copied(int64_t bytes, MonoTime now);

  MoveQueue queue_;
  RunningMoves running_;
  std::set<BrokerId> kafka_brokers_;
  // The values are the times at which the entries expire.
  std::map<TopicPartition, MonoTime> held_;
  std::map<std::pair<TopicPartition, BrokerId>, MonoTime> recently_left_;
  MonoTime next_expiry_check_;
  int64_t moves_done_ = 0, bytes_done_ = 0;
  std::deque<std::pair<MonoTime, int64_t>> copied_;  // within kRateWindow
  std::optional<MonoTime> copying_since_;
};

}  // namespace quokka
