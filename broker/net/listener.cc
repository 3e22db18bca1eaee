#include "broker/net/listener.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <cstring>

#include "broker/net/advertised_address.h"
#include "broker/net/connection.h"
#include "broker/net/listening_sockets.h"
#include "broker/net/turn_queue.h"
#include "broker/request/authentication.h"
#include "protocol/base/log.h"
#include "protocol/security/current_tls.h"

namespace quokka {
namespace {

using boost::asio::ip::tcp;

constexpr int64_t kScreenedMax = 256;
constexpr Duration kRetry = Duration::millis(50);
constexpr size_t kClosingLaterMax = 1000;  // connections of addresses that make them too fast
constexpr Duration kRefusalsLogged = Duration::seconds(60);
constexpr int64_t kKeptForLogsMin = 32, kKeptForLogsMax = 16384;  // descriptors

struct PeerAddress {
  std::string text;
  uint16_t port = 0;
};

// IPv4 in IPv6 is shown as IPv4, so that overrides by address and log lines mean the same client.
PeerAddress address_of(const sockaddr_storage& from) {
  char text[INET6_ADDRSTRLEN] = "";
  if (from.ss_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in&>(from);
    inet_ntop(AF_INET, &v4.sin_addr, text, sizeof text);
    return {text, ntohs(v4.sin_port)};
  }
  const auto& v6 = reinterpret_cast<const sockaddr_in6&>(from);
  if (IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr))
    inet_ntop(AF_INET, v6.sin6_addr.s6_addr + 12, text, sizeof text);
  else
    inet_ntop(AF_INET6, &v6.sin6_addr, text, sizeof text);
  return {text, ntohs(v6.sin6_port)};
}

// What is recorded of a connection that was refused because of a limit.
Refusal refusal_of(const std::string& address, const ConnectionLimits::Admission& refused) {
  const std::string limit = std::to_string(refused.limit);
  if (refused.kind == ConnectionLimits::Admission::Kind::too_many)
    return {address, "", "", "A connection was refused, because the address has " + limit + " already.",
            "Close connections that the client does not use, or raise max.connections.per.ip."};
  return {address, "", "", "A connection was refused, because the address makes more than " + limit + " new ones a second.",
          "Have the client keep its connections, or raise connection_creation_rate (kafka-configs.sh, entity type ips)."};
}

bool has_backlog(int listening) {
  pollfd waiting{listening, POLLIN, 0};
  return ::poll(&waiting, 1, 0) != 0;
}

}  // namespace

struct Listener::Socket {
  explicit Socket(boost::asio::io_context& io) : acceptor(io) {}
  tcp::acceptor acceptor;
  std::optional<MonoTime> full_since;  // since when max.connections has kept its backlog waiting
};

Listener::Listener(ListenerSettings settings, const ServerSettings& server, std::vector<Lane*> lanes, Lane& home,
                   std::shared_ptr<ConnectionLimits> limits, std::shared_ptr<PendingLogins> logins)
    : settings_(std::move(settings)),
      server_(server),
      lanes_(std::move(lanes)),
      home_(home),
      limits_(std::move(limits)),
      logins_(std::move(logins)),
      screened_(std::make_shared<PendingLogins>(std::clamp<int64_t>(server.open_files_max / 16, 1, kScreenedMax), server.screening_min)) {}

Listener::~Listener() = default;

Status Listener::bind(bool shares_port, bool listens) {
  ListeningOptions options;
  options.backlog = server_.socket_listen_backlog_size;
  options.receive_buffer_bytes = server_.socket_receive_buffer_bytes;
  options.send_buffer_bytes = server_.socket_send_buffer_bytes;
  options.one_family = settings_.one_family;
  options.shares_port = shares_port;
  options.listens = listens;
  const std::string place = host_and_port(settings_.host, settings_.port);
  Result<ListeningSockets> opened = open_listening_sockets(settings_.host, settings_.port, options);
  if (!opened) return Error{opened.code(), "listener " + settings_.name + " cannot listen on " + place + ": " + opened.error().message};
  for (const std::string& address : opened->absent)
    log_info("Listener {} does not listen on {}, to which {} resolves: this machine does not have that address", settings_.name, address,
             settings_.host);
  for (ListeningSocket& each : opened->sockets) {
    auto socket = std::make_unique<Socket>(home_.loop.io_context());
    boost::system::error_code error;
    socket->acceptor.assign(each.is_v6 ? tcp::v6() : tcp::v4(), each.fd.get(), error);
    if (error) return Error{ErrorCode::UNKNOWN_SERVER_ERROR, "listener " + settings_.name + " cannot listen on " + place + ": " + error.message()};
    each.fd.release();
    sockets_.push_back(std::move(socket));
  }
  port_ = opened->port;
  return {};
}

void Listener::share_port(bool shares) {
  const int value = shares ? 1 : 0;
  MutexLock lock(sockets_mutex_);
  for (const auto& socket : sockets_)
    if (socket->acceptor.is_open()) setsockopt(socket->acceptor.native_handle(), SOL_SOCKET, SO_REUSEPORT, &value, sizeof value);
}

void Listener::start() {
  if (std::exchange(started_, true)) return;
  for (const auto& socket : sockets_) wait(*socket);
}

void Listener::stop() {
  stopped_ = true;
  boost::system::error_code ignored;
  MutexLock lock(sockets_mutex_);
  for (const auto& socket : sockets_) socket->acceptor.close(ignored);
}

// Sockets live as long as the listener.
void Listener::wait(Socket& socket) {
  if (stopped_) return;
  socket.acceptor.async_wait(tcp::acceptor::wait_read, [weak = weak_from_this(), &socket](const boost::system::error_code& error) {
    const auto self = weak.lock();
    if (!self || self->stopped_) return;
    if (error) return self->try_again_later(socket, kRetry);
    // A socket stops counting as full once there is room and its backlog is empty, as this socket's was during the wait. Room alone is
    // not enough, because a broker's connection at the end of a long backlog would not get one of the few places that become free.
    for (const auto& each : self->sockets_) {
      if (each->full_since && self->has_room() && (each.get() == &socket || !has_backlog(each->acceptor.native_handle()))) each->full_since.reset();
    }
    self->accept_in_turn(socket);
  });
}

void Listener::try_again_later(Socket& socket, Duration pause) {
  home_.loop.call_after(pause, [weak = weak_from_this(), &socket] {
    if (auto self = weak.lock(); self && !self->stopped_) self->accept_in_turn(socket);
  });
}

void Listener::pause_for_limit(Socket& socket, Duration pause) {
  home_.server.connections->on_accept_paused(settings_.name, pause);
  try_again_later(socket, pause);
}

bool Listener::has_room() const { return !limits_->is_full(settings_.name) && !logins_->is_full(settings_.name); }

// Closes a connection that has not logged in, to make room for a new one. The old one may still be open for a moment when the new one is accepted.
bool Listener::make_room() const {
  const bool is_own_limit = logins_->is_full(settings_.name) || limits_->has_own_limit_reached(settings_.name);
  const std::optional<std::string> closed = logins_->close_oldest(is_own_limit ? settings_.name : "", home_.loop.now());
  if (closed)
    log_warn_every(
        kRefusalsLogged,
        "Listener {} closes connections that have not logged in, the oldest first, because new ones need their places. One of them was from "
        "{}",
        settings_.name, *closed);
  else
    log_warn_every(kRefusalsLogged, "Listener {} does not accept new connections: {} is reached. New clients wait until others {}", settings_.name,
                   logins_->is_full(settings_.name) ? "quokka.connections.unauthenticated.max" : "max.connections",
                   logins_->is_full(settings_.name) ? "have logged in"
                   : is_shared_with_brokers()       ? "disconnect, or are disconnected if that takes long, so that brokers can connect"
                                                    : "disconnect");
  return closed.has_value();
}

// The clients that wait or are rejected are usually not the cause, so this records who holds the connections.
void Listener::note_limit_reached(const std::string& limit) {
  if (home_.loop.now() < notes_limit_again_at_) return;
  notes_limit_again_at_ = home_.loop.now() + Duration::seconds(1);
  const std::string address = limits_->dominant_address();
  const std::string cause = "Listener " + settings_.name + " could not serve new clients, because the broker had reached " + limit + ". ";
  if (address.empty()) return home_.server.note_refusal({"", "", "", cause + "No address held a quarter of the connections.", "Raise that limit, or add brokers."});
  home_.server.note_refusal({address, "", "", cause + "This address held the most connections, and at least a quarter of them.",
                             "If an application there leaks connections, stop it. Otherwise raise the limit. max.connections.per.ip contains "
                             "the next leak, but it also applies to brokers at that address."});
}

// True once max.connections has kept new connections waiting for so long that a broker among them must get its chance.
bool Listener::has_waited_for_room(Socket& socket) {
  if (!may_screen() || logins_->is_full(settings_.name)) return false;
  if (!socket.full_since) socket.full_since = home_.loop.now();
  return home_.loop.now() - *socket.full_since >= server_.screening_delay;
}

void Listener::accept_in_turn(Socket& socket) {
  const WorkClass kind = limits_->is_protected(settings_.name) ? WorkClass::admin : WorkClass::handshake;
  home_.loop.turns().add(kind, ConnectionTurns::kTurnMax, [weak = weak_from_this(), &socket] {
    if (auto self = weak.lock(); self && !self->stopped_) self->accept_some(socket);
  });
}

void Listener::accept_some(Socket& socket) {
  const MonoTime began = home_.loop.now();
  do {
    // Those that wait in the backlog are not refused: they get their turn later.
    bool is_screened = false;
    const bool is_full = !has_room();
    if (is_full || screened_->is_full(settings_.name)) {
      if (!has_backlog(socket.acceptor.native_handle())) return wait(socket);
      if (screened_->is_full(settings_.name) && !screened_->close_oldest(settings_.name, home_.loop.now())) return pause_for_limit(socket, kRetry);
      is_screened = is_full && !make_room();
      if (is_screened && limits_->is_full(settings_.name)) note_limit_reached("max.connections");
      if (is_screened && !has_waited_for_room(socket)) return pause_for_limit(socket, kRetry);
    }
    if (accepts_again_at_ > MonoTime())
      if (const Duration pause = accepts_again_at_ - home_.loop.now(); pause > Duration()) return pause_for_limit(socket, pause);
    const int failed = accept_one(socket, is_screened);
    if (failed == 0) continue;
    switch (judge_accept(failed)) {
      case AcceptFailure::none_waits:
        return wait(socket);
      case AcceptFailure::of_one_client:
        break;
      case AcceptFailure::lasting:
        log_error_every(Duration::seconds(10), "Listener {} cannot accept connections: {}", settings_.name, explain_accept(failed));
        return try_again_later(socket, kRetry);
    }
  } while (home_.loop.now() - began < ConnectionTurns::kTurnMax);
  if (socket.full_since && has_backlog(socket.acceptor.native_handle())) return accept_in_turn(socket);
  wait(socket);
}

void Listener::warn_of_redirect(int fd, const std::string& client) {
  sockaddr_storage local{};
  socklen_t length = sizeof local;
  if (advertised_.empty() || getsockname(fd, reinterpret_cast<sockaddr*>(&local), &length) != 0) return;
  std::string warning = redirect_warning(told_, advertised_, address_of(local).text);
  if (!warning.empty()) log_warn_every_for(client, Duration::seconds(3600), "Client {} {}", client, warning);
}

// The kernel gives the lowest free descriptor: its number tells how many are taken at least, by whomever. A new segment, checkpoint or connection to
// another broker must still find one when clients have taken their share.
bool Listener::is_beyond_share(int fd, bool may_be_broker) const {
  const int64_t all = server_.open_files_max;
  if (all < 0) return false;  // not known
  int64_t kept = std::clamp(all / 4, kKeptForLogsMin, kKeptForLogsMax);
  if (may_be_broker) kept /= 2;
  if (fd < all - kept) return false;
  // If logs have taken nearly all themselves, they and the connections get half of the rest each: without connections nobody could use the logs.
  const int64_t connections = limits_->total(), taken_by_others = std::max<int64_t>(fd - connections, 0);
  return connections >= (all - taken_by_others) / 2;
}

// A client reconnects as soon as its connection is closed, so this keeps it open for a while.
void Listener::close_later(Descriptor fd, Duration wait) {
  if (*closing_later_ >= kClosingLaterMax) return;
  ++*closing_later_;
  home_.loop.call_after(wait, [count = closing_later_, held = std::move(fd)] { --*count; });
}

// `connection` is set and used on its loop.
std::shared_ptr<void> Listener::await_login(const Peer& peer, Loop& loop, std::shared_ptr<std::weak_ptr<Connection>> connection) const {
  if (!settings_.tls && !settings_.sasl && !peer.is_screened) return nullptr;
  return (peer.is_screened ? screened_ : logins_)->add(settings_.name, peer.address, home_.loop.now(), [&loop, connection = std::move(connection)] {
    loop.post([connection] {
      if (const auto silent = connection->lock()) silent->close("the client had not logged in when another connection needed the place");
    });
  });
}

// Returns errno, or 0: a connection was accepted, if only to be refused.
int Listener::accept_one(Socket& socket, bool is_screened) {
  sockaddr_storage from{};
  socklen_t length = sizeof from;
  Descriptor fd(::accept4(socket.acceptor.native_handle(), reinterpret_cast<sockaddr*>(&from), &length, SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (fd.get() < 0) return errno;
  PeerAddress address = address_of(from);
  const bool has_own_listener = limits_->is_protected(settings_.name);
  if (is_beyond_share(fd.get(), has_own_listener)) {
    log_error_every(Duration::seconds(10),
                    "Connection from {} on {} refused{}: Too many open files. Of the {} file descriptors, those that are free are reserved for "
                    "logs. Raise the limit (ulimit -n) or close idle clients",
                    address.text, settings_.name, may_screen() ? ", unless it is a broker's" : "", server_.open_files_max);
    note_limit_reached("its limit of open files (ulimit -n)");
    if (!may_screen() || is_beyond_share(fd.get(), true)) return 0;
    is_screened = true;
  }
  ConnectionLimits::Admission admission = limits_->admit(settings_.name, address.text, home_.loop.now(), is_screened);
  if (!admission.place) home_.server.note_refusal(refusal_of(address.text, admission));
  switch (admission.kind) {
    case ConnectionLimits::Admission::Kind::too_many:
      log_warn_every_for(address.text, kRefusalsLogged,
                         "Connection from {} refused: this address has reached the maximum of {} connections (max.connections.per.ip)", address.text,
                         admission.limit);
      return 0;
    case ConnectionLimits::Admission::Kind::too_fast:
      log_warn_every_for(address.text, kRefusalsLogged,
                         "Connection from {} refused: this address makes more than {} new connections a second (connection_creation_rate)",
                         address.text, admission.limit);
      close_later(std::move(fd), admission.wait);
      return 0;
    case ConnectionLimits::Admission::Kind::admitted:
      break;
  }
  if (admission.wait > Duration()) {
    accepts_again_at_ = home_.loop.now() + admission.wait;
    log_warn_every(kRefusalsLogged, "Listener {} delays new connections: max.connection.creation.rate is reached", settings_.name);
  }
  int on = 1;
  setsockopt(fd.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt(fd.get(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);

  warn_of_redirect(fd.get(), address.text);

  auto peer = std::make_shared<Peer>();
  peer->address = address.text;
  peer->port = address.port;
  peer->listener = settings_.name;
  peer->principal = "User:ANONYMOUS";
  peer->inter_broker = settings_.inter_broker;
  peer->may_be_broker = settings_.takes_brokers;
  peer->connected_at = home_.loop.now();
  peer->has_own_listener = has_own_listener;
  peer->is_screened = is_screened;
  start_connection(std::move(fd), from.ss_family == AF_INET6, std::move(admission.place), std::move(peer));
  return 0;
}

void Listener::start_connection(Descriptor fd, bool is_v6, ConnectionLimits::Place place, std::shared_ptr<Peer> peer) {
  Lane& lane = *lanes_[next_lane_++ % lanes_.size()];
  const auto waiting = std::make_shared<std::weak_ptr<Connection>>();
  std::shared_ptr<void> login = await_login(*peer, lane.loop, waiting);
  auto begin = [&lane, fd = std::move(fd), place = std::move(place), peer = std::move(peer), port = port_, is_v6, tls = settings_.tls,
                names = settings_.names, sasl = settings_.sasl, waiting, login = std::move(login)]() mutable {
    if (lane.draining) return;
    auto transport = tls ? make_tls_transport(lane.loop, fd.release(), is_v6, tls->get()) : make_plain_transport(lane.loop, fd.release(), is_v6);
    auto connection = std::make_shared<Connection>(
        lane, Connection::Accepted{std::move(transport), std::move(peer), std::move(place), port, std::move(names), sasl ? sasl->begin() : nullptr});
    lane.add(connection);
    *waiting = connection;
    connection->await_login(std::move(login));
    connection->start();
  };
  if (&lane == &home_)
    begin();
  else
    lane.loop.post(std::move(begin));
}

}  // namespace quokka
