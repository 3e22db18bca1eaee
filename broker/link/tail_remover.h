// Sets the extra records of mirrors aside, and gets their leaders a new leader epoch.
#pragma once

#include <functional>
#include <vector>

#include "broker/link/group_rewinder.h"
#include "broker/link/mirrored_partition.h"
#include "broker/subsystem/node_context.h"
#include "protocol/base/serial.h"

namespace quokka::links {

// A replica serves nothing between its truncation and the new epoch, so this object outlives the
// links. MirrorHost owns it, and it runs on that event loop.
class TailRemover {
 public:
  // The references must outlive this object.
  TailRemover(NodeContext& context, Loop& loop, GroupRewinder& rewinder)
      : context_(context), rewinder_(rewinder), scope_(loop) {}

  // Rewinds the groups, and truncates the log as the partition's cursor asks.
  void remove(const MirroredPartition& partition, Function<void(Status)> done);
  // `done` runs when no truncation is in progress any more. Those that have not begun are skipped.
  void stop(Task done);
  // A log start offset that fell back in a crash would hide that records were skipped.
  void checkpoint_log_starts(const DirectoryHealthPtr& directory);

 private:
  struct Tail {
    MirrorLog log;
    Offset from, end;
    Offset differs_from;  // see MirrorCursor::differs_from()
  };

  Async<Status> remove_tail(Tail tail);
  Async<Status> rewind_groups(const Tail& tail);
  // Runs `work` on the pool, unless the broker stops before its turn.
  template <class T>
  Async<T> run_in(Serial& serial, std::function<T()> work);
  void request_epochs();

  NodeContext& context_;
  GroupRewinder& rewinder_;
  Serial copies_{context_.pool()};  // One copy at a time leaves the pool to other work.
  // A replica that has stopped leading must not wait for the copies of other replicas.
  Serial truncations_{context_.pool()};
  const std::shared_ptr<std::atomic<bool>> is_stopping_ = std::make_shared<std::atomic<bool>>();
  std::vector<MirrorLog> unled_;
  Scope scope_;
  Scope::Timer timer_{scope_};
};

}  // namespace quokka::links
