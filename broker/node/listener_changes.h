// Applies config changes to the listeners and their security while the broker runs. It opens new
// listeners, has the advertised addresses written to /brokers/ids/<id>, from where the controller
// sends them to all brokers, and closes removed listeners. It makes one change at a time. If an
// address cannot be bound, nothing changes.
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

// ListenerSubsystem owns it and calls it on the coordination loop.
class ListenerChanges {
 public:
  struct Ports {
    CallSource& calls;
    Pool& pool;
    Loop& loop;
    // Writes the advertised addresses to this broker's registration.
    std::function<void(const std::vector<ListenerEndpoint>& advertised,
                       Function<void(Status)> done)>
        announce;
    // Called after each change, with the advertised addresses filled in.
    std::function<void(const Listeners& now)> changed;
  };

  // `open` has the open listeners as they are configured. Destroy the object only after the loop
  // and the pool have stopped.
  ListenerChanges(Listeners open, Ports ports);

  // Changes the listeners to `wanted`. Calling it again retries a change that has failed.
  void follow(const Listeners& wanted);
  // Checks whether these configs could be applied, without applying them.
  void try_out(const ConfigSnapshot& wanted, Function<void(Status)> done);

 private:
  void on_opened(Listeners now, Result<std::vector<ListenerEndpoint>> advertised);
  void finish(const Listeners& tried);

  const Ports ports_;
  Serial queue_;  // orders the calls to Ports::calls
  Listeners open_;
  Listeners wanted_;
  bool is_changing_ = false;
};

}  // namespace quokka
