#include "broker/recovery/config_reload.h"

#include <algorithm>

#include "broker/control/control_requests.h"
#include "broker/control/deletion_configs.h"
#include "coord/configs/config_store.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr size_t kRestorePlansMax = 64;

// Calls `done` on the coordination loop when the logs have the current configs.
void reload_configs(NodeContext& context, Function<void(Status)> done) {
  auto on_loaded = [&context, done = std::move(done)](const Status& status) mutable {
    if (!status || context.is_stopping())
      return done(status ? invalid_request("The broker is stopping.") : status);
    // Config changes reach the logs through the control queue, so this task runs after them.
    context.services().get<ControlRequests>().run(
        [&loop = context.loop(), done = std::move(done)]() mutable {
          loop.post([done = std::move(done)]() mutable { done({}); });
        });
  };
  context.services().get<ConfigStore>().load_all(std::move(on_loaded));
}

}  // namespace

std::optional<Status> ConfigReload::poll_plan(int64_t plan_id) {
  auto plan = std::ranges::find(plans_, plan_id, &Plan::id);
  if (plan == plans_.end()) {
    if (plans_.size() == kRestorePlansMax) plans_.erase(plans_.begin());
    plan = plans_.insert(plans_.end(), Plan{plan_id, begun_ + 1});
  }
  if (ended_ >= plan->needed_reload) return plan_result_;
  begin();
  return std::nullopt;
}

void ConfigReload::begin() {
  if (begun_ > ended_) return;
  ++begun_;
  const auto on_ended = [this](const Status& status) {
    ++ended_;
    plan_result_ = status ? check_deletion_configs(context_.services().get<ConfigStore>()) : status;
    if (!status)
      return log_error_every(Duration::seconds(30),
                             "Deletions do not resume until the configs can be read: {}",
                             status.error().message);
    succeeded_ = ended_;
    if (is_done()) on_done_();
  };
  reload_configs(context_, scope_.bind(on_ended));
}

}  // namespace quokka
