// Keeps this broker's copy of the balancer's intentions up to date. If the znode cannot be parsed,
// the last known intentions stay in force.
//
// BalanceSubsystem owns it. It runs on the coordination loop, unless a method says otherwise.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "coord/balance/stored_state.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/mutex.h"

namespace quokka {

class IntentionWatch final : public ZookeeperListener {
 public:
  // `on_read` runs after each read. The session must outlive this object.
  IntentionWatch(ZookeeperSession& session, Task on_read);
  ~IntentionWatch();
  IntentionWatch(const IntentionWatch&) = delete;
  IntentionWatch& operator=(const IntentionWatch&) = delete;

  // Calls `done`, which may be null, after a read that sees all completed writes, or that fails.
  void refresh(Task done);
  // Repeats a read that has failed.
  void tick();

  const BalanceIntentions& intentions() const { return intentions_; }
  // Any thread.
  std::set<BrokerId> decommissioned() const EXCLUDES(mutex_);
  std::set<BrokerId> in_maintenance() const EXCLUDES(mutex_);

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;

 private:
  void read();
  void on_data(ZkOutcome outcome, const ZnodeData& data) EXCLUDES(mutex_);

  ZookeeperSession& session_;
  Task on_read_;
  BalanceIntentions intentions_;
  // Watched reads may overtake each other, so only one is in flight.
  bool is_reading_ = false;
  bool has_failed_ = false;
  std::vector<Task> waiting_;  // for the next read
  mutable Mutex mutex_;
  std::set<BrokerId> decommissioned_ GUARDED_BY(mutex_);
  std::set<BrokerId> in_maintenance_ GUARDED_BY(mutex_);
};

}  // namespace quokka
