#include "integration-tests/simulation/queue/queue_checker.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <limits>

namespace quokka {
namespace {

std::string seconds_text(MonoTime time) {
  return fmt::format("{:.6f}", static_cast<double>(time.us) / 1e6);
}

}  // namespace

QueueChecker::Counts& QueueChecker::Counts::operator+=(const Counts& more) {
  for (const auto field :
       {&Counts::delivered, &Counts::redelivered, &Counts::at_limit, &Counts::accepted,
        &Counts::released, &Counts::rejected, &Counts::renewed, &Counts::refused}) {
    this->*field += more.*field;
  }
  return *this;
}

std::string QueueChecker::Counts::str() const {
  return fmt::format(
      "{} deliveries ({} repeated, {} at the limit), {} accepted, {} released, {} rejected, {} "
      "renewed, {} acknowledgements refused",
      delivered, redelivered, at_limit, accepted, released, rejected, renewed, refused);
}

QueueChecker::SessionId QueueChecker::on_session_opened(std::string member, int broker) {
  sessions_.push_back({std::move(member), broker, MonoTime{}});
  return sessions_.size() - 1;
}

QueueChecker::DeliveryId QueueChecker::on_delivered(const Delivery& delivery) {
  Lock lock;
  lock.delivery = delivery;
  lock.granted = delivery.requested;
  locks_.push_back(std::move(lock));
  records_[delivery.record].deliveries.push_back(locks_.size() - 1);
  on_handed_out(delivery.record, delivery.count);
  ++counts_.delivered;
  if (delivery.count > 1) ++counts_.redelivered;
  if (delivery.count == delivery_limit_) ++counts_.at_limit;
  return locks_.size() - 1;
}

void QueueChecker::on_handed_out(const QueuedRecord& record, int16_t count) {
  int16_t& highest = records_[record].count;
  highest = std::max(highest, count);
}

void QueueChecker::on_ack_sent(DeliveryId id, QueueAck ack, MonoTime now) {
  Lock& lock = locks_[id];
  lock.ack = ack;
  lock.ack_sent = now;
  lock.ack_confirmed.reset();
  lock.is_ack_refused = false;
}

void QueueChecker::on_ack_confirmed(DeliveryId id, MonoTime now) {
  Lock& lock = locks_[id];
  lock.ack_confirmed = now;
  if (lock.ack == QueueAck::accept) ++counts_.accepted;
  if (lock.ack == QueueAck::release) ++counts_.released;
  if (lock.ack == QueueAck::reject) ++counts_.rejected;
  if (lock.ack != QueueAck::renew) return;
  ++counts_.renewed;
  lock.granted = lock.ack_sent;
}

void QueueChecker::on_ack_refused(DeliveryId id) {
  locks_[id].is_ack_refused = true;
  ++counts_.refused;
}

bool QueueChecker::may_be_exhausted(const QueuedRecord& name, const Record& record) const {
  const auto lost = lost_responses_.find(name.partition);
  const int unseen = lost == lost_responses_.end() ? 0 : lost->second;
  return record.count + unseen >= delivery_limit_;
}

bool QueueChecker::may_be_finished(const QueuedRecord& name, const Record& record) const {
  if (may_be_exhausted(name, record)) return true;
  return std::any_of(record.deliveries.begin(), record.deliveries.end(), [this](DeliveryId id) {
    return locks_[id].asks_to_finish() && !locks_[id].is_ack_refused;
  });
}

bool QueueChecker::is_drained() const {
  return std::all_of(records_.begin(), records_.end(), [this](const auto& entry) {
    return !entry.second.is_committed || may_be_finished(entry.first, entry.second);
  });
}

// As in Kafka, every member can acknowledge an offset below the start offset, without effect. A
// confirmation therefore proves the lock only if the record cannot have been finished otherwise.
bool QueueChecker::proves_ownership(const Lock& lock) const {
  if (!lock.ack_confirmed || lock.ack == QueueAck::renew) return false;
  const QueuedRecord& name = lock.delivery.record;
  const Record& record = records_.at(name);
  if (lock.delivery.count < delivery_limit_ && may_be_exhausted(name, record)) return false;
  return std::none_of(record.deliveries.begin(), record.deliveries.end(), [&](DeliveryId id) {
    const Lock& other = locks_[id];
    return &other != &lock && other.asks_to_finish() && !other.is_ack_refused &&
           other.ack_sent < *lock.ack_confirmed;
  });
}

// Returns the earliest time at which the record can have become available again.
MonoTime QueueChecker::held_until(const Lock& lock) const {
  if (proves_ownership(lock)) {
    return lock.asks_to_finish() ? MonoTime{std::numeric_limits<int64_t>::max()} : lock.ack_sent;
  }
  MonoTime end = std::min(lock.granted + lock_duration_, sessions_[lock.delivery.session].alive);
  if (lock.ack && lock.ack != QueueAck::renew) end = std::min(end, lock.ack_sent);
  return std::max(end, lock.granted);
}

std::string QueueChecker::describe(const Lock& lock) const {
  static constexpr std::array kAcks{"gap", "accept", "release", "reject", "renew"};
  const Session& session = sessions_[lock.delivery.session];
  std::string text =
      fmt::format("delivery {} to {} by broker {} in leader epoch {} between {} and {}",
                  lock.delivery.count, session.member, session.broker, lock.leader_epoch.value,
                  seconds_text(lock.delivery.requested), seconds_text(lock.delivery.received));
  if (!lock.ack) return text;
  text += fmt::format(", {} sent at {}", kAcks[static_cast<size_t>(*lock.ack)],
                      seconds_text(lock.ack_sent));
  return lock.ack_confirmed ? text + " and confirmed at " + seconds_text(*lock.ack_confirmed)
                            : text;
}

std::optional<QueueViolation> QueueChecker::compare(const Lock& first, const Lock& second) const {
  using enum QueueViolation::Kind;
  const auto violation = [&](QueueViolation::Kind kind, const char* what) {
    return QueueViolation{kind, fmt::format("{}: {}; {}", what, describe(first), describe(second))};
  };
  const bool is_later = first.ack_confirmed && *first.ack_confirmed < second.delivery.requested;
  if (is_later && first.asks_to_finish()) {
    return violation(delivered_again, "is delivered after it was accepted or rejected");
  }
  if (is_later && first.ack == QueueAck::release && second.delivery.count <= first.delivery.count) {
    return violation(delivery_count, "has no higher delivery count after its release");
  }
  const bool has_same_leader =
      first.leader_epoch.value >= 0 && first.leader_epoch == second.leader_epoch;
  if (has_same_leader && held_until(first) > second.delivery.received &&
      held_until(second) > first.delivery.received) {
    return violation(two_holders, "has two holders");
  }
  return std::nullopt;
}

std::vector<QueueViolation> QueueChecker::violations() const {
  using enum QueueViolation::Kind;
  std::vector<QueueViolation> found;
  for (const auto& [name, record] : records_) {
    const std::string subject =
        fmt::format("offset {} of {} ", name.offset.value, name.partition.str());
    const std::string last =
        record.deliveries.empty() ? "no delivery" : describe(locks_[record.deliveries.back()]);
    if (record.is_committed && !may_be_finished(name, record)) {
      found.push_back({lost, subject + "is neither accepted nor given up after " + last});
    }
    if (!record.is_committed && !record.deliveries.empty()) {
      found.push_back({uncommitted, subject + "is aborted or not in the log, but had " + last});
    }
    if (record.count > delivery_limit_) {
      found.push_back({delivery_count, subject + "exceeds the delivery limit with " + last});
    }
    std::optional<QueueViolation> conflict;
    for (const DeliveryId first : record.deliveries) {
      for (const DeliveryId second : record.deliveries) {
        if (first != second && !conflict) conflict = compare(locks_[first], locks_[second]);
      }
    }
    if (conflict) found.push_back({conflict->kind, subject + conflict->text});
  }
  return found;
}

}  // namespace quokka
