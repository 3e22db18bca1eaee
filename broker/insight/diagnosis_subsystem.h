// The subsystem that explains what is wrong with the cluster.
#pragma once

#include "broker/insight/disk_monitor.h"
#include "broker/insight/insight.h"
#include "broker/insight/tiering_monitor.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// Owns Insight, which gathers facts from the parts of the other subsystems, so it is added after
// them. The node owns it and calls it on the coordination loop.
class DiagnosisSubsystem final : public Subsystem {
 public:
  // `cleaner` is nullptr if log.cleaner.enable is false.
  DiagnosisSubsystem(NodeContext& context, const LogCleaner* cleaner);

  // May be called on any thread.
  Insight& insight() { return insight_; }

  void tick() override {
    insight_.tick();
    tiering_.tick();
    disks_.tick();
  }

 private:
  TieringMonitor tiering_;
  DiskMonitor disks_;
  Insight insight_;
};

}  // namespace quokka
