#include "broker/node/listener_changes.h"

#include <utility>

#include "protocol/base/log.h"

namespace quokka {

ListenerChanges::ListenerChanges(Listeners open, Ports ports)
    : ports_(std::move(ports)), queue_(ports_.pool), open_(std::move(open)), wanted_(open_) {}

void ListenerChanges::follow(const Listeners& wanted) {
  wanted_ = wanted;
  queue_.run([this] { ports_.calls.follow_security(); });
  if (is_changing_ || wanted_ == open_) return;
  is_changing_ = true;
  queue_.run([this, to = wanted_] {
    auto advertised = ports_.calls.set_listeners(to);
    ports_.loop.post([this, to, advertised = std::move(advertised)]() mutable {
      on_opened(std::move(to), std::move(advertised));
    });
  });
}

void ListenerChanges::on_opened(Listeners now, Result<std::vector<ListenerEndpoint>> advertised) {
  if (!advertised) {
    log_error("The listeners stay as they are, because those in the settings cannot be opened: {}",
              advertised.error().message);
    return finish(now);
  }
  open_ = now;
  ports_.announce(*advertised,
                  [this, now, advertised = *advertised](const Status& written) mutable {
                    if (written)
                      queue_.run([this] { ports_.calls.close_removed_listeners(); });
                    else
                      log_error(
                          "Removed listeners stay open, because the addresses of the new ones "
                          "could not be registered: {}",
                          written.error().message);
                    const Listeners tried = now;
                    now.advertised = std::move(advertised);
                    log_info("The listeners changed: {}", now.str());
                    ports_.changed(now);
                    finish(tried);
                  });
}

// The settings may have changed again meanwhile.
void ListenerChanges::finish(const Listeners& tried) {
  is_changing_ = false;
  if (wanted_ != tried) follow(Listeners(wanted_));
}

void ListenerChanges::try_out(const ConfigSnapshot& wanted, Function<void(Status)> done) {
  const bool changes = wanted.config.listeners != wanted_;
  if (changes)
    if (Status kept = check_protocols_stay(open_, wanted.config.listeners); !kept)
      return done(std::move(kept));
  queue_.run([this, changes, wanted, done = std::move(done)]() mutable {
    Status possible = ports_.calls.try_security(wanted);
    if (possible && changes)
      possible = ports_.calls.try_listeners(wanted.config.listeners, wanted.sources);
    ports_.loop.post([done = std::move(done), possible = std::move(possible)]() mutable {
      done(std::move(possible));
    });
  });
}

}  // namespace quokka
