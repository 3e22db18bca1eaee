// A Stream on a connected Asio socket. Only source files that open sockets include this header.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/error.hpp>
#include <boost/asio/write.hpp>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "protocol/base/scope.h"
#include "protocol/client/stream.h"
#include "protocol/security/tls_client.h"

namespace quokka {

inline Error network_error(const std::string& where, const std::string& what) {
  return {ErrorCode::NETWORK_EXCEPTION, where + ": " + what};
}

inline bool rejects_certificate(const boost::system::error_code& error) {
  return error.category() == boost::asio::error::get_ssl_category() &&
         is_certificate_alert(error.value());
}

// With TLS 1.3, a client learns only after its handshake that its certificate was rejected.
inline Error network_error(const std::string& where, const boost::system::error_code& error) {
  if (!rejects_certificate(error)) return network_error(where, error.message());
  return {ErrorCode::NETWORK_EXCEPTION,
          where + ": the server rejects the TLS certificate: " + error.message(),
          AuthenticationFailure::rejected};
}

// `Socket` is an Asio socket, or an Asio TLS stream that has completed its handshake.
template <class Socket>
class TcpStream final : public Stream {
 public:
  TcpStream(std::shared_ptr<Socket> socket, std::string name)
      : socket_(std::move(socket)), name_(std::move(name)) {}
  ~TcpStream() override {
    // Otherwise bytes that were already received would be decrypted later, into a buffer that may
    // have been freed.
    if constexpr (std::is_same_v<decltype(socket_->native_handle()), ssl_st*>)
      stop_session(socket_->native_handle());
    boost::system::error_code ignored;
    socket_->lowest_layer().close(ignored);
  }

  void abandon() override {
    boost::system::error_code ignored;
    socket_->lowest_layer().set_option(boost::asio::socket_base::linger(true, 0), ignored);
  }

  void read_some(MutableBytes into, Function<void(Result<size_t>)> done) override {
    socket_->async_read_some(
        boost::asio::buffer(into.data(), into.size()),
        scope_.bind([kept = socket_, name = name_, called = std::move(done)](
                        const boost::system::error_code& error, size_t count) mutable {
          if (error == boost::asio::error::eof ||
              error == boost::asio::ssl::error::stream_truncated)
            return called(size_t{0});
          if (error) return called(network_error(name, error));
          called(count);
        }));
  }

  void write(std::span<const Bytes> pieces, Function<void(Status)> done) override {
    std::vector<boost::asio::const_buffer> buffers;
    buffers.reserve(pieces.size());
    for (Bytes piece : pieces) buffers.emplace_back(piece.data(), piece.size());
    // A write has several steps. None may begin after the stream is destroyed, because TLS would
    // copy from pieces that have been freed.
    auto next_step = [open = scope_.ticket()](const boost::system::error_code& error, size_t sent) {
      return open.is_valid() ? boost::asio::transfer_all()(error, sent) : 0;
    };
    boost::asio::async_write(
        *socket_, std::move(buffers), std::move(next_step),
        scope_.bind([kept = socket_, name = name_, called = std::move(done)](
                        const boost::system::error_code& error, size_t) mutable {
          called(error ? Status(network_error(name, error)) : Status());
        }));
  }

 private:
  // Pending Asio operations share the socket, because they may outlive this object.
  const std::shared_ptr<Socket> socket_;
  const std::string name_;
  Scope scope_;
};

}  // namespace quokka
