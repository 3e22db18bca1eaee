// A Stream on a connected socket of Asio. Only sources that open sockets include this.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/error.hpp>
#include <boost/asio/write.hpp>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "protocol/client/stream.h"
#include "protocol/security/tls_client.h"

namespace quokka {

inline Error network_error(const std::string& where, const std::string& what) {
  return {ErrorCode::NETWORK_EXCEPTION, where + ": " + what};
}

// `Socket`: Asio's socket, or its stream of TLS after the handshake.
template <class Socket>
class TcpStream final : public Stream {
 public:
  TcpStream(std::shared_ptr<Socket> socket, std::string name)
      : socket_(std::move(socket)), name_(std::move(name)), alive_(std::make_shared<bool>(true)) {}
  ~TcpStream() override {
    *alive_ = false;
    // What was received already is decrypted later, into memory that may be gone by then.
    if constexpr (std::is_same_v<decltype(socket_->native_handle()), ssl_st*>)
      stop_session(socket_->native_handle());
    boost::system::error_code ignored;
    socket_->lowest_layer().close(ignored);
  }

  void read_some(MutableBytes into, Function<void(Result<size_t>)> done) override {
    socket_->async_read_some(
        boost::asio::buffer(into.data(), into.size()),
        [kept = socket_, alive = alive_, name = name_, called = std::move(done)](
            const boost::system::error_code& error, size_t count) mutable {
          if (!*alive) return;
          if (error == boost::asio::error::eof ||
              error == boost::asio::ssl::error::stream_truncated)
            return called(size_t{0});
          if (error) return called(network_error(name, error.message()));
          called(count);
        });
  }

  void write(std::span<const Bytes> pieces, Function<void(Status)> done) override {
    std::vector<boost::asio::const_buffer> buffers;
    buffers.reserve(pieces.size());
    for (Bytes piece : pieces) buffers.emplace_back(piece.data(), piece.size());
    boost::asio::async_write(
        *socket_, std::move(buffers),
        [kept = socket_, alive = alive_, name = name_, called = std::move(done)](
            const boost::system::error_code& error, size_t) mutable {
          if (!*alive) return;
          called(error ? Status(network_error(name, error.message())) : Status());
        });
  }

 private:
  const std::shared_ptr<Socket>
      socket_;  // operations of Asio use it until they have ended, which is later than this
  const std::string name_;
  const std::shared_ptr<bool> alive_;  // completion handlers outlive this
};

}  // namespace quokka
