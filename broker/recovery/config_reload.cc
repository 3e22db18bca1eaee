#include "broker/recovery/config_reload.h"

#include "broker/control/control_requests.h"
#include "broker/control/deletion_configs.h"
#include "coord/configs/config_store.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

// A peer waits 1.5 seconds for all findings.
constexpr Duration kPlanReloadTimeout = Duration::millis(700),
                   kSlowReloadKept = Duration::seconds(3);

// Calls `done` on the coordination loop when the logs have the current configs.
void reload_configs(NodeContext& context, Function<void(Status)> done) {
  auto on_loaded = [&context, done = std::move(done)](const Status& status) mutable {
    if (!status || context.is_stopping())
      return done(status ? invalid_request("The broker is stopping.") : status);
    // The logs get their new configs in this queue.
    context.services().get<ControlRequests>().run(
        [&loop = context.loop(), done = std::move(done)]() mutable {
          loop.post([done = std::move(done)]() mutable { done({}); });
        });
  };
  context.services().get<ConfigStore>().load_all(std::move(on_loaded));
}

}  // namespace

void PlanReload::run(StepDone done) {
  if (is_slow_ || context_.loop().now() < valid_until_) return done(result_);
  waiters_.push_back(std::move(done));
  if (waiters_.size() > 1) return;
  timeout_.call_after(kPlanReloadTimeout, [this] {
    is_slow_ = true;
    result_ = Error{ErrorCode::REQUEST_TIMED_OUT, "The broker is still reloading the configs."};
    tell_waiters();
  });
  reload_configs(context_, scope_.bind([this](const Status& status) {
    timeout_.cancel();
    if (std::exchange(is_slow_, false)) valid_until_ = context_.loop().now() + kSlowReloadKept;
    result_ = status ? check_deletion_configs(context_.services().get<ConfigStore>()) : status;
    tell_waiters();
  }));
}

void PlanReload::tell_waiters() {
  for (StepDone& done : std::exchange(waiters_, {})) done(result_);
}

void ConfigReload::advance() {
  if (step_ != Step::due) return;
  step_ = Step::running;
  reload_configs(context_, scope_.bind([this](const Status& status) {
    step_ = status ? Step::done : Step::due;
    if (status) return on_done_();
    log_error_every(Duration::seconds(30),
                    "Deletions do not resume until the configs can be read: {}",
                    status.error().message);
  }));
}

}  // namespace quokka
