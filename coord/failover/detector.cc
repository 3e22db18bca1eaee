#include "coord/failover/detector.h"

#include <algorithm>
#include <utility>

#include "protocol/base/invariants.h"

namespace quokka {

void Detector::watch(const std::vector<Incarnation>& subjects, size_t late_max,
                     FailoverTiming timing, MonoTime now) {
  const CheckedEvent event(*this);
  std::map<BrokerId, Contact> contacts;
  // A new subject gets twice the time, because the connection must be set up first.
  const MonoTime first_due = now + timing.silence;
  for (const Incarnation& subject : subjects) {
    const auto known = contacts_.find(subject.id);
    if (known == contacts_.end() || known->second.epoch != subject.epoch) {
      contacts.emplace(subject.id, Contact{subject.epoch, now, first_due});
      continue;
    }
    // A new timing restarts the wait, because Heartbeats then replaces its connections.
    const int64_t silences = known->second.is_stopping ? kStopSilences - 1 : 1;
    if (timing != timing_) known->second.due = now + Duration{timing.silence.us * silences};
    contacts.insert(contacts_.extract(known));
  }
  contacts_ = std::move(contacts);
  late_max_ = late_max;
  timing_ = timing;
}

void Detector::on_response(BrokerId id, MonoTime now) {
  const CheckedEvent event(*this);
  Contact& contact = contacts_.at(id);
  const bool is_late = now - contact.due >= timing_.silence;
  contact.responses = is_late ? 1 : std::min(contact.responses + 1, kResponsesNeeded);
  contact.due = now + timing_.heartbeat_interval();
  contact.last_response = now;
  contact.failing_since.reset();
  contact.refusals = 0;
  if (contact.responses >= kResponsesNeeded) contact.loss.reset();
}

void Detector::on_stopping(BrokerId id, MonoTime now) {
  const CheckedEvent event(*this);
  Contact& contact = contacts_.at(id);
  contact.due = now + Duration{timing_.silence.us * (kStopSilences - 1)};
  contact.last_response = now;
  contact.is_stopping = true;
  contact.loss.reset();
}

void Detector::on_controlled_shutdown(BrokerId id) {
  const CheckedEvent event(*this);
  contacts_.at(id).has_shut_down = true;
}

void Detector::on_busy(BrokerId id, MonoTime now) {
  const CheckedEvent event(*this);
  const auto found = contacts_.find(id);
  if (found == contacts_.end()) return;
  Contact& contact = found->second;
  if (now - contact.last_response.value_or(contact.watched_since) <
      Duration{timing_.silence.us * kBusySilences})
    contact.due = std::max(contact.due, now + timing_.heartbeat_interval());
}

void Detector::on_failure(BrokerId id, bool is_refused, MonoTime now) {
  const CheckedEvent event(*this);
  Contact& contact = contacts_.at(id);
  const MonoTime since = contact.failing_since.value_or(now);
  contact.failing_since = since;
  contact.responses = 0;
  contact.refusals = is_refused ? std::min(contact.refusals + 1, kRefusalsNeeded) : 0;
  // A port that has never responded may not be open yet, so its refusals count only as silence.
  if (contact.loss || contact.is_stopping || !contact.last_response) return;
  if (is_refused && contact.has_shut_down) return on_stopping(id, now);
  if (contact.refusals >= kRefusalsNeeded)
    contact.loss = Loss{{id, contact.epoch}, Evidence::refused, now - since};
}

void Detector::on_check(MonoTime planned, MonoTime now) {
  const CheckedEvent event(*this);
  // Responses may be waiting in the sockets after a pause of this broker.
  const Duration pause = std::max(now - planned, Duration());
  for (auto& [id, contact] : contacts_)
    if (contact.due < now) contact.due = std::min(contact.due + pause, now);
  if (doubts_itself(now)) return;
  for (auto& [id, contact] : contacts_) {
    if (contact.loss || now - contact.due < timing_.silence + own_lag_) continue;
    const Duration age = now - contact.last_response.value_or(contact.watched_since);
    contact.loss = Loss{{id, contact.epoch}, Evidence::silence, age};
    contact.responses = 0;
  }
}

// Returns true if so many subjects are late that this witness is probably cut off itself. A subject
// that refuses connections does not count, because a refusal shows that the network works.
bool Detector::doubts_itself(MonoTime now) const {
  size_t late = 0;
  for (const auto& [id, contact] : contacts_)
    if (!contact.is_stopping && contact.refusals == 0 &&
        (now - contact.due).us * 2 >= timing_.silence.us)
      ++late;
  return late > late_max_ || late == contacts_.size();
}

std::optional<MonoTime> Detector::next_check(MonoTime now) const {
  if (contacts_.empty()) return std::nullopt;
  // Regular checks reveal the pauses of this broker.
  MonoTime next = now + timing_.heartbeat_interval();
  for (const auto& [id, contact] : contacts_)
    if (const MonoTime lost_at = contact.due + timing_.silence + own_lag_; lost_at > now)
      next = std::min(next, lost_at);
  return next;
}

std::vector<Detector::Loss> Detector::losses() const {
  std::vector<Loss> found;
  for (const auto& [id, contact] : contacts_)
    if (contact.loss) found.push_back(*contact.loss);
  return found;
}

void Detector::check_invariants() const {
  for (const auto& [id, contact] : contacts_) {
    QUOKKA_CHECK_LE(contact.refusals, kRefusalsNeeded);
    QUOKKA_CHECK_LE(contact.responses, kResponsesNeeded);
    QUOKKA_CHECK(contact.failing_since ? contact.responses == 0 : contact.refusals == 0,
                 "responses and failures must end each other's series");
    QUOKKA_CHECK(contact.due >= contact.last_response.value_or(contact.watched_since),
                 "silence would count from before the last response");
    if (!contact.loss) continue;
    const Loss& loss = *contact.loss;
    QUOKKA_CHECK(loss.subject.id == id && loss.subject.epoch == contact.epoch,
                 "a loss would accuse another registration");
    QUOKKA_CHECK(contact.responses < kResponsesNeeded, "a subject that responds is still lost");
    QUOKKA_CHECK(
        loss.evidence == Evidence::silence || (contact.last_response && !contact.is_stopping),
        "refusals count against a broker that is starting or stopping");
  }
}

}  // namespace quokka
