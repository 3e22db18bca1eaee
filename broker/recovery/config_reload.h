// Applies all configs again after a restore: for the plan of the confirmation, and before deletions
// resume.
#pragma once

#include <utility>
#include <vector>

#include "broker/subsystem/node_context.h"

namespace quokka {

// Reloads the configs before a plan, because the confirmation also applies znodes that were edited
// without a notification. Concurrent callers share one reload. RecoverySubsystem owns it, and calls
// it on the coordination loop.
class PlanReload {
 public:
  explicit PlanReload(NodeContext& context) : context_(context) {}

  // `done` gets the result of check_deletion_configs(), or REQUEST_TIMED_OUT if the reload is slow.
  // The result of a slow reload serves the calls of the next seconds. The broker must have started.
  void run(StepDone done);

 private:
  void tell_waiters();

  NodeContext& context_;
  std::vector<StepDone> waiters_;
  Status result_;
  bool is_slow_ = false;  // The running reload has timed out.
  MonoTime valid_until_;
  Scope scope_{context_.loop()};
  Scope::Timer timeout_{scope_};
};

// The confirmation can overtake the notifications of the configs that the operator has corrected
// before it. RecoverySubsystem owns the reload, and calls it on the coordination loop.
class ConfigReload {
 public:
  ConfigReload(NodeContext& context, Task on_done)
      : context_(context), on_done_(std::move(on_done)) {}

  void request() {
    if (step_ == Step::none) step_ = Step::due;
  }
  // Begins a requested reload, or repeats a failed one. The broker must have started.
  void advance();
  bool is_done() const { return step_ == Step::done; }
  void reset() {
    scope_.restart();
    step_ = Step::none;
  }

 private:
  enum class Step { none, due, running, done };

  NodeContext& context_;
  Task on_done_;
  Step step_ = Step::none;
  Scope scope_;
};

}  // namespace quokka
