// One of the controller's periodic tasks for a link.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "coord/link/command.h"
#include "protocol/base/async.h"
#include "protocol/base/log.h"
#include "protocol/base/loop.h"

namespace quokka::links {

// At most one run is in progress. LinkSupervisor owns it, and it runs on the coordination loop.
class SyncTask {
 public:
  using Done = Function<void(Status)>;

  SyncTask(std::string link, std::string name, Loop& loop, std::function<Async<Status>()> work)
      : link_(std::move(link)),
        name_(std::move(name)),
        loop_(loop),
        work_(std::move(work)),
        succeeded_at_(loop.now()),
        scope_(loop) {}

  // Begins a run unless one is in progress.
  void run_if_idle() {
    if (!is_running_) begin();
  }
  // Returns the result of a run that begins after this call. The run outlasts a cancellation.
  Async<Status> run() {
    Awaited<Status> ended(loop_);
    waiting_.emplace_back(ended.callback());
    run_if_idle();
    co_return co_await ended;
  }
  // The link does not need the task at present, so its age does not grow.
  void skip() {
    succeeded_at_ = loop_.now();
    error_.clear();
    has_succeeded_ = false;
  }
  SyncReport report() const {
    return {name_, (loop_.now() - succeeded_at_).to_millis(), error_, has_succeeded_};
  }

 private:
  void begin() {
    is_running_ = true;
    spawn(scope_, work_(),
          [this, served = std::exchange(waiting_, {})](const Status& status) mutable {
            is_running_ = false;
            if (status) {
              skip();
              has_succeeded_ = true;
            } else if (error_ != status.error().message) {
              error_ = status.error().message;
              log_warn_every_for(link_ + name_, Duration::seconds(30),
                                 "Link {} cannot copy {}, and retries: {}", link_, name_, error_);
            }
            for (Done& done : served) done(status);
            if (!waiting_.empty()) run_if_idle();
          });
  }

  const std::string link_, name_;
  Loop& loop_;
  const std::function<Async<Status>()> work_;
  bool is_running_ = false, has_succeeded_ = false;
  std::vector<Done> waiting_;
  MonoTime succeeded_at_;
  std::string error_;
  Scope scope_;
};

}  // namespace quokka::links
