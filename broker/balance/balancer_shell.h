// Runs a BalancerCore while this broker is the controller. It works in turns, one at a time: a turn
// loads the znodes, serves a command, or advances the core and performs its actions. So nothing
// else changes the intentions or the running moves while a turn waits for ZooKeeper or the planner.
//
// BalanceSubsystem owns it. It runs on the coordination loop.
#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "broker/balance/action_runner.h"
#include "broker/balance/balancer_log.h"
#include "broker/balance/job_runner.h"
#include "coord/balance/balancer.h"
#include "coord/controller/runner.h"

namespace quokka {

class BalancerShell {
 public:
  // All references must outlive this object.
  BalancerShell(NodeContext& context, BrokerRequests& requests, IntentionWatch& watch);

  void set_settings(BalancerSettings settings);
  // Schedules a turn. Call it at least once a second.
  void wake();
  // Wakes the shell if it has moves to follow.
  void on_controller_event();

  void run(BalanceCommand command, Requester requester, Balancer::Reported done);
  void report(BalanceQuery query, Balancer::Reported done);

  // nullptr unless this broker is the controller and has read the znodes.
  const BalancerCore* core() const { return term() ? core_.get() : nullptr; }

 private:
  static constexpr size_t kRequestsMax = 100;
  // Turns are at least this far apart, so that one write to ZooKeeper covers several moves.
  static constexpr Duration kTurnInterval = Duration::millis(20);

  struct Request {
    BalanceQuery query = BalanceQuery::none;  // none: it is a command
    BalanceCommand command;
    Requester requester;
    Balancer::Reported done;
  };
  using CorePtr = std::shared_ptr<BalancerCore>;

  // nullopt unless this broker is still the controller for which the core was loaded.
  std::optional<ControllerRunner::Term> term() const;
  void enqueue(Request request);
  void take_turn();
  void end_turn(bool wants_another);
  // Drops the core, so that the next turn loads the znodes again.
  void abandon(const Error& error);
  void load(ControllerEpoch epoch);
  void advance();
  void perform(const CorePtr& core, MoveActions actions, Function<void(Status)> done);
  void poll_progress();

  void serve(Request request);
  void serve_status(Request request);
  void serve_command(Request request);
  void finish_command(Request request, const CorePtr& core, MoveActions actions,
                      const std::optional<std::string>& refusal);
  // How long a survey or a proposal is reused. It grows with the cost of making one.
  Duration cache_time() const;

  NodeContext& context_;
  ControllerRunner& controller_;
  BrokerRequests& requests_;
  IntentionWatch& watch_;
  JobRunner jobs_;
  ActionRunner actions_;
  BalancerLog log_;
  BalancerSettings settings_;
  CorePtr core_;
  ControllerEpoch epoch_;
  std::deque<Request> waiting_;
  bool is_in_turn_ = false, is_scheduled_ = false, is_woken_ = false;
  bool has_just_served_ = false;
  bool is_polling_ = false;
  MonoTime turn_ended_at_;
  std::optional<MonoTime> measured_at_;
  std::optional<std::pair<MonoTime, BalanceReport>> proposal_;
};

}  // namespace quokka
