// Moves the TLS handshakes of an event loop's connections to a pool.
#pragma once

#include <utility>

#include "broker/net/turn_queue.h"
#include "protocol/base/function.h"
#include "protocol/base/loop.h"

namespace quokka {

// The key exchange and the signature of a handshake take milliseconds of CPU time. On the loop,
// they would delay the requests of connected clients. A step is the part of a handshake between two
// waits for the peer. Only one step per loop is in the pool, so that the others wait here, in the
// order of turns.
//
// A Lane owns it, and only that lane's loop calls it.
class HandshakeQueue {
 public:
  // Both outlive it.
  HandshakeQueue(Loop& loop, Pool& pool) : loop_(loop), pool_(pool) {}

  // Calls `begin` when it is this step's turn, which may be at once. `begin` calls run(), unless
  // its connection has closed by then.
  void add(WorkClass kind, Duration cost, Task begin);
  // Runs `step` on the pool. Then it destroys `step` and calls `done` with its duration, both on
  // the loop.
  void run(Task step, Function<void(Duration)> done);
  // Returns how long steps have waited for a thread of the pool since the last call. Several loops
  // share each thread, so a storm can keep all threads busy with little time for each loop.
  Duration take_pool_wait() { return std::exchange(pool_wait_, {}); }

 private:
  void begin_next();

  Loop& loop_;
  Pool& pool_;
  TurnQueue waiting_;
  bool is_running_ = false;
  Duration pool_wait_;
};

}  // namespace quokka
