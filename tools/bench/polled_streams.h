// Plaintext TCP connections on a dedicated epoll set. A load generator on the broker's machine
// takes CPU time away from the broker, so these streams replace Asio's and need fewer system calls.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "protocol/client/stream.h"

namespace quokka {

class PolledStream;

// This class is used on one thread. A stream may be destroyed at any time, even by its own
// callback, but must be destroyed before this object.
class PolledStreams {
 public:
  using OnConnected = Function<void(Result<std::unique_ptr<Stream>>)>;

  PolledStreams();
  ~PolledStreams();
  PolledStreams(const PolledStreams&) = delete;
  PolledStreams& operator=(const PolledStreams&) = delete;

  // `address` is an IP address. `done` runs in wait(), or at once if the attempt cannot start.
  // There is no timeout, so the caller must limit the wait, and `done` is dropped if this object is
  // destroyed first. Fails with NETWORK_EXCEPTION, which names the address and the reason.
  void connect(const std::string& address, uint16_t port, OnConnected done);
  // Waits for events, at most until `end`, and runs their callbacks.
  void wait(MonoTime end);

 private:
  friend class PolledStream;
  struct Attempt {
    std::unique_ptr<PolledStream> stream;
    OnConnected done;
  };

  void finish_attempt(int descriptor);

  const int epoll_;
  std::map<int, Attempt> attempts_;     // connection attempts in progress, by descriptor
  std::vector<PolledStream*> streams_;  // by descriptor
  // The descriptors of streams whose write has completed. The callbacks of written_ are pending,
  // and those of told_ are being run.
  std::vector<int> written_, told_;
};

}  // namespace quokka
