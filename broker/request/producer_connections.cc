#include "broker/request/producer_connections.h"

namespace quokka {

void ProducerConnections::on_write(Producer producer, Call& call) {
  const MutexLock lock(mutex_);
  Used& used = used_.update(producer, call.arrived());
  if (used.connected_at < call.peer().connected_at)
    used = {call.peer().connected_at, &call.loop(), call.connection_closer()};
}

void ProducerConnections::on_abort_request(Producer producer, Call& call) {
  const MutexLock lock(mutex_);
  const Used* used = used_.find(producer);
  if (used != nullptr && used->connected_at == call.peer().connected_at) used_.take(producer);
}

void ProducerConnections::on_abort_marker(Producer producer, Task done) {
  Used used;
  {
    const MutexLock lock(mutex_);
    used = used_.take(producer);
  }
  if (used.loop == nullptr) return done();
  used.loop->post([close = std::move(used.close), done = std::move(done)]() mutable {
    close();
    done();
  });
}

}  // namespace quokka
