#include "broker/net/connection.h"

#include <algorithm>
#include <cstring>

#include "broker/disk/cold_read_pool.h"
#include "broker/net/connection_call.h"
#include "broker/request/client_traits.h"
#include "broker/security/principal_mapping.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/messages/api_table.h"

namespace quokka {
namespace {

constexpr size_t kReadTurnBytes = 1 << 20;       // read from one connection before others have their turn
constexpr size_t kTightReadBytes = 16 << 10;     // read at once while the request budget is exhausted
constexpr Duration kLingerMax = Duration::seconds(2);
constexpr Duration kLogInterval = Duration::seconds(60);

RequestHead bare_message_head() {
  RequestHead head;
  head.api_key = static_cast<int16_t>(ApiKey::SASL_AUTHENTICATE);
  head.version = kBareMessage;
  head.is_bare = true;
  return head;
}

}  // namespace

Connection::Connection(Lane& lane, Accepted accepted)
    : lane_(lane),
      transport_(std::move(accepted.transport)),
      peer_(std::move(accepted.peer)),
      call_context_(std::make_shared<CallContext>(CallContext{lane, peer_})),
      place_(std::move(accepted.place)),
      local_port_(accepted.local_port),
      names_(std::move(accepted.names)),
      authentication_(std::move(accepted.authentication)),
      accepted_at_(lane.loop.now()),
      last_active_(lane.loop.now()),
      writer_(*transport_) {
  lane_.server.connections->on_opened(peer_->listener, accepted_at_);
}

Connection::~Connection() = default;

std::string Connection::name() const { return peer_->address + ":" + std::to_string(peer_->port) + " on " + peer_->listener; }

void Connection::start() { wait_for_bytes(); }

void Connection::close(const std::string& why) {
  if (state_.is_closed()) return;
  state_.on_closed();
  log_debug("Connection from {} closed: {}", name(), why);
  auto self = shared_from_this();
  lane_.server.connections->on_closed(peer_->listener, software_, lane_.loop.now());
  if (handshake_ != Handshake::running) transport_->close();
  turns_.cancel();
  turns_.on_handshake_wait_ended();
  tell_parked(Departure::closed);
  slots_.clear();
  frame_ = FrameBuffer();
  lease_ = RequestBudget::Lease();
  left_over_ = {};
  lane_.remove(*this);
}

void Connection::drain() {
  state_.on_input_ended();
  is_muted_ = false;
  left_over_.clear();
  if (waits_for_admission() != nullptr) drop_waiting();
  // An idle follower's fetch can wait for longer than the broker waits for its connections.
  if (std::exchange(has_parked_follower_, false)) tell_parked(Departure::next_request);
  pump();
}

void Connection::drop_waiting() {
  for (size_t i = order_.size() - order_.waiting(); i < slots_.size(); ++i) request_bytes_ -= slots_[i].exchange->frame.capacity();
  order_.drop_waiting();
  slots_.resize(order_.size());
}

const Exchange* Connection::first_waiting() const {
  const std::optional<RequestOrder::Place> next = order_.first_waiting();
  return next ? slots_[*next - order_.first()].exchange.get() : nullptr;
}

const Exchange* Connection::waits_for_admission() const {
  const Exchange* const next = lane_.admitted == nullptr ? nullptr : first_waiting();
  return next != nullptr && next->refused.empty() && !lane_.admitted->contains(next->head.api_key) ? next : nullptr;
}

void Connection::check_deadlines(MonoTime now) {
  // A follower's waiting fetch has its own deadline, so its connection needs no check. A large cluster has hundreds of them on each broker.
  if (has_parked_follower_ && order_.size() > 0 && writer_.empty() && size_filled_ == 0 && !peer_closed_at_) return;
  const ServerSettings& settings = lane_.server.settings;
  if (state_.is_lingering()) {
    if (now - last_active_ > kLingerMax) close("a peer of another protocol did not hang up");
    return;
  }
  if (!is_client_known() && now - accepted_at_ > settings.authentication_max) return close("the client did not authenticate in time");
  if (peer_->is_screened && now - accepted_at_ > settings.screening_max) return close("it was accepted beyond a limit, and is not a broker's");
  if (is_muted_ && !has_sent_acks_0_ && order_.size() == 0 && writer_.empty() && transport_->peer_has_closed())
    return close("the client left while it was throttled");
  if (size_filled_ > 0) {
    // The peer's time does not run while this connection does not read.
    if (!may_read() || read_wait_ == ReadWait::budget) {
      frame_begun_ = last_read_ = now;
    } else {
      auto filled = static_cast<int64_t>(frame_.filled());
      Duration allowed = settings.frame_timeout + Duration::micros(filled * 1000000 / settings.frame_bytes_per_second_min);
      if (readable_since_.value_or(now) - frame_begun_ > allowed || (!readable_since_ && now - last_read_ > settings.frame_timeout)) {
        log_warn_every_for(peer_->address, kLogInterval, "Connection from {} closed: the client sent only {} of {} bytes of a request in {} s",
                           name(), frame_.filled(), in_frame() ? frame_.size() : 4, (now - frame_begun_).to_millis() / 1000);
        return close("a request came too slowly");
      }
    }
  }
  if (const Exchange* waits = waits_for_admission(); waits != nullptr && now - waits->times.arrived > settings.admission_wait_max) {
    log_warn_every(kLogInterval,
                   "Connection from {} closed: no controller has told this broker about the cluster (UpdateMetadata) within {} s. "
                   "The client can use another broker",
                   name(), (now - waits->times.arrived).to_millis() / 1000);
    return close("this broker does not know its cluster yet");
  }
  if (const auto oldest = slots_.empty() || slots_.front().outcome ? nullptr : slots_.front().handed_over.lock();
      oldest && lane_.server.handler.is_stranded(oldest->head.api_key, oldest->times.arrived, now))
    return close("its request may be stuck behind a blocked write of a coordinator that has moved");
  if (peer_closed_at_ && order_.size() > 0 && now - *peer_closed_at_ > settings.half_closed_max)
    return close("the peer closed and its requests are not answered yet");
  bool waits_for_us = order_.size() > 0 && writer_.empty();
  const bool may_idle_for_ever = settings.connections_max_idle < Duration() || is_muted_;
  if (!waits_for_us && !may_idle_for_ever && now - last_active_ > settings.connections_max_idle)
    close(writer_.empty() ? "idle" : "the peer does not read its answers");
}

// --- Reading

bool Connection::may_read() const {
  if (!state_.reads_requests() || is_muted_) return false;
  if (order_.size() >= lane_.server.settings.requests_in_flight_max) return false;
  if (waits_for_admission() != nullptr) return false;
  // Until a SASL message without a header is answered, nobody knows whether the next bytes are another one or the first request.
  if (order_.size() > 0 && authentication_ && authentication_->expects_bare_message()) return false;
  return order_.size() == 0 || memory_bytes() < lane_.server.settings.connection_bytes_max;
}

void Connection::wait_for_bytes() {
  if (read_wait_ != ReadWait::none) return;
  if (!state_.is_lingering() && (!left_over_.empty() || !may_read())) return;
  read_wait_ = ReadWait::bytes;
  transport_->wait_readable([weak = weak_from_this()] {
    if (auto self = weak.lock()) self->on_readable();
  });
}

void Connection::on_readable() {
  if (handshake_ == Handshake::waiting) {
    return turns_.request_handshake_step(lane_.handshakes, [weak = weak_from_this()] {
      if (const auto self = weak.lock(); self && !self->state_.is_closed()) self->begin_handshake_step();
    });
  }
  if (!readable_since_) readable_since_ = lane_.loop.now();
  request_turn();
}

// If the connection closes during the step, the socket stays open until the step releases the transport. Otherwise OpenSSL could use a descriptor
// that belongs to another connection by then.
void Connection::begin_handshake_step() {
  handshake_ = Handshake::running;
  turns_.on_handshake_wait_ended();
  const auto result = std::make_shared<IoResult>();
  lane_.handshakes.run([transport = transport_, result] { *result = transport->handshake(); },
                       [weak = weak_from_this(), result](Duration took) {
                         if (const auto self = weak.lock(); self && !self->state_.is_closed()) self->on_handshake_step(*result, took);
                       });
}

void Connection::on_handshake_step(const IoResult& result, Duration took) {
  handshake_ = result.kind == IoResult::Kind::moved ? Handshake::complete : Handshake::waiting;
  read_wait_ = ReadWait::none;
  on_work_done(took, took);
  if (result.kind == IoResult::Kind::failed) return on_failed_read(result.error);
  if (result.kind == IoResult::Kind::ended) return close("the peer closed");
  pump();
}

void Connection::read_turn() {
  read_wait_ = ReadWait::none;
  if (state_.is_lingering()) return discard_readable();
  size_t budget = kReadTurnBytes;
  while (left_over_.empty() && may_read() && read_once(budget)) {
  }
}

// How much may be read beyond the frame that is arriving. 0 while requests take all the memory that they may (RequestBudget).
size_t Connection::scratch_allowed() {
  // Bytes behind a request that waits for admission stay in memory, so few are read.
  if (!lane_.server.budget->exhausted()) return lane_.admitted == nullptr ? Lane::kScratchBytes : kTightReadBytes;
  // A follower must be able to end its waiting fetch, because the requests that hold the memory may be waiting for its next one.
  if (in_frame() || (order_.size() > 0 && !has_parked_follower_)) return 0;
  return kTightReadBytes;
}

// Produce requests and others have separate shares of the budget. The API key tells them apart: it is in the first two bytes of the frame, or of
// `next` if the frame is empty.
void Connection::take_lease(Bytes next) {
  if (lease_) return;
  Bytes first = frame_.filled() > 0 ? Bytes(frame_.bytes()) : next;
  bool is_produce = first.size() < 2 || load_be<int16_t>(first.data()) == kProduceKey;
  lease_ = RequestBudget::Lease(lane_.budget, is_produce);
}

bool Connection::grow_frame() {
  size_t by = frame_.growth();
  take_lease({});
  auto wake = [weak = weak_from_this(), loop = &lane_.loop] {
    loop->post([weak] {
      if (auto self = weak.lock()) self->on_readable();
    });
  };
  if (!lane_.server.budget->take(lease_, static_cast<int64_t>(by), wake)) {
    read_wait_ = ReadWait::budget;
    return false;
  }
  if (frame_.grow(by)) return true;
  close("out of memory");
  return false;
}

void Connection::wait_for_budget() {
  const bool waits = lane_.server.budget->wait([weak = weak_from_this(), loop = &lane_.loop] {
    loop->post([weak] {
      if (auto self = weak.lock()) self->on_readable();
    });
  });
  if (waits) read_wait_ = ReadWait::budget;
}

// True if there may be more to read at once.
bool Connection::read_once(size_t& budget) {
  size_t scratch = scratch_allowed();
  if (in_frame() && frame_.room().empty() && !grow_frame()) return false;
  MutableBytes room = in_frame() ? frame_.room() : MutableBytes();
  if (room.empty() && scratch == 0) {
    wait_for_budget();
    return read_wait_ != ReadWait::budget;
  }
  iovec parts[2] = {{room.data(), room.size()}, {lane_.scratch.get(), scratch}};
  std::span<const iovec> into(parts, 2);
  if (room.empty()) into = into.subspan(1);
  if (scratch == 0) into = into.first(1);
  IoResult got = transport_->read(into);
  switch (got.kind) {
    case IoResult::Kind::would_block: return false;
    case IoResult::Kind::failed: on_failed_read(got.error); return false;
    case IoResult::Kind::ended:
      state_.on_input_ended();
      peer_closed_at_ = lane_.loop.now();
      tell_parked(Departure::half_closed);
      if (size_filled_ > 0) close("the peer closed in the middle of a request");
      return false;
    case IoResult::Kind::moved: break;
  }
  last_active_ = last_read_ = lane_.loop.now();
  size_t in_room = std::min(got.bytes, room.size());
  if (in_room > 0) {
    frame_.add(in_room);
    if (frame_.complete()) finish_frame();
  }
  if (got.bytes > in_room) consume({lane_.scratch.get(), got.bytes - in_room});
  budget -= std::min(budget, got.bytes);
  return budget > 0 && got.bytes == room.size() + scratch;
}

void Connection::on_failed_read(int error) {
  const std::string problem = transport_->problem();
  if (problem.empty()) return close(strerror(error));
  if (is_first_frame_) {
    lane_.server.connections->on_authentication_failed(peer_->listener);
    log_warn_every_for(peer_->address, kLogInterval, "Failed authentication with {} on listener {} (SSL handshake failed): {}", peer_->address,
                       peer_->listener, problem);
    lane_.server.note_refusal({peer_->address, "", "", "Its TLS handshake on listener " + peer_->listener + " failed: " + problem + ".", ""});
  }
  close(problem);
}

bool Connection::consume_left_over() {
  if (left_over_.empty() || !may_read()) return false;
  std::vector<uint8_t> bytes = std::move(left_over_);
  left_over_.clear();
  consume(bytes);
  return true;
}

void Connection::consume(Bytes bytes) {
  while (!bytes.empty() && state_.reads_requests()) {
    if (!may_read()) return left_over_.assign(bytes.begin(), bytes.end());
    if (!in_frame()) {
      if (size_filled_ == 0) frame_begun_ = last_active_;
      size_t part = std::min(bytes.size(), size_bytes_.size() - size_filled_);
      std::memcpy(size_bytes_.data() + size_filled_, bytes.data(), part);
      size_filled_ += part;
      bytes = bytes.subspan(part);
      if (size_filled_ == size_bytes_.size()) begin_frame();
      continue;
    }
    size_t part = std::min(bytes.size(), frame_.size() - frame_.filled());
    if (frame_.room().size() < part) {
      size_t by = frame_.growth(part);
      take_lease(bytes);
      lane_.server.budget->force(lease_, static_cast<int64_t>(by));
      if (!frame_.grow(by)) return close("out of memory");
    }
    std::memcpy(frame_.room().data(), bytes.data(), part);
    frame_.add(part);
    bytes = bytes.subspan(part);
    if (frame_.complete()) finish_frame();
  }
}

void Connection::begin_frame() {
  auto size = load_be<int32_t>(size_bytes_.data());
  if (is_first_frame_) {
    if (auto foreign = recognise_foreign(size_bytes_, local_port_)) return answer_foreign(*foreign);
  }
  // A message of GSSAPI may be empty.
  const bool may_be_empty = authentication_ && authentication_->expects_bare_message();
  if (size < 0 || (size == 0 && !may_be_empty)) return refuse("size", "a request of " + std::to_string(size) + " bytes was announced");
  if (static_cast<size_t>(size) > frame_bytes_max())
    return refuse("size", "a request of " + std::to_string(size) + " bytes was announced; " +
                              (authentication_ && !authentication_->is_complete() ? "sasl.server.max.receive.size" : "socket.request.max.bytes") +
                              " is " + std::to_string(frame_bytes_max()));
  frame_.begin(static_cast<size_t>(size));
  lease_ = RequestBudget::Lease();
  if (size == 0) finish_frame();
}

size_t Connection::frame_bytes_max() const {
  const auto most = static_cast<size_t>(lane_.server.settings.socket_request_max_bytes);
  return authentication_ && !authentication_->is_complete() ? std::min(most, authentication_->frame_bytes_max()) : most;
}

void Connection::finish_frame() {
  size_filled_ = 0;
  if (std::exchange(is_first_frame_, false)) {
    // The handshake of TLS is done by now.
    if (const std::optional<DistinguishedName> shown = names_ ? transport_->peer_name() : std::nullopt) {
      const std::optional<std::string> name = names_->name_of(shown->java);
      if (!name) return refuse(name_of_api(frame_.bytes()), "no rule of ssl.principal.mapping.rules fits its certificate, " + shown->java);
      peer_->principal = "User:" + *name;
      if (const auto former = names_->former_name_of(shown->decoded); former && former != name) peer_->former_principal = "User:" + *former;
    }
    if (auto foreign = recognise_foreign_frame(frame_.bytes())) return answer_foreign(*foreign);
  }
  auto exchange = std::make_shared<Exchange>();
  exchange->frame = std::move(frame_);
  exchange->lease = std::move(lease_);
  exchange->times.arrived = last_active_;
  const bool is_bare = authentication_ && authentication_->expects_bare_message();
  Result<RequestHead> head = is_bare ? bare_message_head() : parse_request_head(exchange->frame.bytes(), lane_.server.served);
  if (!head) return refuse(name_of_api(exchange->frame.bytes()), head.error().message);
  exchange->head = *head;
  exchange->connection = weak_from_this();
  exchange->loop = &lane_.loop;
  exchange->context = call_context_;
  on_arrived(std::move(exchange), is_pipelined(head->api_key));
}

void Connection::on_arrived(std::shared_ptr<Exchange> exchange, bool overlaps) {
  request_bytes_ += exchange->frame.capacity();
  exchange->place = order_.on_arrived(overlaps);
  slots_.push_back({std::move(exchange), {}, std::nullopt});
  if (std::exchange(has_parked_follower_, false)) tell_parked(Departure::next_request);
}

// Closes the connection when the requests before this one are answered. The log has one line for each address and `kind` of mistake.
void Connection::refuse(std::string_view kind, std::string why) {
  state_.on_input_ended();
  size_filled_ = 0;
  log_warn_every_for(peer_->address + " " + std::string(kind), kLogInterval, "Connection from {} will be closed: {}", name(), why);
  auto exchange = std::make_shared<Exchange>();
  exchange->refused = std::move(why);
  on_arrived(std::move(exchange), false);
}

void Connection::answer_foreign(const ForeignProtocol& protocol) {
  log_warn_every_for(peer_->address + " " + protocol.name, kLogInterval,
                     "Connection from {} closed: the client speaks {}, not the Kafka protocol; {}", name(), protocol.name, protocol.advice);
  lane_.server.note_refusal({peer_->address, "", "", "It speaks " + protocol.name + ", not the Kafka protocol; " + protocol.advice + ".", ""});
  if (!protocol.answer.empty()) {
    iovec part{const_cast<char*>(protocol.answer.data()), protocol.answer.size()};
    (void)transport_->write({&part, 1}, false);
  }
  // Closing with bytes unread would reset the connection, and the answer would be lost with it.
  transport_->end_writing();
  state_.on_foreign_protocol();
  size_filled_ = 0;
}

void Connection::discard_readable() {
  constexpr int kReadsMax = 4;
  for (int i = 0; i < kReadsMax; ++i) {
    iovec part{lane_.scratch.get(), Lane::kScratchBytes};
    IoResult got = transport_->read({&part, 1});
    if (got.kind == IoResult::Kind::would_block) return wait_for_bytes();
    if (got.kind != IoResult::Kind::moved) return close("a peer of another protocol hung up");
  }
  close("a peer of another protocol goes on sending");
}

// --- Requests and answers

void Connection::request_turn() {
  if (state_.is_closed()) return;
  wants_turn_ = true;
  const Exchange* const next = first_waiting();
  turns_.request(next != nullptr ? std::optional(static_cast<ApiKey>(next->head.api_key)) : std::nullopt, [weak = weak_from_this()] {
    if (const auto self = weak.lock(); self && !self->state_.is_closed()) self->take_turn();
  });
}

void Connection::on_work_done(Duration took, Duration offloaded) {
  turns_.on_work_done(took, offloaded);
  lane_.offloaded = lane_.offloaded + offloaded;
}

void Connection::take_turn() {
  turns_.begin();
  if (const std::optional<MonoTime> since = std::exchange(readable_since_, std::nullopt)) {
    // The wait for a turn does not count against the peer's deadline.
    if (size_filled_ > 0) frame_begun_ = frame_begun_ + (lane_.loop.now() - std::max(*since, frame_begun_));
    read_turn();
  }
  wants_turn_ = false;
  pump();
  turns_.end();
  if (wants_turn_) request_turn();
}

void Connection::pump() {
  if (state_.is_lingering()) return wait_for_bytes();
  if (pumping_ || state_.is_closed()) return;
  auto self = shared_from_this();
  pumping_ = true;
  bool more = true;
  while (more) {
    bool held_back = hand_over_waiting();
    depart();
    send();
    more = consume_left_over() || (held_back && state_.serves_requests() && has_room());
  }
  pumping_ = false;
  if (login_place_ && is_client_known()) login_place_.reset();
  wait_for_bytes();
}

// True if requests wait because there is no memory for their answers.
bool Connection::hand_over_waiting() {
  while (state_.serves_requests() && !is_muted_ && !has_closing_outcome_) {
    if (guard_on("H69 b") && !has_room()) return true;
    if (waits_for_admission() != nullptr) return false;
    if (!order_.can_deliver()) return false;
    Exchange& next = *slots_[*order_.first_waiting() - order_.first()].exchange;
    const MonoTime now = lane_.loop.now();
    if (!turns_.may_begin(static_cast<ApiKey>(next.head.api_key), now)) {
      request_turn();
      return false;
    }
    next.times.delivered = now;
    Slot& slot = slots_[*order_.next_delivery() - order_.first()];
    slot.handed_over = slot.exchange;
    hand_over(std::move(slot.exchange));
    depart();
  }
  return false;
}

void Connection::hand_over(std::shared_ptr<Exchange> exchange) {
  if (!exchange->refused.empty()) {
    std::string why = exchange->refused;
    return finish(std::move(exchange), {Outcome::Kind::close, {}, std::move(why)});
  }
  // This check is only an addition to LateRequests and the fences, because the end of a connection can arrive after its request.
  const bool is_repeated = is_transactional(exchange->head, exchange->body()) || is_repeated_admin_request(static_cast<ApiKey>(exchange->head.api_key), *peer_);
  if (guard_on("A10 peer") && is_repeated && has_peer_closed())
    return finish(std::move(exchange), {Outcome::Kind::close, {}, "the peer left before its request was begun"});
  CallPtr call = std::make_unique<ConnectionCall>(exchange);
  if (authentication_) authentication_->take(call, lane_.server.pool);
  if (call) lane_.server.handler.on_call(std::move(call));
  turns_.on_begun(static_cast<ApiKey>(exchange->head.api_key), exchange->head.client_id, exchange->follower || exchange->is_inter_broker);
  if (exchange->times.handled == MonoTime()) exchange->times.handled = lane_.loop.now();
}

void Connection::on_hold(const Exchange& exchange) {
  if (state_.sends_answers() && exchange.place >= order_.first()) order_.on_hold(exchange.place);
}

void Connection::on_allow(const Exchange& exchange) {
  if (!state_.sends_answers()) return;
  order_.on_allow(exchange.place);
  if (!pumping_) request_turn();
}

void Exchange::tell(std::shared_ptr<Exchange> exchange, Departure departure) {
  EventLoop& loop = *exchange->loop;
  loop.post([told = std::move(exchange), departure] {
    if (told->on_departure) told->on_departure(departure);
  });
}

void Connection::on_parked(const std::shared_ptr<Exchange>& exchange) {
  if (state_.is_closed()) return Exchange::tell(exchange, Departure::closed);
  if (peer_closed_at_) return Exchange::tell(exchange, Departure::half_closed);
  if (!exchange->follower) return;
  if (order_.waiting() > 0 || !state_.reads_requests()) return Exchange::tell(exchange, Departure::next_request);
  has_parked_follower_ = true;
}

void Connection::tell_parked(Departure departure) {
  for (const Slot& slot : slots_) {
    auto exchange = slot.outcome ? nullptr : slot.handed_over.lock();
    if (exchange && exchange->on_departure) Exchange::tell(std::move(exchange), departure);
  }
}

void Connection::on_outcome(std::shared_ptr<Exchange> exchange, Outcome outcome) {
  if (!state_.sends_answers()) return;
  finish(std::move(exchange), std::move(outcome));
  // Not inline: who answers may be in the middle of another connection's request, and answers that come together leave together.
  if (!pumping_) request_turn();
}

void Connection::finish(std::shared_ptr<Exchange> exchange, Outcome outcome) {
  RequestOrder::Place place = exchange->place;
  if (!guard_on("H69 a"))
    for (place = order_.first(); slots_[place - order_.first()].outcome;) ++place;
  exchange->times.answered = lane_.loop.now();
  if (pumping_) exchange->times.handled = exchange->times.answered;
  if (outcome.kind == Outcome::Kind::close) has_closing_outcome_ = true;
  Slot& slot = slots_[place - order_.first()];
  slot.exchange = std::move(exchange);
  slot.outcome = std::move(outcome);
  order_.on_finished(place);
}

void Connection::depart() {
  while (state_.serves_requests() && order_.next_departure()) {
    Slot slot = std::move(slots_.front());
    slots_.pop_front();
    Exchange& exchange = *slot.exchange;
    exchange.times.dequeued = lane_.loop.now();
    if (exchange.head.api_key == static_cast<int16_t>(ApiKey::API_VERSIONS))
      software_ = lane_.server.connections->on_software_named(peer_->listener, software_, ClientSoftware::of(*peer_));
    lane_.response_meters.on_response(exchange.head.api_key, slot.outcome->response.body.error_counts());
    if (exchange.throttle > Duration()) {
      lane_.meters.on_throttled();
      mute(exchange.throttle);
    }
    switch (slot.outcome->kind) {
      case Outcome::Kind::close:
        state_.on_close_requested();
        close_reason_ = std::move(slot.outcome->why);
        closed_client_id_ = exchange.head.client_id.substr(0, ClientAccounts::kClientIdBytesMax);
        break;
      case Outcome::Kind::nothing:
        if (exchange.head.api_key == kProduceKey) has_sent_acks_0_ = true;
        forget(exchange);
        break;
      case Outcome::Kind::answer: {
        std::array<uint8_t, 9> header{};
        const size_t header_size = exchange.head.is_bare ? 4 : exchange.head.flexible_answer ? 9 : 8;  // an empty tag section is one zero byte
        size_t length = header_size - 4 + slot.outcome->response.body.size();
        if (length > INT32_MAX) return close("an answer of more than 2 GiB");
        store_be(header.data(), static_cast<int32_t>(length));
        if (!exchange.head.is_bare) store_be(header.data() + 4, exchange.head.correlation_id);
        bool matches = writer_.push(Bytes(header).first(header_size), std::move(slot.outcome->response), slot.exchange);
        QUOKKA_CHECK(matches, "the holes of a response and its file slices differ");
        if (slot.outcome->why.empty()) break;
        state_.on_close_requested();
        close_reason_ = std::move(slot.outcome->why);
        closed_client_id_ = exchange.head.client_id.substr(0, ClientAccounts::kClientIdBytesMax);
        break;
      }
    }
  }
}

void Connection::send() {
  if (writing_ || !state_.sends_answers()) return;
  uint64_t before = writer_.sent_bytes();
  ResponseWriter::Turn turn = writer_.send_turn();
  if (writer_.sent_bytes() != before) last_active_ = lane_.loop.now();
  on_sent();
  auto again = [weak = weak_from_this()] {
    if (auto self = weak.lock()) {
      self->writing_ = false;
      self->request_turn();
    }
  };
  switch (turn) {
    case ResponseWriter::Turn::idle: on_all_sent(); break;
    case ResponseWriter::Turn::blocked:
      writing_ = true;
      transport_->wait_writable(std::move(again));
      break;
    case ResponseWriter::Turn::yield:
      writing_ = true;
      lane_.loop.post(std::move(again));
      break;
    case ResponseWriter::Turn::cold: begin_cold_read(); break;
    case ResponseWriter::Turn::failed: close(writer_.error()); break;
  }
}

void Connection::begin_cold_read() {
  writing_ = true;
  const bool accepted = lane_.server.cold_reads.try_run([cold = writer_.cold_read(), loop = &lane_.loop, weak = weak_from_this()] {
    if (weak.expired()) return;
    cold->fill();
    loop->post([cold, weak] {
      auto self = weak.lock();
      if (!self || !self->state_.sends_answers()) return;
      self->writer_.on_cold_read();
      self->last_active_ = self->lane_.loop.now();
      self->writing_ = false;
      self->request_turn();
    });
  });
  if (accepted) return;
  // A response that is partly sent cannot report an error, so it waits for room in the pool.
  constexpr Duration kBackoff = Duration::millis(20);
  lane_.loop.call_after(kBackoff, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self && self->state_.sends_answers()) self->begin_cold_read();
  });
}

void Connection::on_sent() {
  writer_.forget_sent([this](const std::shared_ptr<void>& held) { forget(*std::static_pointer_cast<Exchange>(held)); });
}

void Connection::on_all_sent() {
  if (state_.is_closing()) {
    if (authentication_ && !authentication_->is_complete()) lane_.server.connections->on_authentication_failed(peer_->listener);
    if (close_reason_ != kControllerMustRetry && close_reason_ != kRequestMayBeLate && close_reason_ != kMetadataIsStale &&
        close_reason_ != kRequestWasDropped)
      lane_.server.note_refusal({peer_->address, peer_->principal, closed_client_id_, "Its connection was closed: " + close_reason_ + ".", ""});
    close(close_reason_);
  } else if (order_.size() == 0 && !state_.reads_requests()) {
    close(peer_closed_at_ ? "the peer closed" : "the broker or its listener stops");
  }
}

// As Kafka mutes the channel of a throttled client. Answers that are ready are still sent.
void Connection::mute(Duration duration) {
  if (!state_.reads_requests()) return;
  const MonoTime now = lane_.loop.now();
  if (is_muted_ && muted_until_ >= now + duration) return;
  is_muted_ = true;
  muted_until_ = now + duration;
  lane_.loop.call_at(muted_until_, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self || !self->is_muted_ || self->lane_.loop.now() < self->muted_until_) return;
    self->is_muted_ = false;
    self->last_active_ = self->lane_.loop.now();
    self->request_turn();
  });
}

// All of a request is done.
void Connection::forget(const Exchange& exchange) {
  request_bytes_ -= exchange.frame.capacity();
  RequestTimes times = exchange.times;
  times.sent = std::max(last_active_, times.dequeued);
  lane_.response_meters.on_request(exchange.head.api_key, exchange.head.version, software_);
  lane_.meters.on_sent(exchange.head.api_key, exchange.follower, times, exchange.frame.size() + 4);
}

}  // namespace quokka
