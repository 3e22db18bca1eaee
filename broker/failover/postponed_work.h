// Applies the role changes and log deletions that were postponed because a disk was blocked.
#pragma once

#include "broker/subsystem/node_context.h"
#include "protocol/base/scope.h"

namespace quokka {

// Passes the postponed work of ReplicaTable through the queue of control requests, and notifies the
// coordinators of the roles that were applied. FailoverSubsystem owns it and calls it on the
// coordination loop.
class PostponedWork {
 public:
  explicit PostponedWork(NodeContext& context) : context_(context), scope_(context.loop()) {}

  // Call it at each tick, and after each sample of HungDiskMonitor. `has_disk_recovered` is true if
  // a log directory has ceased to hang.
  void retry(bool has_disk_recovered);

 private:
  NodeContext& context_;
  bool is_queued_ = false;
  bool is_recovery_due_ = false;
  Scope scope_;
};

}  // namespace quokka
