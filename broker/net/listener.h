// One of `listeners`, with a socket for each of its addresses: accepts connections, within the limits, and gives them to the lanes in turn.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/net/connection_limits.h"
#include "broker/net/lane.h"
#include "broker/net/listening_sockets.h"
#include "broker/net/pending_logins.h"
#include "broker/net/server_settings.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Its own loop's thread only, unless a method says otherwise.
class Listener : public std::enable_shared_from_this<Listener> {
 public:
  // Any thread. Accepts on the loop of `home`, one of `lanes`.
  Listener(ListenerSettings settings, const ServerSettings& server, std::vector<Lane*> lanes, Lane& home, std::shared_ptr<ConnectionLimits> limits,
           std::shared_ptr<PendingLogins> logins);
  ~Listener();

  // Once, any thread. May block. With `shares_port` another listener of this server may have the port: share_port() was called there.
  // `listens` false only finds out whether the addresses can be had.
  Status bind(bool shares_port, bool listens);
  // Any thread. Whether other sockets of this process may be bound to the same port. On while one listener takes it over from another.
  void share_port(bool shares);
  void start();  // again: no effect
  void stop();
  // New connections go to these from now on.
  void set_lanes(std::vector<Lane*> lanes) { lanes_ = std::move(lanes); }
  // What clients are told (advertised.listeners), and what that resolves to: those that come in by another address are warned of.
  void set_advertised(ListenerSettings told, std::vector<std::string> addresses) {
    told_ = std::move(told);
    advertised_ = std::move(addresses);
  }

  // Any thread. Its advertised address is that of the construction.
  const ListenerSettings& settings() const { return settings_; }
  uint16_t port() const { return port_; }
  Loop& loop() { return home_.loop; }

 private:
  struct Socket;
  void close_later(Descriptor fd, Duration wait);
  void wait(Socket& socket);
  void accept_in_turn(Socket& socket);
  void accept_some(Socket& socket);
  bool has_room() const;
  bool is_shared_with_brokers() const { return settings_.inter_broker && !limits_->is_protected(settings_.name); }
  bool may_screen() const { return is_shared_with_brokers() && limits_->has_room_for_extra(); }
  bool has_waited_for_room(Socket& socket);
  bool make_room() const;
  void note_limit_reached(const std::string& limit);
  std::shared_ptr<void> await_login(const Peer& peer, Loop& loop, std::shared_ptr<std::weak_ptr<Connection>> connection) const;
  int accept_one(Socket& socket, bool is_screened);
  void start_connection(Descriptor fd, bool is_v6, ConnectionLimits::Place place, std::shared_ptr<Peer> peer);
  bool is_beyond_share(int fd, bool may_be_broker) const;
  void warn_of_redirect(int fd, const std::string& client);
  void try_again_later(Socket& socket, Duration pause);
  void pause_for_limit(Socket& socket, Duration pause);

  const ListenerSettings settings_;
  const ServerSettings& server_;
  std::vector<Lane*> lanes_;
  Lane& home_;
  const std::shared_ptr<ConnectionLimits> limits_;
  const std::shared_ptr<PendingLogins> logins_;
  const std::shared_ptr<PendingLogins> screened_;  // the connections with Peer::is_screened
  Mutex sockets_mutex_;  // held while sockets are closed, and by share_port()
  std::vector<std::unique_ptr<Socket>> sockets_;
  uint16_t port_ = 0;
  size_t next_lane_ = 0;
  bool started_ = false, stopped_ = false;
  MonoTime notes_limit_again_at_{};
  MonoTime accepts_again_at_{};  // max.connection.creation.rate is reached until then
  std::shared_ptr<size_t> closing_later_ = std::make_shared<size_t>(0);
  ListenerSettings told_;
  std::vector<std::string> advertised_;
};

}  // namespace quokka
