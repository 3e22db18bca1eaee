#include "broker/queues/diagnosis/delivery_history.h"

#include <string>
#include <utility>

namespace quokka {

void DeliveryHistory::update(const ShareStatus& status, MonoTime now, WallTime wall_now) {
  const bool begins_window = !window_began_ || now - *window_began_ >= kWindow;
  if (begins_window) window_began_ = now;
  const auto note_failure = [wall_now](const std::string& error, std::optional<WallTime>& since) {
    since = error.empty() ? std::nullopt : std::optional(since.value_or(wall_now));
  };
  std::map<SharePartitionKey, Known> current;
  for (const SharePartitionStatus& each : status.partitions) {
    auto kept = partitions_.extract(each.key);
    Known& known = kept ? current.insert(std::move(kept)).position->second : current[each.key];
    // The counts begin at 0 again when a share partition is reloaded.
    if (each.counts.delivered < known.latest.delivered) known = Known();
    if (begins_window)
      known.before_last_window = std::exchange(known.before_this_window, known.latest);
    known.latest = each.counts;
    note_failure(each.state_error, known.state_fails_since);
    note_failure(each.dead_letter_error, known.dead_letters_fail_since);
  }
  partitions_ = std::move(current);
}

DeliveryFacts DeliveryHistory::facts_of(const SharePartitionStatus& status) const {
  const Known& known = partitions_.at(status.key);
  DeliveryFacts facts;
  facts.group = status.key.group;
  facts.partition = {status.topic, status.key.partition};
  if (known.state_fails_since)
    facts.state_failure = DeliveryFacts::Failure{status.state_error, *known.state_fails_since};
  if (known.dead_letters_fail_since)
    facts.dead_letter_failure =
        DeliveryFacts::Failure{status.dead_letter_error, *known.dead_letters_fail_since};
  facts.archiving = status.archiving;
  facts.keeps_dead_letters = status.keeps_dead_letters;
  facts.is_at_lock_limit = status.is_at_lock_limit;
  facts.lock_limit = status.lock_limit;
  if (const auto& lock = status.oldest_lock)
    facts.oldest_lock = DeliveryFacts::Lock{lock->offset, lock->member_id, lock->held_for};
  const int64_t held_back = status.high_watermark - status.last_stable_offset;
  if (status.is_loaded && status.reads_committed && held_back > 0 && status.backlog <= held_back)
    facts.waits_at_transaction = status.last_stable_offset;
  const DeliveryCounts &now = status.counts, &before = known.before_last_window;
  facts.recent = {now.accepted - before.accepted,
                  now.released + now.abandoned - before.released - before.abandoned,
                  now.lock_timeouts - before.lock_timeouts, now.exhausted - before.exhausted};
  return facts;
}

}  // namespace quokka
