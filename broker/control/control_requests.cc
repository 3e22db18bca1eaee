#include "broker/control/control_requests.h"

#include <string>
#include <utility>

#include <fmt/core.h>

#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

bool has_verdict(const DirectoryHealthPtr& directory) { return directory->activity().condition != DiskCondition::slow; }

}  // namespace

ErrorCode ControlRequests::check_fence(const ControlFence& fence) {
  if (fence.kraft) return ErrorCode::STALE_CONTROLLER_EPOCH;  // no migration is under way here
  if (guard_on("H32 f") && fence.broker_epoch.value != -1 && fence.broker_epoch.value < ports_.broker_epoch.load())
    return ErrorCode::STALE_BROKER_EPOCH;
  if (guard_on("H31 a") && fence.controller_epoch < newest_epoch_) return ErrorCode::STALE_CONTROLLER_EPOCH;
  if (fence.term == 0 || fence.term == newest_term_) return ErrorCode::NONE;
  if (!ports_.guard.may_obey(fence.controller_epoch)) return kMustRetry;
  newest_term_ = fence.term;
  return ErrorCode::NONE;
}

// On the queue again, with what ZooKeeper says. A server of it may be a little behind.
ErrorCode ControlRequests::admit(const ControlFence& fence, ZkOutcome outcome, const ZnodeData& data) {
  const ControllerEpoch asked = fence.controller_epoch;
  const auto known = outcome == ZkOutcome::ok ? znodes::parse_controller_epoch(data.value_or(""))
                                              : Error{ErrorCode::UNKNOWN_SERVER_ERROR, "ZooKeeper does not answer"};
  if (guard_on("H31 e") && known && *known > asked) return ErrorCode::STALE_CONTROLLER_EPOCH;
  if (!ports_.guard.may_obey(asked)) return kMustRetry;
  if (!guard_on("B33") || (known && *known == asked)) {
    newest_epoch_ = asked;
    newest_controller_ = fence.controller;
    return ErrorCode::NONE;
  }
  log_warn_every(Duration::seconds(10),
                 "A request has controller epoch {}, which ZooKeeper does not confirm ({}). The request is carried out, but the "
                 "epoch is not remembered. If this message repeats, the sender is not the controller: set "
                 "inter.broker.listener.name to a listener that clients cannot reach",
                 asked, known ? fmt::format("/controller_epoch is {}", known->value) : known.error().message);
  return ErrorCode::NONE;
}

void ControlRequests::begin(const ControlFence& fence, Function<void(ErrorCode error, Task done)> work) {
  ports_.queue.begin([this, fence, work = std::move(work)](Task done) mutable {
    const ErrorCode error = check_fence(fence);
    const bool is_known = fence.controller_epoch == newest_epoch_ && fence.controller == newest_controller_;
    if (error != ErrorCode::NONE || is_known) return work(error, std::move(done));
    begin_zookeeper_wait();
    ports_.coordination.post([this, fence, work = std::move(work), done = std::move(done)]() mutable {
      ports_.session.get(
          std::string(znodes::kControllerEpoch), Watch::no,
          [this, fence, work = std::move(work), done = std::move(done)](ZkOutcome outcome, const ZnodeData& data, const ZnodeStat&) mutable {
            end_zookeeper_wait([this, fence, outcome, data, work = std::move(work), done = std::move(done)]() mutable {
              work(admit(fence, outcome, data), std::move(done));
            });
          });
    });
  });
}

void ControlRequests::run_without_zookeeper(Task work) {
  {
    const MutexLock lock(urgent_mutex_);
    urgent_.push_back(std::move(work));
  }
  run([this] { run_urgent_work(); });
  during_wait_.run([this] {
    if (waits_for_zookeeper_) run_urgent_work();
  });
}

void ControlRequests::run_urgent_work() {
  std::vector<Task> tasks;
  {
    const MutexLock lock(urgent_mutex_);
    tasks.swap(urgent_);
  }
  for (Task& each : tasks) each();
}

void ControlRequests::begin_zookeeper_wait() {
  during_wait_.run([this] {
    waits_for_zookeeper_ = true;
    run_urgent_work();
  });
}

void ControlRequests::end_zookeeper_wait(Task then) {
  during_wait_.run([this, then = std::move(then)]() mutable {
    waits_for_zookeeper_ = false;
    ports_.pool.run(std::move(then));
  });
}

void ControlRequests::ask_to_retry(Call& call, Task done) {
  call.close(kControllerMustRetry);
  done();
}

void ControlRequests::after_slow_disks(std::vector<DirectoryHealthPtr> directories, Task then) {
  std::erase_if(directories, has_verdict);
  if (directories.empty()) return then();
  ports_.coordination.post([this, slow = std::move(directories), then = std::move(then)]() mutable { await_verdicts(std::move(slow), std::move(then)); });
}

void ControlRequests::await_verdicts(std::vector<DirectoryHealthPtr> slow, Task then) {
  std::erase_if(slow, has_verdict);
  if (slow.empty()) return ports_.pool.run(std::move(then));
  ports_.coordination.call_after(Duration::millis(20), [this, slow = std::move(slow), then = std::move(then)]() mutable {
    await_verdicts(std::move(slow), std::move(then));
  });
}

}  // namespace quokka
