#include <cerrno>
#include <utility>

#include "broker/net/event_loop.h"
#include "broker/net/transport.h"
#include "protocol/security/tls_socket.h"

namespace quokka {
namespace {

// Runs TLS over the socket of a plain transport, which handles readiness and closes the socket.
class TlsTransport final : public Transport {
 public:
  TlsTransport(EventLoop& loop, int fd, bool is_v6, std::shared_ptr<const TlsContext> context)
      : loop_(loop), plain_(make_plain_transport(loop, fd, is_v6)), tls_(std::move(context), fd) {}

  IoResult read(std::span<const iovec> into) override {
    const TlsSocket::Moved moved = tls_.read(into);
    read_wants_write_ = moved.kind == TlsSocket::Moved::Kind::wants_write;
    return result_of(moved);
  }
  IoResult write(std::span<const iovec> from, bool /*more*/) override {
    const TlsSocket::Moved moved = tls_.write(from);
    write_wants_read_ = moved.kind == TlsSocket::Moved::Kind::wants_read;
    return result_of(moved);
  }
  IoResult send_file(int fd, int64_t position, size_t length) override {
    return result_of(tls_.send_file(fd, position, length));
  }
  bool can_send_file() const override { return tls_.can_send_file(); }

  void wait_readable(Task ready) override {
    if (tls_.has_read_ahead()) return loop_.post(std::move(ready));
    read_wants_write_ ? plain_->wait_writable(std::move(ready))
                      : plain_->wait_readable(std::move(ready));
  }
  void wait_writable(Task ready) override {
    write_wants_read_ ? plain_->wait_readable(std::move(ready))
                      : plain_->wait_writable(std::move(ready));
  }

  bool peer_has_closed() const override { return plain_->peer_has_closed(); }
  void end_writing() override {
    tls_.end_writing();
    plain_->end_writing();
  }
  void close() override {
    tls_.end_writing();
    plain_->close();
  }
  std::string local_address() const override { return plain_->local_address(); }
  bool has_handshake() const override { return true; }
  IoResult handshake() override {
    const TlsSocket::Moved moved = tls_.handshake();
    read_wants_write_ = moved.kind == TlsSocket::Moved::Kind::wants_write;
    return result_of(moved);
  }
  std::optional<DistinguishedName> peer_name() const override { return tls_.peer_name(); }
  std::string problem() const override { return tls_.problem(); }

 private:
  static IoResult result_of(const TlsSocket::Moved& moved) {
    switch (moved.kind) {
      case TlsSocket::Moved::Kind::moved:
        return {IoResult::Kind::moved, moved.bytes, 0};
      case TlsSocket::Moved::Kind::ended:
        return {IoResult::Kind::ended, 0, 0};
      case TlsSocket::Moved::Kind::failed:
        return {IoResult::Kind::failed, 0, EPROTO};
      default:
        return {IoResult::Kind::would_block, 0, 0};
    }
  }

  EventLoop& loop_;
  const std::unique_ptr<Transport> plain_;
  TlsSocket tls_;
  bool read_wants_write_ = false, write_wants_read_ = false;
};

}  // namespace

std::unique_ptr<Transport> make_tls_transport(EventLoop& loop, int fd, bool is_v6,
                                              std::shared_ptr<const TlsContext> context) {
  return std::make_unique<TlsTransport>(loop, fd, is_v6, std::move(context));
}

}  // namespace quokka
