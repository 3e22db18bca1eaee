// Listeners and their connections: turns bytes from clients into Calls for a handler, and answers into bytes, within limits.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/metrics/registry.h"
#include "broker/net/event_loop.h"
#include "broker/net/server_settings.h"
#include "broker/request/call.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

class ClientLoads;
class Refusals;

class ColdReadPool;

class Server {
 public:
  // All outlive it, and the loops are stopped before it is destroyed.
  struct Ports {
    EventLoops& loops;
    Pool& pool;
    ColdReadPool& cold_reads;
    CallHandler& handler;
    Registry& metrics;
    Refusals* refusals = nullptr;  // records the clients that are refused; may be nullptr
    ClientLoads* loads = nullptr;  // records the clients that saturate a loop; may be nullptr
    Pool& handshake_pool = pool;   // runs the TLS handshakes
  };

  Server(ServerSettings settings, ServedKeys served, Ports ports);
  ~Server();

  // Makes `wanted` the listeners, before start() or later. Those that are open already stay as they are, with their connections. Others are bound,
  // and accept connections from start() on. Those that are not wanted any more go on until close_removed_listeners(). Returns the port of each. An
  // error names the address and what to do; then nothing has changed. Blocks while names are looked up. One thread at a time, not a loop.
  Result<std::vector<uint16_t>> set_listeners(const std::vector<ListenerSettings>& wanted);
  // Whether set_listeners() would succeed now. As there, but it changes nothing.
  Status try_listeners(const std::vector<ListenerSettings>& wanted);
  // Closes the listeners that set_listeners() left out. The connections of one whose name is gone answer what is in flight and close, at the latest
  // after `deadline`; those of one that has another address now go on. By the thread that calls set_listeners().
  void close_removed_listeners(Duration deadline);

  // Accepts connections. Unless `first` is empty, requests of other APIs wait until admit_all(), and no more is read from a connection whose request
  // waits.
  void start(ServedKeys first = {});
  // Any thread, after start().
  void admit_all();

  // Any thread. Stops accepting and reading, answers what is in flight, closes; what is not answered by `deadline` from now is cut off.
  // `done` runs once, on a loop.
  void stop(Duration deadline, Task done);

  // Any thread. New connections are spread over so many event loops, at most one for each processor. Loops are added if necessary; connections stay
  // where they are.
  void use_loops(int count);

  // Any thread: limits that change while the server runs.
  void set_connection_limits(ConnectionSettings settings);
  // connection_creation_rate of a canonical_ip_address, or of all that have none of their own; without a value there is no limit.
  void set_ip_connection_rate(const std::optional<std::string>& address, std::optional<int32_t> per_second);

  // Any thread.
  size_t connections() const;
  int64_t queued_request_bytes() const;

 private:
  struct Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quokka
