// TCP streams over Asio, with TLS if wanted.
#pragma once

#include "protocol/base/scope.h"
#include "protocol/client/name_resolver.h"
#include "protocol/client/stream.h"
#include "protocol/security/current_tls.h"

namespace boost::asio {
class io_context;
}

namespace quokka {

// Makes the streams of one loop; lives at least as long as the loop runs.
class TcpStreams final : public Streams {
 public:
  // `io` is the context that `loop` runs (EventLoop::io_context()). `receive_buffer_bytes` is that of each socket in the kernel; unless above 0, the
  // kernel sizes it by the speed of the connection. `tls`: nullptr for plain TCP.
  TcpStreams(boost::asio::io_context& io, Loop& loop, NameLookups& lookups = NameLookups::shared(), int32_t receive_buffer_bytes = -1,
             std::shared_ptr<const CurrentTls> tls = nullptr);

  void connect(const std::string& host, uint16_t port, Duration timeout, Function<void(Result<std::unique_ptr<Stream>>)> done) override;

  // One of the addresses of a ZooKeeper host name.
  struct ResolvedServer {
    std::string host, address;
    uint16_t port = 0;
    bool certificate_may_name_address = false;  // instead of the host
  };
  // Like connect, but it tries only this address.
  void connect_to_address(const ResolvedServer& server, Duration timeout, Function<void(Result<std::unique_ptr<Stream>>)> done);

 private:
  boost::asio::io_context& io_;
  Loop& loop_;
  NameResolver names_;
  const int32_t receive_buffer_bytes_;
  const std::shared_ptr<const CurrentTls> tls_;
  Scope scope_;
};

}  // namespace quokka
