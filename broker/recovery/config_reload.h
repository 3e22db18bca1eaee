// Applies all configs again after a restore: for the plan of the confirmation, and before deletions
// resume.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "broker/subsystem/node_context.h"

namespace quokka {

// Reloads the configs once for each Question::plan_id, because the confirmation also applies znodes
// that were edited without a notification. RecoverySubsystem owns it, and calls it on the
// coordination loop.
class PlanReload {
 public:
  explicit PlanReload(NodeContext& context) : context_(context) {}

  // Returns nullopt until a reload that began after the plan's first call has ended. The broker
  // must have started.
  std::optional<Status> poll(int64_t plan_id);

 private:
  struct Plan {
    int64_t id = 0;
    uint64_t needed_reload = 0;
  };

  NodeContext& context_;
  std::vector<Plan> plans_;         // oldest first
  uint64_t begun_ = 0, ended_ = 0;  // At most one reload runs.
  Status result_;
  Scope scope_;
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
