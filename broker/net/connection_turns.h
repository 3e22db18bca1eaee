// The place of one connection in the TurnQueue of its loop.
#pragma once

#include <array>
#include <memory>
#include <optional>

#include "broker/net/client_accounts.h"
#include "broker/net/event_loop.h"
#include "broker/net/handshake_queue.h"
#include "broker/net/listing_queue.h"
#include "broker/request/call.h"

namespace quokka {

// Decides in which WorkClass and at which cost a connection waits, and how many requests one turn
// may begin. The Connection owns it, and calls it on its loop.
class ConnectionTurns {
 public:
  static constexpr Duration kTurnMax = Duration::micros(500);
  // Costs are wall time. A stall of the disk or the process during a turn must not make that
  // connection wait until each other one has used as much.
  static constexpr Duration kCostMax = Duration::millis(4);

  // All references outlive it.
  ConnectionTurns(EventLoop& loop, ClientAccounts& accounts, const Peer& peer);

  // Queues `turn`, unless one is waiting. It must call begin() and end(), or else cancel().
  // `next` is the API of the first request that has arrived and has not begun.
  void request(std::optional<ApiKey> next, Task turn);
  void begin();
  void end();
  void cancel();

  // Queues a step of the TLS handshake, which is not a turn. on_handshake_wait_ended() must follow
  // when the step begins or the connection closes.
  void request_handshake_step(HandshakeQueue& queue, Task step);
  void on_handshake_wait_ended();

  // Queues a listing of this connection. `begin` also runs if the connection has closed by then.
  void request_listing(ListingQueue& queue, std::string_view client_id,
                       Function<void(ListingQueue::Id)> begin);

  // Returns false if the request has to wait for another turn.
  bool may_begin(ApiKey api, MonoTime now) const;
  void on_begun(ApiKey api, std::string_view client_id, bool is_from_broker);
  // See Call::on_work_done().
  void on_work_done(Duration took, Duration offloaded);

 private:
  WorkClass class_for(ApiKey api) const;
  Duration& cost_in(WorkClass kind) { return costs_[static_cast<size_t>(kind)]; }
  void name_account(std::string_view client_id);
  void charge(WorkClass kind, Duration took);

  EventLoop& loop_;
  ClientAccounts& accounts_;
  const Peer& peer_;
  std::shared_ptr<ClientAccounts::Account> account_;
  bool is_named_ = false;  // `account_` is by principal and client id, not only by address.
  WorkClass class_;        // of the latest request
  // The time used in each class since a turn was last requested there. It is kept by class, so that
  // a cheap request cannot pay for an expensive one.
  std::array<Duration, kWorkClasses> costs_{};

  enum class State : uint8_t { idle, waiting, running };
  State state_ = State::idle;
  WorkClass turn_class_ = WorkClass::handshake;
  MonoTime began_at_{};
  bool has_begun_request_ = false;

  enum class FirstStep : uint8_t { not_requested, waiting, over };
  FirstStep first_step_ = FirstStep::not_requested;
};

}  // namespace quokka
