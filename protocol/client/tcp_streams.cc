#include "protocol/client/tcp_streams.h"

#include <netinet/tcp.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <utility>

#include "protocol/client/host_port.h"
#include "protocol/client/tcp_stream.h"
#include "protocol/security/tls_client.h"

namespace quokka {
namespace {

using boost::asio::ip::tcp;

using TlsSocketStream = boost::asio::ssl::stream<tcp::socket>;

// An idle replica fetch can wait for a minute. The kernel's probes notice a lost connection after 24 seconds, before the leader shrinks the ISR.
void enable_keepalive(int fd) {
  constexpr int kOn = 1, kIdleSeconds = 15, kIntervalSeconds = 3, kProbes = 3;
  (void)::setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &kIdleSeconds, sizeof kIdleSeconds);
  (void)::setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &kIntervalSeconds, sizeof kIntervalSeconds);
  (void)::setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &kProbes, sizeof kProbes);
  (void)::setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &kOn, sizeof kOn);
}

// Resolves the name and connects to its addresses in turn. Each gets its share of the time that is left, so that a silent one does not keep the
// others from being tried.
struct Attempt : std::enable_shared_from_this<Attempt> {
  Attempt(boost::asio::io_context& io, Loop& on_loop) : loop(on_loop), socket(io) {}

  void begin(NameResolver& names, const HostPort& to, Duration timeout) {
    name = to.str();
    host = to.host;
    port = to.port;
    end = loop.now() + timeout;
    timer = loop.call_after(timeout, [self = shared_from_this()] {
      self->timer = 0;
      self->finish(network_error(
          self->name, self->addresses.empty() ? "the name was not resolved within the time allowed" : "no connection within the time allowed"));
    });
    names.resolve(only_address.empty() ? to.host : only_address, [self = shared_from_this()](Result<Addresses> found) {
      if (!self->done) return;
      if (!found.ok()) return self->finish(network_error(self->name, "the name does not resolve: " + found.error().message));
      self->addresses = std::move(*found);
      self->try_next({});
    });
  }

  void try_next(const std::string& problem) {
    if (!done) return;
    if (next == addresses.size()) return finish(network_error(name, problem));
    boost::system::error_code failed;
    const auto address = boost::asio::ip::make_address(addresses[next++], failed);
    if (failed) return try_next(failed.message());
    if (next < addresses.size()) {
      const auto left = static_cast<int64_t>(addresses.size() - next) + 1;
      share_timer = loop.call_after({(end - loop.now()).us / left}, [self = shared_from_this()] {
        self->share_timer = 0;
        self->close_socket();
      });
    }
    const tcp::endpoint endpoint(address, port);
    if (receive_buffer_bytes > 0) {
      // Before the connection is made: its window is agreed upon then.
      socket.open(endpoint.protocol(), failed);
      socket.set_option(boost::asio::socket_base::receive_buffer_size(receive_buffer_bytes), failed);
    }
    socket.async_connect(endpoint, [self = shared_from_this()](const boost::system::error_code& error) {
      const bool is_late = self->share_timer == 0 && self->next < self->addresses.size();
      self->cancel(self->share_timer);
      if (!self->done) return;
      if (error || is_late) {
        self->close_socket();
        if (error == boost::asio::error::connection_refused) return self->try_next(std::string(kConnectionRefused));
        return self->try_next(is_late ? "no connection within the time allowed" : error.message());
      }
      boost::system::error_code ignored;
      self->socket.set_option(tcp::no_delay(true), ignored);
      enable_keepalive(self->socket.native_handle());
      self->tls ? self->shake_hands() : self->finish({});
    });
  }

  void shake_hands() {
    ssl_st* const session = new_client_session(*tls, host, certificate_may_name_address ? only_address : "");
    secured = std::make_shared<TlsSocketStream>(std::move(socket), session);
    secured->async_handshake(TlsSocketStream::client, [self = shared_from_this()](const boost::system::error_code& error) {
      if (!self->done) return;
      if (!error) return self->finish({});
      if (rejects_certificate(error)) return self->finish(network_error(self->name + ": SSL handshake failed", error));
      const Error failed = explain_failed_handshake(self->secured->native_handle(), error.message());
      self->finish(Error{failed.code, self->name + ": " + failed.message, failed.authentication});
    });
  }

  void close_socket() {
    boost::system::error_code ignored;
    secured ? secured->lowest_layer().close(ignored) : socket.close(ignored);
  }

  void cancel(Loop::TimerId& which) {
    if (which != 0) loop.cancel(std::exchange(which, 0));
  }

  void finish(Status status) {
    if (!done) return;
    auto called = std::move(done);
    done = nullptr;
    cancel(timer);
    cancel(share_timer);
    if (!status) {
      close_socket();
      return called(status.error());
    }
    if (secured) return called(std::unique_ptr<Stream>(std::make_unique<TcpStream<TlsSocketStream>>(std::move(secured), name)));
    called(std::unique_ptr<Stream>(std::make_unique<TcpStream<tcp::socket>>(std::make_shared<tcp::socket>(std::move(socket)), name)));
  }

  Loop& loop;
  tcp::socket socket;
  std::shared_ptr<const TlsContext> tls;
  std::shared_ptr<TlsSocketStream> secured;  // takes the socket over when it is connected
  std::string name, host;
  std::string only_address;  // empty: all addresses of the host
  bool certificate_may_name_address = false;
  uint16_t port = 0;
  int32_t receive_buffer_bytes = -1;
  Addresses addresses;
  size_t next = 0;
  MonoTime end;
  Loop::TimerId timer = 0;
  Loop::TimerId share_timer = 0;
  Function<void(Result<std::unique_ptr<Stream>>)> done;
};

}  // namespace

TcpStreams::TcpStreams(boost::asio::io_context& io, Loop& loop, NameLookups& lookups, int32_t receive_buffer_bytes,
                       std::shared_ptr<const CurrentTls> tls)
    : io_(io),
      loop_(loop),
      names_(loop, lookups),
      receive_buffer_bytes_(receive_buffer_bytes),
      tls_(std::move(tls)) {}

void TcpStreams::connect(const std::string& host, uint16_t port, Duration timeout, Function<void(Result<std::unique_ptr<Stream>>)> done) {
  connect_to_address({host, "", port}, timeout, std::move(done));
}

void TcpStreams::connect_to_address(const ResolvedServer& server, Duration timeout, Function<void(Result<std::unique_ptr<Stream>>)> done) {
  auto attempt = std::make_shared<Attempt>(io_, loop_);
  attempt->only_address = server.address;
  attempt->certificate_may_name_address = server.certificate_may_name_address;
  attempt->done = scope_.bind(std::move(done));
  attempt->receive_buffer_bytes = receive_buffer_bytes_;
  if (tls_) attempt->tls = tls_->get();
  attempt->begin(names_, {server.host, server.port}, timeout);
}

}  // namespace quokka
