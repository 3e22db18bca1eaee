// Lets the listeners and their security follow the settings while the broker runs: opens those that
// are new, has the advertised addresses written into /brokers/ids/<id>, from where the controller
// tells all brokers, and closes those that are gone. One change at a time. An address that cannot
// be had changes nothing.
#pragma once

#include <functional>
#include <vector>

#include "broker/config/configuration.h"
#include "broker/config/listeners.h"
#include "broker/subsystem/ports.h"
#include "protocol/base/function.h"
#include "protocol/base/loop.h"
#include "protocol/base/result.h"
#include "protocol/base/serial.h"

namespace quokka {

// On the loop of coordination.
class ListenerChanges {
 public:
  struct Ports {
    CallSource& calls;
    Pool& pool;
    Loop& loop;
    // Writes what is advertised into the registration of this broker.
    std::function<void(const std::vector<ListenerEndpoint>& advertised,
                       Function<void(Status)> done)>
        announce;
    // Called after each change, with the advertised addresses filled in.
    std::function<void(const Listeners& now)> changed;
  };

  // `open`: the listeners that are open, as the settings have them. Destroyed when neither the loop
  // nor the pool runs.
  ListenerChanges(Listeners open, Ports ports);

  // The settings changed, or are to be tried once more. They have these listeners now.
  void follow(const Listeners& wanted);
  // Whether the listeners could follow these settings.
  void try_out(const ConfigSnapshot& wanted, Function<void(Status)> done);

 private:
  void on_opened(Listeners now, Result<std::vector<ListenerEndpoint>> advertised);
  void finish(const Listeners& tried);

  const Ports ports_;
  Serial queue_;  // of calls to Ports::calls
  Listeners open_;
  Listeners wanted_;
  bool is_changing_ = false;
};

}  // namespace quokka
