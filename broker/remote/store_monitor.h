// Watches whether the object store can be used.
#pragma once

#include "broker/remote/tier_context.h"
#include "coord/remote/tiering_status.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/scope.h"

namespace quokka {

// Binds the cluster to its store on first use, gives StoreIdentity the copy of the marker from
// ZooKeeper, and then checks the store once per interval. It logs the beginning and the end of an
// outage. A full store counts as usable. TieringSubsystem owns the monitor, and calls it on the
// coordination loop.
class StoreMonitor {
 public:
  StoreMonitor(TierContext& context, ZookeeperSession& zookeeper, Pool& pool)
      : context_(context), zookeeper_(zookeeper), pool_(pool) {}

  // Starts a check if one is due.
  void poll();
  void stop() { scope_.close(); }

  // --- Any thread may call these.
  // Other work on the store has failed. It counts as unusable until the next poll has checked it.
  void suspect() { is_suspected_ = true; }
  bool is_usable() const { return is_usable_ && !is_suspected_; }
  StoreStatus status() const;

 private:
  void read_znode();
  void establish();
  void check();
  void on_checked(const Status& status);
  void finish(const Status& status);

  TierContext& context_;
  ZookeeperSession& zookeeper_;
  Pool& pool_;
  Scope scope_{context_.loop};
  std::atomic<bool> is_usable_{false}, is_suspected_{false};
  bool is_checking_ = false;
  bool needs_znode_ = true;
  int failures_ = 0;
  MonoTime due_;

  mutable Mutex mutex_;
  std::optional<Error> error_ GUARDED_BY(mutex_), full_ GUARDED_BY(mutex_);
  MonoTime failing_since_ GUARDED_BY(mutex_);
};

}  // namespace quokka
