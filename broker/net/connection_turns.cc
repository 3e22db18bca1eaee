#include "broker/net/connection_turns.h"

#include <algorithm>
#include <utility>

#include "broker/net/turn_queue.h"

namespace quokka {

ConnectionTurns::ConnectionTurns(EventLoop& loop, ClientAccounts& accounts, const Peer& peer)
    : loop_(loop),
      accounts_(accounts),
      peer_(peer),
      account_(accounts.of({peer.address, "", ""})),
      // A broker must not wait for the handshakes of clients on other listeners.
      class_(peer.has_own_listener ? WorkClass::admin : WorkClass::handshake) {
  // The initial cost is about one login, so that new connections wait behind unfinished ones.
  cost_in(class_) = Duration::millis(1);
}

WorkClass ConnectionTurns::class_for(ApiKey api) const {
  const WorkClass wanted = work_class_of(api);
  if (wanted == WorkClass::handshake)
    return class_ == WorkClass::broker ? WorkClass::admin : class_;
  // The sender is authorized only while a request is handled, so the previous request decides.
  // Precedence never carries over to Produce or admin requests, which any client could send next.
  const bool may_be_brokers = wanted == WorkClass::records && api != ApiKey::PRODUCE;
  return may_be_brokers && class_ == WorkClass::broker ? WorkClass::broker : wanted;
}

void ConnectionTurns::request(std::optional<ApiKey> next, Task turn) {
  if (state_ != State::idle) return;
  state_ = State::waiting;
  turn_class_ = next ? class_for(*next) : class_;
  // A client with many waiting connections gets no more time than one with a single connection.
  const int64_t weight = ++account_->waiting;
  const Duration cost = std::min(std::exchange(cost_in(turn_class_), {}), kCostMax);
  loop_.turns().add(turn_class_, Duration{cost.us * weight}, std::move(turn));
}

// The first steps of one address have one share together. Later steps have one each, so that
// unfinished handshakes go before the new ones of a storm.
void ConnectionTurns::request_handshake_step(HandshakeQueue& queue, Task step) {
  const bool is_first = first_step_ == FirstStep::not_requested;
  if (is_first) first_step_ = FirstStep::waiting;
  queue.add(class_, Duration::millis(is_first ? ++account_->waiting : 1), std::move(step));
}

void ConnectionTurns::on_handshake_wait_ended() {
  if (std::exchange(first_step_, FirstStep::over) == FirstStep::waiting) --account_->waiting;
}

void ConnectionTurns::request_listing(ListingQueue& queue, std::string_view client_id,
                                      Function<void(ListingQueue::Id)> begin) {
  name_account(client_id);  // The handler runs before on_begun().
  // This is a weak_ptr, because ClientAccounts counts a client's connections with use_count().
  const std::weak_ptr<ClientAccounts::Account> weak = account_;
  ListingQueue::Listing listing;
  listing.begin = [weak, begin = std::move(begin)](ListingQueue::Id id) mutable {
    if (const auto account = weak.lock()) --account->waiting;
    begin(id);
  };
  listing.charge = [weak](Duration took) {
    const auto account = weak.lock();
    if (!account) return;
    Duration& used = account->used[static_cast<size_t>(WorkClass::admin)];
    used = used + took;
  };
  queue.add(++account_->waiting, std::move(listing));
}

void ConnectionTurns::cancel() {
  if (state_ != State::waiting) return;
  --account_->waiting;
  state_ = State::idle;
}

void ConnectionTurns::begin() {
  cancel();
  state_ = State::running;
  began_at_ = loop_.now();
  has_begun_request_ = false;
}

void ConnectionTurns::end() {
  state_ = State::idle;
  charge(turn_class_, loop_.now() - began_at_);
}

bool ConnectionTurns::may_begin(ApiKey api, MonoTime now) const {
  if (state_ != State::running) return false;
  if (has_begun_request_ && now - began_at_ > kTurnMax) return false;
  return class_for(api) == turn_class_ || loop_.turns().empty();
}

void ConnectionTurns::on_begun(ApiKey api, std::string_view client_id, bool is_from_broker) {
  has_begun_request_ = true;
  const WorkClass wanted = work_class_of(api);
  if (wanted == WorkClass::handshake) return;
  class_ = is_from_broker ? WorkClass::broker : wanted;
  name_account(client_id);
  if (class_ == WorkClass::admin) account_->admin_api = name(api);
}

void ConnectionTurns::name_account(std::string_view client_id) {
  if (!std::exchange(is_named_, true))
    account_ = accounts_.of({peer_.address, peer_.principal, std::string(client_id)});
}

// An append that takes longer than kCostMax has waited for its disk, so the rest is not charged.
void ConnectionTurns::on_work_done(Duration took, Duration offloaded) {
  charge(class_, std::min(took, offloaded + kCostMax));
}

void ConnectionTurns::charge(WorkClass kind, Duration took) {
  cost_in(kind) = cost_in(kind) + took;
  Duration& used = account_->used[static_cast<size_t>(is_named_ ? class_ : WorkClass::handshake)];
  used = used + took;
}

}  // namespace quokka
