// One accepted connection. It reads frames, passes each request to its handler as a Call when its turn comes (RequestOrder), and sends the answers in
// the order of the requests, within the limits of ServerSettings. Its Lane owns it, and every method runs on the event loop of that lane.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/net/connection_limits.h"
#include "broker/net/connection_state.h"
#include "broker/net/connection_turns.h"
#include "broker/net/foreign_protocol.h"
#include "broker/net/frame_buffer.h"
#include "broker/net/lane.h"
#include "broker/net/request_head.h"
#include "broker/net/request_order.h"
#include "broker/net/response_writer.h"
#include "broker/net/transport.h"
#include "broker/request/authentication.h"

namespace quokka {

// What the calls of a connection need even after it has closed.
struct CallContext {
  Lane& lane;
  std::shared_ptr<Peer> peer;
  std::shared_ptr<FetchMemory> fetch_memory{};
};

// A request, from its arrival until the last byte of its answer is sent. Its Call and the connection share it.
struct Exchange {
  FrameBuffer frame;
  RequestBudget::Lease lease;
  RequestHead head;
  RequestOrder::Place place = 0;
  RequestTimes times;
  bool follower = false;
  bool is_inter_broker = false;
  Duration throttle;                       // how long the connection is muted once this is answered
  Function<void(Departure)> on_departure;  // tells a handler that still waits that the client has left
  std::string refused;                     // not empty: no handler gets it, and the connection closes for this reason when its turn comes

  std::weak_ptr<Connection> connection;  // locked on its loop only
  EventLoop* loop = nullptr;
  std::shared_ptr<CallContext> context;

  MutableBytes body() { return frame.bytes().subspan(head.body_at); }
  // Calls on_departure later, on the loop.
  static void tell(std::shared_ptr<Exchange> exchange, Departure departure);
};

// The result of a handler.
struct Outcome {
  enum class Kind { answer, nothing, close };
  Kind kind = Kind::nothing;
  Response response;
  std::string why;  // of close; of answer: not empty if the connection closes after it
};

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  struct Accepted {
    std::unique_ptr<Transport> transport;
    std::shared_ptr<Peer> peer;
    ConnectionLimits::Place place;
    uint16_t local_port = 0;
    std::shared_ptr<const PrincipalMapping> names = nullptr;   // of peers that show a certificate
    std::unique_ptr<Authentication> authentication = nullptr;  // nullptr: the listener does not ask the peer who it is
  };

  Connection(Lane& lane, Accepted accepted);
  ~Connection();

  void start();
  // `place` is released when the client is known (PendingLogins).
  void await_login(std::shared_ptr<void> place) { login_place_ = std::move(place); }
  // Answers the requests that have arrived, then closes. Requests that wait for admission (Lane::admitted) are dropped.
  void drain();
  // Requests of all APIs are admitted from now on.
  void on_admission() { request_turn(); }
  void close(const std::string& why);
  // Closes the connection if it exceeds one of its time limits.
  void check_deadlines(MonoTime now);

  // --- Called by ConnectionCall.
  void on_outcome(std::shared_ptr<Exchange> exchange, Outcome outcome);
  void on_work_done(Duration took, Duration offloaded);
  void on_listing(ListingQueue& queue, std::string_view client_id,
                  Function<void(ListingQueue::Id)> begin) {
    turns_.request_listing(queue, client_id, std::move(begin));
  }
  void on_hold(const Exchange& exchange);
  void on_allow(const Exchange& exchange);
  void on_parked(const std::shared_ptr<Exchange>& exchange);
  bool has_peer_closed() const { return state_.is_closed() || peer_closed_at_ || transport_->peer_has_closed(); }

  const std::string& listener() const { return peer_->listener; }
  // True once no further request is read.
  bool is_ending() const { return !state_.reads_requests(); }
  size_t requests_waiting() const { return order_.waiting(); }
  size_t responses_waiting() const { return writer_.responses(); }

  size_t lane_index = 0;  // belongs to Lane

 private:
  // What has to happen before the next read.
  enum class ReadWait { none, bytes, budget };
  // The state of the TLS handshake. While it is `running`, a pool thread performs one step, and the loop must not use the transport. pump() is
  // safe meanwhile: there is no response to write, and it does not read while read_wait_ is `bytes`.
  enum class Handshake { waiting, running, complete };
  struct Slot {
    std::shared_ptr<Exchange> exchange;  // empty while a handler has the request
    std::weak_ptr<Exchange> handed_over;
    std::optional<Outcome> outcome;
  };

  // --- Reading
  bool is_client_known() const {
    return handshake_ == Handshake::complete && !peer_->is_screened && (!authentication_ || authentication_->is_complete());
  }
  bool may_read() const;
  bool in_frame() const { return size_filled_ == size_bytes_.size(); }
  // The next request if it waits until its API is admitted (Server::start), else nullptr.
  const Exchange* waits_for_admission() const;
  void drop_waiting();
  void wait_for_bytes();
  void read_turn();
  bool read_once(size_t& budget);
  size_t scratch_allowed();
  void take_lease(Bytes next);
  bool grow_frame();
  void wait_for_budget();
  void on_readable();  // The socket has bytes, or the request budget has room.
  void begin_handshake_step();
  void on_handshake_step(const IoResult& result, Duration took);
  bool consume_left_over();
  void consume(Bytes bytes);
  void begin_frame();
  size_t frame_bytes_max() const;
  void finish_frame();
  void on_failed_read(int error);
  void on_arrived(std::shared_ptr<Exchange> exchange, bool overlaps);
  void refuse(std::string_view kind, std::string why);
  void answer_foreign(const ForeignProtocol& protocol);
  void discard_readable();

  // --- Requests and answers
  // Queues the connection in its loop's TurnQueue. It reads, starts requests and sends all ready responses when its turn comes.
  void request_turn();
  void take_turn();
  // Passes requests on as far as the turn allows, sends responses, and waits for further bytes.
  void pump();
  const Exchange* first_waiting() const;
  bool hand_over_waiting();
  void hand_over(std::shared_ptr<Exchange> exchange);
  void tell_parked(Departure departure);
  void finish(std::shared_ptr<Exchange> exchange, Outcome outcome);
  void depart();
  void send();
  void begin_cold_read();
  void on_sent();
  void on_all_sent();
  void forget(const Exchange& exchange);
  void mute(Duration duration);
  size_t memory_bytes() const { return request_bytes_ + writer_.memory_bytes(); }
  bool has_room() const { return writer_.memory_bytes() < lane_.server.settings.connection_bytes_max; }
  std::string name() const;

  Lane& lane_;
  const std::shared_ptr<Transport> transport_;  // A running step of the handshake shares it.
  Handshake handshake_ = transport_->has_handshake() ? Handshake::waiting : Handshake::complete;
  const std::shared_ptr<Peer> peer_;
  const std::shared_ptr<CallContext> call_context_;
  const ConnectionLimits::Place place_;
  const uint16_t local_port_;
  const std::shared_ptr<const PrincipalMapping> names_;
  const std::unique_ptr<Authentication> authentication_;
  const MonoTime accepted_at_;
  std::shared_ptr<void> login_place_;
  ClientSoftware software_;  // under which ConnectionMetrics counts this connection

  ConnectionTurns turns_{lane_.loop, lane_.accounts, *peer_};
  std::optional<MonoTime> readable_since_;  // If it is set, the next turn reads.
  bool wants_turn_ = false;   // The current turn has left work for another one.

  ConnectionState state_;
  std::string close_reason_;                // while state_.is_closing()
  std::string closed_client_id_;            // of the request that has caused that
  std::optional<MonoTime> peer_closed_at_;  // the peer sends no more since then; it may still read answers
  MonoTime last_active_{};                  // bytes were read or sent

  // The frame that is arriving, and what was read behind it.
  ReadWait read_wait_ = ReadWait::none;
  std::array<uint8_t, 4> size_bytes_{};
  size_t size_filled_ = 0;  // of size_bytes_; 0 between frames
  FrameBuffer frame_;
  RequestBudget::Lease lease_;
  MonoTime frame_begun_{};
  MonoTime last_read_{};
  bool is_first_frame_ = true;
  std::vector<uint8_t> left_over_;  // bytes that were read while no further request may be in flight

  bool is_muted_ = false;  // the client is above its quota: no request is read or passed on
  MonoTime muted_until_{};
  bool has_sent_acks_0_ = false;  // Such a client may close at once, and still expects its requests to be read.

  // Requests from their arrival until their answers are in writer_.
  RequestOrder order_;
  std::deque<Slot> slots_;    // by place - order_.first()
  size_t request_bytes_ = 0;  // capacity of all frames that are held
  bool pumping_ = false;      // pump() is running
  bool has_parked_follower_ = false;  // the latest request is a follower's fetch that had to wait
  bool has_closing_outcome_ = false;  // a request closes the connection once those before it are answered, so no later one may begin

  ResponseWriter writer_;
  bool writing_ = false;  // the next send waits for the socket, a file or its turn on the loop
};

}  // namespace quokka
