// Sets the extra records of mirrors aside, and gets their leaders a new leader epoch.
#pragma once

#include <functional>
#include <vector>

#include "broker/link/mirrored_partition.h"
#include "broker/subsystem/node_context.h"
#include "protocol/base/serial.h"

namespace quokka::links {

// A replica serves nothing between its truncation and the new epoch, so this object outlives the
// links. MirrorHost owns it, and it runs on that event loop.
class TailRemover {
 public:
  using OnCut = std::function<void(MirrorCut)>;

  TailRemover(NodeContext& context, Loop& loop, OnCut on_cut)
      : context_(context), on_cut_(std::move(on_cut)), copies_(context.pool()), scope_(loop) {}

  // Truncates the log as the partition's cursor asks.
  void remove(const MirroredPartition& partition, Function<void(Status)> done);
  // `done` runs when no truncation is in progress any more. Those that have not begun are skipped.
  void stop(Task done);
  // A log start offset that fell back in a crash would hide that records were skipped.
  void checkpoint_log_starts(const DirectoryHealthPtr& directory);

 private:
  void request_epochs();

  NodeContext& context_;
  const OnCut on_cut_;
  Serial copies_;  // One copy at a time leaves the pool to other work.
  const std::shared_ptr<std::atomic<bool>> is_stopping_ = std::make_shared<std::atomic<bool>>();
  std::vector<MirrorLog> unled_;
  Scope scope_;
  Scope::Timer timer_{scope_};
};

}  // namespace quokka::links
