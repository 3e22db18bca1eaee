// TCP connections on a dedicated epoll set, with or without TLS. A load generator on the broker's
// machine takes CPU time away from the broker, so these streams replace Asio's. They need fewer
// system calls, and with TLS they save two copies of each byte.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "protocol/client/host_port.h"
#include "protocol/client/stream.h"
#include "protocol/security/tls_context.h"

namespace quokka {

class PolledStream;

// This class is used on one thread. A stream may be destroyed at any time, even by its own
// callback, but must be destroyed before this object.
class PolledStreams {
 public:
  using OnConnected = Function<void(Result<std::unique_ptr<Stream>>)>;

  // `tls` is nullptr for plaintext. A failed handshake fails the stream's first read.
  explicit PolledStreams(std::shared_ptr<const TlsContext> tls);
  ~PolledStreams();
  PolledStreams(const PolledStreams&) = delete;
  PolledStreams& operator=(const PolledStreams&) = delete;

  // `address` is an IP address of `broker`. `done` runs in wait(), or at once if the attempt
  // cannot start.
  // There is no timeout, so the caller must limit the wait, and `done` is dropped if this object is
  // destroyed first. Fails with NETWORK_EXCEPTION, which names the address and the reason.
  void connect(const HostPort& broker, const std::string& address, OnConnected done);
  // Waits for events, at most until `end`, and runs their callbacks.
  void wait(MonoTime end);

 private:
  friend class PolledStream;
  struct Attempt {
    std::unique_ptr<PolledStream> stream;
    OnConnected done;
  };

  void finish_attempt(int descriptor);

  const std::shared_ptr<const TlsContext> tls_;
  const int epoll_;
  std::map<int, Attempt> attempts_;     // connection attempts in progress, by descriptor
  std::vector<PolledStream*> streams_;  // by descriptor
  // The descriptors of streams that have a callback to run without an event from epoll. Those of
  // deferred_ are pending, and those of running_ are being run.
  std::vector<int> deferred_, running_;
};

}  // namespace quokka
