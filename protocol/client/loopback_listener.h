// Accepts the connections that this process makes to itself. A library that opens its own TCP
// connections, and cannot secure them, is given the port of such a listener. Its traffic is then
// forwarded over a secured Stream.
#pragma once

#include <cstdint>
#include <memory>

#include "protocol/base/loop.h"
#include "protocol/client/stream.h"

namespace boost::asio {
class io_context;
}

namespace quokka {

class LoopbackListener {
 public:
  using OnAccepted = Function<void(std::unique_ptr<Stream>)>;

  // Listens on 127.0.0.1, on a port that the kernel picks. `io` is the context that `loop` runs,
  // and both must outlive the listener. `accepted` runs on the loop. Connections from other
  // processes are closed at once.
  static Result<std::unique_ptr<LoopbackListener>> open(boost::asio::io_context& io, Loop& loop,
                                                        OnAccepted accepted);
  // Must run on the loop's thread, or while the loop is not running.
  ~LoopbackListener();
  LoopbackListener(const LoopbackListener&) = delete;
  LoopbackListener& operator=(const LoopbackListener&) = delete;

  uint16_t port() const;

 private:
  struct Core;
  explicit LoopbackListener(std::shared_ptr<Core> core) : core_(std::move(core)) {}

  const std::shared_ptr<Core> core_;
};

}  // namespace quokka
