#include "broker/net/handshake_queue.h"

#include <utility>

namespace quokka {

void HandshakeQueue::add(WorkClass kind, Duration cost, Task begin) {
  waiting_.add(kind, cost, std::move(begin));
  begin_next();
}

void HandshakeQueue::begin_next() {
  while (!is_running_ && !waiting_.empty()) waiting_.take()();
}

void HandshakeQueue::run(Task step, Function<void(Duration)> done) {
  is_running_ = true;
  pool_.run([this, &loop = loop_, queued = loop_.now(), step = std::move(step),
             done = std::move(done)]() mutable {
    const MonoTime began = loop.now();
    step();
    const Duration took = loop.now() - began;
    loop.post([this, took, waited = began - queued, step = std::move(step),
               done = std::move(done)]() mutable {
      step = Task();
      waiting_.on_ended(took);
      pool_wait_ = pool_wait_ + waited;
      is_running_ = false;
      done(took);
      begin_next();
    });
  });
}

}  // namespace quokka
