#include "broker/net/connection_call.h"

#include "protocol/base/log.h"

namespace quokka {

ConnectionCall::~ConnectionCall() {
  if (!settled_) settle({Outcome::Kind::close, {}, std::string(kRequestWasDropped)});
}

void ConnectionCall::settle(Outcome outcome) {
  QUOKKA_CHECK(!settled_, "a call was answered twice");
  settled_ = true;
  EventLoop& loop = *exchange_->loop;
  // At shutdown a call can outlive its lane, but then the loop runs no task.
  if (listings_ != nullptr) loop.post([queue = listings_, id = listing_] { queue->end(id); });
  if (loop.in_loop()) {
    if (auto connection = exchange_->connection.lock()) connection->on_outcome(exchange_, std::move(outcome));
    return;
  }
  loop.post([exchange = exchange_, settled = std::move(outcome)]() mutable {
    std::weak_ptr<Connection> weak = exchange->connection;
    if (auto connection = weak.lock()) connection->on_outcome(std::move(exchange), std::move(settled));
  });
}

void ConnectionCall::on_work_done(Duration took, Duration offloaded) {
  exchange_->times.handled = exchange_->loop->now();
  if (auto connection = exchange_->connection.lock()) connection->on_work_done(took, offloaded);
  Call::on_work_done(took, offloaded);
}

// `work` owns this call, so `this` is valid until `work` has run or is destroyed.
void ConnectionCall::run_as_listing(ListingSource source, Task work) {
  const auto connection = exchange_->connection.lock();
  if (!connection) return;
  Lane& lane = exchange_->context->lane;
  auto& queue = source == ListingSource::broker ? lane.broker_listings : lane.zookeeper_listings;
  auto begin = [this, &queue, work = std::move(work)](ListingQueue::Id id) mutable {
    listings_ = &queue;
    listing_ = id;
    Task owner = std::move(work);
    const bool has_given_up = loop().now() - arrived() > kHalfClosedWaitMax && has_peer_closed();
    if (!has_given_up && !exchange_->connection.expired()) owner();
  };
  connection->on_listing(queue, client_id(), std::move(begin));
}

void ConnectionCall::hold_next() {
  if (auto connection = exchange_->connection.lock()) connection->on_hold(*exchange_);
}

void ConnectionCall::on_departure(Function<void(Departure)> told) {
  exchange_->on_departure = std::move(told);
  if (auto connection = exchange_->connection.lock())
    connection->on_parked(exchange_);
  else
    Exchange::tell(exchange_, Departure::closed);
}

Task ConnectionCall::connection_closer() {
  return [weak = exchange_->connection] {
    if (const auto connection = weak.lock()) connection->drain();
  };
}

bool ConnectionCall::has_peer_closed() const {
  const auto connection = exchange_->connection.lock();
  return !connection || connection->has_peer_closed();
}

void ConnectionCall::allow_next() {
  exchange_->loop->post([exchange = exchange_] {
    if (auto connection = exchange->connection.lock()) connection->on_allow(*exchange);
  });
}

}  // namespace quokka
