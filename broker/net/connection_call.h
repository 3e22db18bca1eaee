// The Call through which a handler reads a request and answers it. Connection creates it, and the handler owns it. A handler that destroys it without
// an answer closes the connection. Any thread may answer.
#pragma once

#include <algorithm>
#include <atomic>

#include "broker/net/connection.h"

namespace quokka {

// A handler drops a request if its client has gone, which is no refusal of that client.
inline constexpr std::string_view kRequestWasDropped = "a request was dropped without an answer";

class ConnectionCall final : public Call {
 public:
  explicit ConnectionCall(std::shared_ptr<Exchange> exchange) : exchange_(std::move(exchange)) {}
  ~ConnectionCall() override;

  int16_t api_key() const override { return exchange_->head.api_key; }
  int16_t version() const override { return exchange_->head.version; }
  std::string_view client_id() const override { return exchange_->head.client_id; }
  MutableBytes body() override { return exchange_->body(); }
  Peer& peer() override { return *exchange_->context->peer; }
  Loop& loop() override { return *exchange_->loop; }
  MonoTime arrived() const override { return exchange_->times.arrived; }

  void answer(Response response) override { settle({Outcome::Kind::answer, std::move(response), {}}); }
  void answer_and_close(Response response, std::string_view why) override {
    settle({Outcome::Kind::answer, std::move(response), std::string(why)});
  }
  void answer_nothing() override { settle({Outcome::Kind::nothing, {}, {}}); }
  void close(std::string_view why) override { settle({Outcome::Kind::close, {}, std::string(why)}); }

  std::shared_ptr<AppendQueue>& append_queue() override { return exchange_->context->lane.append_queue; }
  std::shared_ptr<FetchMemory>& fetch_memory() override { return exchange_->context->fetch_memory; }
  std::weak_ptr<const void> connection() override { return exchange_->context; }
  Task connection_closer() override;
  void on_work_done(Duration took, Duration offloaded) override;
  void run_as_listing(ListingSource source, Task work) override;
  void hold_next() override;
  void allow_next() override;
  void on_departure(Function<void(Departure)> told) override;
  bool has_peer_closed() const override;
  bool reserve_memory(size_t bytes) override { return exchange_->lease.set_beyond_frame(static_cast<int64_t>(bytes)); }
  void throttle(Duration time) override { exchange_->throttle = std::max(exchange_->throttle, time); }
  Duration throttled() const override { return exchange_->throttle; }
  void measure_as_follower() override {
    exchange_->follower = true;
    exchange_->throttle = {};
  }
  void count_as_inter_broker() override { exchange_->is_inter_broker = true; }

 private:
  void settle(Outcome outcome);

  const std::shared_ptr<Exchange> exchange_;
  bool settled_ = false;
  // These are set once the call has begun as a listing.
  ListingQueue* listings_ = nullptr;
  ListingQueue::Id listing_ = 0;
};

}  // namespace quokka
