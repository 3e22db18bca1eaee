#include "broker/recovery/config_reload.h"

#include "broker/control/control_requests.h"
#include "coord/configs/config_store.h"
#include "protocol/base/log.h"

namespace quokka {

void ConfigReload::advance() {
  if (step_ != Step::due) return;
  step_ = Step::running;
  const auto on_loaded = [this](const Status& status) {
    if (!status) {
      step_ = Step::due;
      return log_error_every(Duration::seconds(30),
                             "Deletions do not resume until the configs can be read: {}",
                             status.error().message);
    }
    Task release = scope_.bind([this] {
      step_ = Step::done;
      on_done_();
    });
    // The logs get their new configs in this queue.
    context_.services().get<ControlRequests>().run(
        [&loop = context_.loop(), release = std::move(release)]() mutable {
          loop.post(std::move(release));
        });
  };
  context_.services().get<ConfigStore>().load_all(scope_.bind(on_loaded));
}

}  // namespace quokka
