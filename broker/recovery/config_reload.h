// Applies all configs again between the confirmation of a restore and the end of the deletion hold.
#pragma once

#include <utility>

#include "broker/subsystem/node_context.h"

namespace quokka {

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
