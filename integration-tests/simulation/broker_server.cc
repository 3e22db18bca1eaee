#include "integration-tests/simulation/broker_server.h"

#include <array>
#include <deque>
#include <optional>

#include "broker/handlers/dispatch.h"
#include "broker/net/request_head.h"
#include "broker/net/request_order.h"
#include "protocol/base/log.h"
#include "protocol/messages/api_table.h"
#include "protocol/messages/fetch.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace quokka::simulation {

namespace {

constexpr Duration kStopDeadline = Duration::seconds(10), kThrottleTime = Duration::millis(400);

Response throttled_response(Call& fetch) {
  Arena arena(1 << 20);
  const FetchRequest request = decode<FetchRequest>(fetch.body(), fetch.version(), arena).value();
  FetchResponse response;
  response.throttle_time_ms = static_cast<int32_t>(fetch.throttled().to_millis());
  response.session_id = request.session_epoch > 0 ? request.session_id : 0;
  return {encode(response, fetch.version()).value(), {}};
}

}  // namespace

struct HandlerState {
  std::shared_ptr<AppendQueue> append_queue;
  std::shared_ptr<FetchMemory> fetch_memory;
};

struct BrokerServer::Exchange {
  std::weak_ptr<Connection> connection;
  Loop* loop = nullptr;
  Peer peer;
  std::vector<uint8_t> frame;
  RequestHead head;
  RequestOrder::Place place = 0;
  MonoTime arrived{};
  std::shared_ptr<HandlerState> state;
  bool is_follower = false;
  bool gets_empty_response = false;
};

class BrokerServer::Connection : public std::enable_shared_from_this<Connection> {
 public:
  struct Outcome {
    enum class Kind { answer, nothing, close };
    Kind kind = Kind::answer;
    Response response;
  };

  Connection(BrokerServer& server, uint64_t id, Loop& loop, std::unique_ptr<Stream> stream, std::string peer, MonoTime connected_at)
      : server_(server), id_(id), loop_(loop), stream_(std::move(stream)), peer_(std::move(peer)), connected_at_(connected_at) {}

  void read_more() {
    stream_->read_some(buffer_, [weak = weak_from_this()](Result<size_t> got) {
      const auto self = weak.lock();
      if (!self || !self->stream_) return;
      if (!got || *got == 0) return self->close();
      self->frame_.insert(self->frame_.end(), self->buffer_.begin(), self->buffer_.begin() + static_cast<std::ptrdiff_t>(*got));
      self->cut_frames();
      if (self->stream_ && !self->closing_) self->read_more();
    });
  }
  void pump_later() {
    loop_.post([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->pump();
    });
  }
  // Takes no more requests, answers those it has, closes.
  void drain() {
    closing_ = true;
    order_.drop_waiting();
    slots_.resize(order_.size());
    pump();
  }
  void close() {
    if (!stream_) return;
    stream_.reset();
    const auto keep = shared_from_this();
    server_.forget(id_);
  }

  void on_outcome(const std::shared_ptr<Exchange>& exchange, Outcome outcome) {
    if (!stream_) return;
    slots_[exchange->place - order_.first()].outcome = std::move(outcome);
    slots_[exchange->place - order_.first()].exchange = exchange;
    order_.on_finished(exchange->place);
    pump();
  }
  void on_hold(const Exchange& exchange) {
    if (stream_ && exchange.place >= order_.first()) order_.on_hold(exchange.place);
  }
  // As in the real server, a follower's fetch ends when another request arrives behind it.
  void on_follower_parked(Function<void(Departure)> told) {
    parked_follower_ = std::move(told);
    if (order_.first_waiting()) interrupt_follower();
  }
  void on_allow(const Exchange& exchange) {
    if (!stream_) return;
    order_.on_allow(exchange.place);
    pump();
  }

 private:
  struct Slot {
    std::shared_ptr<Exchange> exchange;
    std::optional<Outcome> outcome;
  };

  void interrupt_follower() {
    if (!parked_follower_) return;
    loop_.post([told = std::exchange(parked_follower_, nullptr)]() mutable { told(Departure::next_request); });
  }
  void cut_frames();
  void pump();
  void deliver();
  void depart();
  bool append_answer(const Exchange& exchange, const Response& response);
  void write_more();

  BrokerServer& server_;
  const uint64_t id_;
  Loop& loop_;
  std::unique_ptr<Stream> stream_;  // none once closed
  const std::string peer_;
  const MonoTime connected_at_;
  std::vector<uint8_t> buffer_ = std::vector<uint8_t>(16 << 10);
  std::vector<uint8_t> frame_;
  RequestOrder order_;
  std::deque<Slot> slots_;
  const std::shared_ptr<HandlerState> state_ = std::make_shared<HandlerState>();
  std::vector<uint8_t> to_write_, being_written_;
  Function<void(Departure)> parked_follower_;
  bool writing_ = false;
  bool pumping_ = false;
  bool closing_ = false;
};

class BrokerServer::ServedCall final : public Call {
 public:
  ServedCall(std::shared_ptr<Exchange> exchange, const OnResponse& on_response) : exchange_(std::move(exchange)), on_response_(on_response) {}
  ~ServedCall() override {
    if (!settled_) settle({Connection::Outcome::Kind::close, {}});
  }
  int16_t api_key() const override { return exchange_->head.api_key; }
  int16_t version() const override { return exchange_->head.version; }
  std::string_view client_id() const override { return exchange_->head.client_id; }
  MutableBytes body() override { return MutableBytes(exchange_->frame).subspan(exchange_->head.body_at); }
  Peer& peer() override { return exchange_->peer; }
  Loop& loop() override { return *exchange_->loop; }
  MonoTime arrived() const override { return exchange_->arrived; }
  void throttle(Duration time) override { throttled_ = std::max(throttled_, time); }
  Duration throttled() const override { return throttled_; }
  void answer(Response response) override {
    if (exchange_->gets_empty_response) {
      throttled_ = kThrottleTime;
      response = throttled_response(*this);
    }
    on_response_(*this, response);
    settle({Connection::Outcome::Kind::answer, std::move(response)});
  }
  void answer_and_close(Response, std::string_view why) override { close(why); }  // The reset overtakes the response.
  void answer_nothing() override { settle({Connection::Outcome::Kind::nothing, {}}); }
  void close(std::string_view why) override {
    log_warn("a call of {} ends its connection: {}", exchange_->head.client_id, why);
    settle({Connection::Outcome::Kind::close, {}});
  }
  std::shared_ptr<AppendQueue>& append_queue() override { return exchange_->state->append_queue; }
  std::shared_ptr<FetchMemory>& fetch_memory() override { return exchange_->state->fetch_memory; }
  std::weak_ptr<const void> connection() override { return exchange_->state; }
  void measure_as_follower() override { exchange_->is_follower = true; }
  void on_departure(Function<void(Departure)> told) override {
    if (const auto connection = exchange_->connection.lock(); connection && exchange_->is_follower) connection->on_follower_parked(std::move(told));
  }
  void hold_next() override {
    if (const auto connection = exchange_->connection.lock()) connection->on_hold(*exchange_);
  }
  void allow_next() override {
    exchange_->loop->post([exchange = exchange_] {
      if (const auto connection = exchange->connection.lock()) connection->on_allow(*exchange);
    });
  }

 private:
  void settle(Connection::Outcome outcome) {
    QUOKKA_CHECK(!settled_, "a call was answered twice");
    settled_ = true;
    exchange_->loop->post([exchange = exchange_, settled = std::move(outcome)]() mutable {
      if (const auto connection = exchange->connection.lock()) connection->on_outcome(exchange, std::move(settled));
    });
  }

  const std::shared_ptr<Exchange> exchange_;
  const OnResponse& on_response_;
  Duration throttled_;
  bool settled_ = false;
};

void BrokerServer::Connection::cut_frames() {
  size_t at = 0;
  while (stream_ && !closing_ && frame_.size() - at >= 4) {
    const auto length = static_cast<size_t>(load_be<int32_t>(frame_.data() + at));
    if (frame_.size() - at < 4 + length) break;
    auto exchange = std::make_shared<Exchange>();
    const auto begin = frame_.begin() + static_cast<std::ptrdiff_t>(at + 4);
    exchange->frame.assign(begin, begin + static_cast<std::ptrdiff_t>(length));
    at += 4 + length;
    const Result<RequestHead> head = parse_request_head(exchange->frame, server_.served_);
    QUOKKA_CHECK(head.ok(), head.ok() ? std::string() : head.error().message);
    exchange->head = *head;
    exchange->connection = weak_from_this();
    exchange->loop = &loop_;
    exchange->arrived = loop_.now();
    exchange->gets_empty_response = loop_.now() < server_.throttled_until_ &&
                                    head->api_key == static_cast<int16_t>(ApiKey::FETCH) &&
                                    head->client_id.starts_with("quokka-link-");
    exchange->peer.address = peer_;
    exchange->peer.connected_at = connected_at_;
    // Simulated clients send no ApiVersions request.
    if (head->client_id == "apache-kafka-java" || head->client_id == "librdkafka") exchange->peer.software_name = head->client_id;
    exchange->peer.listener = server_.inter_broker_;
    exchange->peer.principal = "User:ANONYMOUS";
    exchange->peer.inter_broker = true;
    exchange->peer.may_be_broker = true;
    exchange->place = order_.on_arrived(is_pipelined(head->api_key));
    slots_.push_back({std::move(exchange), std::nullopt});
    interrupt_follower();
  }
  frame_.erase(frame_.begin(), frame_.begin() + static_cast<std::ptrdiff_t>(at));
  pump();
}

void BrokerServer::Connection::pump() {
  if (pumping_) return;
  const auto keep = shared_from_this();
  pumping_ = true;
  deliver();
  depart();
  pumping_ = false;
  if (stream_ && closing_ && order_.size() == 0 && !writing_ && to_write_.empty()) close();
}

void BrokerServer::Connection::deliver() {
  while (stream_) {
    if (const auto next = order_.first_waiting(); next && !server_.admits(slots_[*next - order_.first()].exchange->head.api_key)) break;
    const auto place = order_.next_delivery();
    if (!place) break;
    const auto exchange = std::move(slots_[*place - order_.first()].exchange);
    exchange->state = state_;
    server_.handler_->on_call(std::make_unique<ServedCall>(exchange, server_.on_response_));
  }
}

void BrokerServer::Connection::depart() {
  while (stream_ && order_.next_departure()) {
    const Slot slot = std::move(slots_.front());
    slots_.pop_front();
    if (slot.outcome->kind == Outcome::Kind::close) return close();
    if (slot.outcome->kind == Outcome::Kind::answer && !append_answer(*slot.exchange, slot.outcome->response)) return close();
  }
  write_more();
  if (stream_) deliver();
}

// Slices are read when they are sent, as sendfile does: a log that was truncated meanwhile ends the connection.
bool BrokerServer::Connection::append_answer(const Exchange& exchange, const Response& response) {
  std::array<uint8_t, 9> header{};
  const size_t header_size = exchange.head.flexible_answer ? 9 : 8;
  store_be(header.data(), static_cast<int32_t>(header_size - 4 + response.body.size()));
  store_be(header.data() + 4, exchange.head.correlation_id);
  to_write_.insert(to_write_.end(), header.begin(), header.begin() + static_cast<std::ptrdiff_t>(header_size));
  auto slice = response.slices.begin();
  for (const Encoded::Chunk& chunk : response.body.chunks()) {
    if (chunk.hole_bytes == 0) {
      to_write_.insert(to_write_.end(), chunk.bytes.begin(), chunk.bytes.end());
      continue;
    }
    QUOKKA_CHECK(slice != response.slices.end() && static_cast<size_t>(slice->length) == chunk.hole_bytes, "a hole without its slice");
    const size_t from = to_write_.size();
    to_write_.resize(from + chunk.hole_bytes);
    const Result<size_t> got = slice->file->read_at(MutableBytes(to_write_).subspan(from), slice->position);
    if (!got || *got < chunk.hole_bytes) return false;
    ++slice;
  }
  return true;
}

void BrokerServer::Connection::write_more() {
  if (!stream_ || writing_ || to_write_.empty()) return;
  writing_ = true;
  being_written_ = std::move(to_write_);
  to_write_.clear();
  const Bytes piece(being_written_);
  stream_->write({&piece, 1}, [weak = weak_from_this()](Status status) {
    const auto self = weak.lock();
    if (!self || !self->stream_) return;
    self->writing_ = false;
    if (!status) return self->close();
    self->write_more();
    self->pump();
  });
}

BrokerServer::BrokerServer(Network& network, std::string host, std::vector<Loop*> loops, OnResponse on_response)
    : network_(network),
      host_(std::move(host)),
      loops_(std::move(loops)),
      on_response_(std::move(on_response)),
      served_(handled_keys()),
      admitted_(keys_served_first()) {}

BrokerServer::~BrokerServer() = default;

Result<std::vector<ListenerEndpoint>> BrokerServer::listen(const Listeners& listeners, CallHandler& handler, Registry&) {
  handler_ = &handler;
  inter_broker_ = listeners.inter_broker;
  std::vector<ListenerEndpoint> told = listeners.advertised;
  for (ListenerEndpoint& each : told) {
    each.host = host_;
    each.port = kPort;
  }
  return told;
}

void BrokerServer::start() {
  network_.open_door(host_, {[this]() -> Loop& { return *loops_[next_loop_++ % loops_.size()]; },
                             [this](Loop& loop, std::unique_ptr<Stream> stream, const std::string& peer, MonoTime at) { accept(loop, std::move(stream), peer, at); }});
}

void BrokerServer::admit_clients() {
  admitted_ = served_;
  for (const auto& [id, connection] : connections_) connection->pump_later();
}

void BrokerServer::hold_heartbeats(bool are_held) {
  if (!std::exchange(holds_heartbeats_, are_held) || are_held) return;
  for (const auto& [id, connection] : connections_) connection->pump_later();
}

bool BrokerServer::admits(int16_t api_key) const {
  return admitted_.contains(api_key) && !(holds_heartbeats_ && api_key == static_cast<int16_t>(ApiKey::PEER_HEARTBEAT));
}

void BrokerServer::accept(Loop& loop, std::unique_ptr<Stream> stream, const std::string& peer, MonoTime connected_at) {
  if (stopped_) return;
  const uint64_t id = next_connection_++;
  const auto connection = std::make_shared<Connection>(*this, id, loop, std::move(stream), peer, connected_at);
  connections_.emplace(id, connection);
  connection->read_more();
}

void BrokerServer::forget(uint64_t id) {
  connections_.erase(id);
  if (connections_.empty() && stopped_ && *stopped_) std::exchange(*stopped_, nullptr)();
}

void BrokerServer::stop(Task done) {
  network_.close_door(host_);
  stopped_ = std::make_shared<Task>(std::move(done));
  if (connections_.empty()) return std::exchange(*stopped_, nullptr)();
  const auto all = connections_;
  for (const auto& [id, connection] : all) connection->drain();
  loops_.front()->post([this, weak = std::weak_ptr(stopped_)] {
    loops_.front()->call_after(kStopDeadline, [this, weak] {
      if (weak.expired()) return;
      const auto left = connections_;
      for (const auto& [id, connection] : left) connection->close();
    });
  });
}

}  // namespace quokka::simulation
