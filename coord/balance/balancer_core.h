// Decides when the balancer plans, what it plans for, and when its work has ended. It performs
// nothing: the shell (broker/balance/) stores the intentions and the running moves whenever they
// have changed, and only then performs the actions. PURE.
//
// A core lives for one term of a controller. It is a value, so a dry run is a command on a copy.
// Only one thread at a time may call it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coord/balance/automatic_rules.h"
#include "coord/balance/broker_history.h"
#include "coord/balance/command.h"
#include "coord/balance/move_executor.h"
#include "coord/balance/planning_job.h"
#include "coord/balance/report.h"
#include "protocol/base/backoff.h"

namespace quokka {

class BalancerCore {
 public:
  BalancerCore(BalancerSettings settings, BalanceIntentions intentions,
               const std::vector<StoredMove>& moves, MonoTime now);

  void set_settings(BalancerSettings settings);

  struct Effects {
    MoveActions actions;
    // If it is set, the shell runs the job and calls on_planned() before anything else.
    std::optional<PlanningJob> job;
  };
  // Call it after every event of the controller, and at least once a second.
  Effects advance(const Picture& picture, MonoTime now);
  // After an error the core is unchanged.
  Result<Effects> on_command(const BalanceCommand& command, const Picture& picture, MonoTime now);
  void on_planned(PlanningOutcome outcome, MonoTime now);
  // Returns a job that only measures the brokers' shares, for the report.
  PlanningJob measuring_job(const Picture& picture) const;
  void on_measured(const PlanningOutcome& outcome);
  // These pass the results of actions, and of surveys of the running moves, to the executor.
  void on_rejected(const ReassignRequest& request, ErrorCode error, const Picture& picture,
                   MonoTime now);
  void on_survey(const std::vector<StoredMove>& asked, const Survey& survey, const Picture& picture,
                 MonoTime now);

  const MoveExecutor& executor() const { return executor_; }
  const BalanceIntentions& intentions() const { return intentions_; }
  const BalancerSettings& settings() const { return settings_; }
  const BrokerHistory& brokers() const { return brokers_; }
  MoveQueue::Limits limits() const;

  // ---- For reports

  BalanceState state(MonoTime now) const;
  // Balancing is unfinished while a broker cannot take its share of the tiered partitions.
  bool awaits_store() const {
    return !intentions_.evening_out.empty() && !last_plan_.without_store.empty();
  }
  // The result of the last plan. Its moves have gone to the executor.
  const PlanningOutcome& last_plan() const { return last_plan_; }
  bool is_repair_stopped() const { return is_repair_stopped_; }
  // The brokers that balancing waits for, because they are offline, suspected or catching up.
  const std::set<BrokerId>& awaited() const { return awaited_; }
  // The partitions that must move but cannot.
  size_t blocked_count() const { return blocked_count_; }

  // See protocol/base/invariants.h.
  void check_invariants() const;

 private:
  static constexpr Duration kFirstRetry = Duration::seconds(1);
  // While a long plan is executed, it is renewed after this many check intervals.
  static constexpr int64_t kChecksPerLongPlan = 10;
  // A broker that has been offline for less than this is probably restarting.
  static constexpr Duration kRestartTime = Duration::seconds(60);

  bool is_check_due(const Picture& picture, MonoTime now);
  // Applies the rules of the mode `auto`, and returns a job if there may be anything to do.
  std::optional<PlanningJob> check(const Picture& picture, bool is_command, MonoTime now);
  void apply(const AutomaticVerdict& verdict, const Picture& picture);
  void adopt(PlanningOutcome outcome, MonoTime now);
  bool may_even_out(const Picture& picture, MonoTime now);
  void end_finished_work();
  bool has_decommission_left(const std::map<BrokerId, size_t>& replicas) const;
  void outdate_plan();
  bool may_start_moves() const {
    return !intentions_.is_paused && !settings_.awaits_restore_confirmation;
  }
  void add_absent_brokers(ClusterLoad& load) const;

  BalancerSettings settings_;
  BalanceIntentions intentions_;
  BrokerHistory brokers_;
  MoveExecutor executor_;
  PlanningOutcome last_plan_;
  size_t blocked_count_ = 0;
  bool may_unblock_itself_ = false;

  // The plan no longer fits the cluster or the intentions. No move starts until it is renewed.
  bool is_outdated_ = true;
  bool was_busy_ = false;  // the last plan had moves, so another one must confirm the end
  bool has_unfinished_work_ = false;  // as of the last plan
  MonoTime checked_at_;
  // The delay grows while work remains that cannot start.
  Backoff retry_{.first = kFirstRetry, .cap = Duration::seconds(3600)};
  std::set<BrokerId> failed_;  // as of the last check
  bool is_repair_stopped_ = false;
  bool was_stable_ = false;
  std::set<BrokerId> awaited_;
  std::optional<MonoTime> awaited_since_;
};

}  // namespace quokka
