// The configuration in force. A change of any source makes a new immutable snapshot; an older one stays as it is for those who still hold it.
//
// Code that needs a value that may change calls get() each time, or is told by on_change(). It does not store the value.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "broker/config/broker_config.h"
#include "protocol/base/current.h"
#include "protocol/base/function.h"

namespace quokka {

struct ConfigSnapshot {
  ConfigSources sources;
  BrokerConfig config;  // computed from them, and what the start found out: the broker's id, the ports that it listens on
};
using ConfigSnapshotPtr = std::shared_ptr<const ConfigSnapshot>;

class Configuration {
 public:
  explicit Configuration(ConfigSnapshot first) : current_(std::make_shared<const ConfigSnapshot>(std::move(first))) {}

  // Any thread. Never null.
  ConfigSnapshotPtr get() const { return current_.get(); }

  // The two below are called by one thread at a time. `changed` runs within set(), when get() already returns the new snapshot. What
  // it captures must outlive this.
  void on_change(Function<void(const ConfigSnapshotPtr& now)> changed) { listeners_.push_back(std::move(changed)); }
  void set(ConfigSnapshot now);

  // What has to be tried out before settings are stored: whether listeners can be opened, and key stores be read. `done` may be called at once or
  // later, on the loop that called try_out(). Set before anybody asks.
  using Trial = std::function<void(const ConfigSnapshot& wanted, Function<void(Status)> done)>;
  void on_trial(Trial trial) { trial_ = std::move(trial); }
  // On the loop of coordination.
  void try_out(const ConfigSnapshot& wanted, Function<void(Status)> done) const {
    if (!trial_) return done({});
    trial_(wanted, std::move(done));
  }

 private:
  Current<ConfigSnapshot> current_;
  std::vector<Function<void(const ConfigSnapshotPtr&)>> listeners_;
  Trial trial_;
};

}  // namespace quokka
