// Applies all configs again after a restore: for the plan of the confirmation, and before deletions
// resume.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "broker/subsystem/node_context.h"

namespace quokka {

// The operator may have edited config znodes without a notification, and the confirmation can
// overtake a notification. RecoverySubsystem owns the reload, and calls it on the coordination
// loop.
class ConfigReload {
 public:
  // `on_done` runs when is_done() has become true.
  ConfigReload(NodeContext& context, Task on_done)
      : context_(context), on_done_(std::move(on_done)) {}

  // Requests the reload that must succeed before deletions resume.
  void request() {
    if (needed_for_release_ == 0) needed_for_release_ = begun_ + 1;
  }
  // Begins a requested reload, or repeats a failed one. The broker must have started.
  void advance() {
    if (succeeded_ < needed_for_release_) begin();
  }
  bool is_done() const { return needed_for_release_ > 0 && succeeded_ >= needed_for_release_; }
  void reset() { needed_for_release_ = 0; }

  // Returns nullopt until a reload that began after the first call with this Question::plan_id has
  // ended. The broker must have started.
  std::optional<Status> poll_plan(int64_t plan_id);

 private:
  struct Plan {
    int64_t id = 0;
    uint64_t needed_reload = 0;
  };

  void begin();

  NodeContext& context_;
  Task on_done_;
  uint64_t begun_ = 0, ended_ = 0, succeeded_ = 0;  // Reloads are numbered, and one runs at a time.
  uint64_t needed_for_release_ = 0;
  std::vector<Plan> plans_;  // oldest first
  Status plan_result_;
  Scope scope_;
};

}  // namespace quokka
