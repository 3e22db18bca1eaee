// Takes connections that this process makes to itself. A library that opens TCP connections on its
// own, and cannot secure them, is given the port of such a listener; what it sends is then passed
// on over a Stream that can.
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

  // Listens on 127.0.0.1, on a port that the kernel picks. `io` is the context that `loop` runs;
  // both outlive this. `accepted` runs on the loop. Connections of other processes are closed at
  // once.
  static Result<std::unique_ptr<LoopbackListener>> open(boost::asio::io_context& io, Loop& loop,
                                                        OnAccepted accepted);
  // On the loop's thread, or when the loop does not run.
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
