// What the three requests of the controller to brokers have in common: the fences against older controllers, older lives of this broker, and epochs that no
// controller has. An epoch above the one that was accepted last is looked up in ZooKeeper, where a controller writes it before it says anything (H29): else
// whoever reaches this port could name one that no controller will ever have, and this broker would listen to none any more.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "broker/log/directory_health.h"
#include "broker/replica/restore_guard.h"
#include "broker/request/call.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/error_code.h"
#include "protocol/base/function.h"
#include "protocol/base/ids.h"
#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"
#include "protocol/base/serial.h"

namespace quokka {

// A broker epoch of -1 is not given; a higher one than we know is accepted, since the controller may hear of our registration before us (KIP-380).
struct ControlFence {
  ControllerEpoch controller_epoch;
  BrokerEpoch broker_epoch;
  bool kraft = false;
  BrokerId controller{};
  int64_t term = 0;  // of the TermStamp, which only LeaderAndIsr has
};

class ControlRequests {
 public:
  struct Ports {
    Serial& queue;  // of what changes roles of replicas
    Pool& pool;
    Loop& coordination;  // of the session
    ZookeeperSession& session;
    const std::atomic<int64_t>& broker_epoch;  // czxid of this broker's registration; -1 while it has none
    RestoreGuard& guard;
  };
  explicit ControlRequests(Ports ports) : ports_(ports) {}

  // Any thread. `work` runs on the pool, one after another, with NONE, STALE_BROKER_EPOCH or STALE_CONTROLLER_EPOCH, and calls `done` in the end. A
  // controller epoch that ZooKeeper knows is remembered. One that it does not know, or not yet, counts for this request only.
  void begin(const ControlFence& fence, Function<void(ErrorCode error, Task done)> work);
  // `work` also gets this error for a new controller, unless RestoreGuard::may_obey(). It must then call ask_to_retry(), which
  // closes the connection, because controllers do not repeat a request that has a response.
  static constexpr ErrorCode kMustRetry = ErrorCode::BROKER_NOT_AVAILABLE;
  static void ask_to_retry(Call& call, Task done);
  RestoreGuard& guard() const { return ports_.guard; }
  // Any thread. Other work on replicas, in turn with these requests.
  void run(Task work) { ports_.queue.run(std::move(work)); }
  // Any thread. Like run(), but it also runs while a request waits for ZooKeeper, which can take longer than the session timeout.
  void run_without_zookeeper(Task work) EXCLUDES(urgent_mutex_);
  // `work` calls these two around a wait for ZooKeeper, and touches no replica in between. `then` runs on the pool.
  void begin_zookeeper_wait();
  void end_zookeeper_wait(Task then);
  bool waits_for_zookeeper() const { return waits_for_zookeeper_; }  // Any thread.
  // Of the controller whose word was last accepted. Within `work` only.
  ControllerEpoch newest_epoch() const { return newest_epoch_; }
  // The pool on which the queue runs. Work that has waited for something else continues there.
  Pool& pool() const { return ports_.pool; }
  // Call it from `work` that will create or delete logs in these directories. It runs `then` on the pool once each slow directory has either recovered
  // or been declared hung. That takes a few seconds, whereas a system call on a hung disk could block the queue forever.
  void after_slow_disks(std::vector<DirectoryHealthPtr> directories, Task then);

  // Within `work`. A coordinator was told to resign from a partition while a write to it was blocked.
  void on_blocked_coordinator() { coordinator_blocked_us_ = ports_.coordination.now().us; }
  // Any thread. The time of the last such call. Requests from before it may be stuck in that coordinator.
  MonoTime coordinator_blocked_at() const { return {coordinator_blocked_us_}; }
  // Call it when the controller or the leader of a partition has changed. Any thread may read the time of the last call.
  void on_role_moved() { role_moved_us_ = ports_.coordination.now().us; }
  MonoTime role_moved_at() const { return {role_moved_us_}; }

 private:
  void await_verdicts(std::vector<DirectoryHealthPtr> slow, Task then);
  void run_urgent_work() EXCLUDES(urgent_mutex_);
  ErrorCode check_fence(const ControlFence& fence);
  ErrorCode admit(const ControlFence& fence, ZkOutcome outcome, const ZnodeData& data);

  const Ports ports_;
  Serial during_wait_{ports_.pool};  // It orders urgent work with the beginning and the end of a wait.
  std::atomic<bool> waits_for_zookeeper_{false};
  Mutex urgent_mutex_;
  std::vector<Task> urgent_ GUARDED_BY(urgent_mutex_);
  ControllerEpoch newest_epoch_;
  // A restored ZooKeeper can hand out the same epoch again.
  BrokerId newest_controller_;
  int64_t newest_term_ = 0;
  std::atomic<int64_t> coordinator_blocked_us_{INT64_MIN};
  std::atomic<int64_t> role_moved_us_{0};
};

}  // namespace quokka
