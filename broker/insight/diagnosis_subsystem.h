// The subsystem that explains what is wrong with the cluster.
#pragma once

#include "broker/insight/disk_monitor.h"
#include "broker/insight/insight.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// Owns Insight, which gathers the findings of `all` subsystems, and contributes those of OwnCauses.
// The node owns it and calls it on the coordination loop.
class DiagnosisSubsystem final : public Subsystem {
 public:
  // `cleaner` is nullptr if log.cleaner.enable is false.
  DiagnosisSubsystem(NodeContext& context, Subsystem& all, const LogCleaner* cleaner);

  // May be called on any thread.
  Insight& insight() { return insight_; }

  void tick() override {
    insight_.tick();
    disks_.tick();
  }
  void find_problems(const Question& question, Function<void(Problems)> done) override {
    if (question.wants_figures) return done({});
    insight_.own_causes().explain(question, std::move(done));
  }

 private:
  DiskMonitor disks_;
  Insight insight_;
};

}  // namespace quokka
