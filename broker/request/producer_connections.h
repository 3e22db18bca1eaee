// Closes a KafkaJS producer's connection when its transaction is aborted.
#pragma once

#include <utility>

#include "broker/request/call.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/recent_senders.h"

namespace quokka {

// AbortFence rejects that client's batches on a connection from before an abort. A retry can make
// KafkaJS omit records, so this class closes the connection in advance, while the client is idle.
// The CoordinatorSubsystem owns it, and any connection's loop may call it.
class ProducerConnections {
 public:
  using Producer = std::pair<ProducerId, ProducerEpoch>;

  // `call` has a batch or offsets of a transaction.
  void on_write(Producer producer, Call& call) EXCLUDES(mutex_);
  // The connection that carries the abort has delivered all earlier batches, so it stays open.
  void on_abort_request(Producer producer, Call& call) EXCLUDES(mutex_);
  // `done` runs on any thread, after the connection has been closed.
  void on_abort_marker(Producer producer, Task done) EXCLUDES(mutex_);

 private:
  struct Used {
    MonoTime connected_at{};
    Loop* loop = nullptr;
    Task close;
  };

  Mutex mutex_;
  RecentSenders<Producer, Used> used_ GUARDED_BY(mutex_);
};

}  // namespace quokka
