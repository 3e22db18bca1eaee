// Sets the extra records of mirrors aside, and gets their leaders a new leader epoch.
#pragma once

#include <map>
#include <vector>

#include "broker/link/mirror_log.h"
#include "broker/subsystem/node_context.h"
#include "protocol/base/serial.h"

namespace quokka::links {

// A replica serves nothing between its truncation and the new epoch, so this object outlives the
// links. MirrorHost owns it, and it runs on that event loop.
class TailRemover {
 public:
  TailRemover(NodeContext& context, Loop& loop)
      : context_(context), copies_(context.pool()), scope_(loop) {}

  void remove(MirrorLog log, Offset from, Function<void(Status)> done);
  // `done` runs when no truncation is in progress any more. Those that have not begun are skipped.
  void stop(Task done);

 private:
  void request_epochs();

  NodeContext& context_;
  Serial copies_;  // One copy at a time leaves the pool to other work.
  const std::shared_ptr<std::atomic<bool>> is_stopping_ = std::make_shared<std::atomic<bool>>();
  std::vector<MirrorLog> unled_;
  Scope scope_;
  Scope::Timer timer_{scope_};
};

}  // namespace quokka::links
