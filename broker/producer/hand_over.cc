#include "broker/producer/hand_over.h"

#include "broker/producer/sequences.h"

namespace quokka {
namespace {

bool leaves_gap_after(const std::optional<ProducerEntry>& written, const ProducerBatch& batch) {
  if (!written || written->producer_epoch < batch.producer_epoch) return batch.base_sequence > 0;
  return written->producer_epoch == batch.producer_epoch &&
         skips_sequence(written->last_sequence, batch.base_sequence);
}

}  // namespace

void HandOver::begin(bool is_clean) {
  is_active_ = true;
  is_clean_ = is_clean;
  gaps_.clear();
}

bool HandOver::has_room(MonoTime now) {
  if (gaps_.size() == kProducersMax && now >= next_removal_) {
    next_removal_ = now + kWait;
    std::erase_if(
        gaps_, [now](const auto& each) { return now - each.second.rejected_at > kResendTimeout; });
  }
  return gaps_.size() < kProducersMax;
}

bool HandOver::awaits_earlier_batch(const ProducerBatch& batch,
                                    const std::optional<ProducerEntry>& written, MonoTime now) {
  if (!is_active_ || (written && !is_clean_)) return false;
  if (!leaves_gap_after(written, batch)) {
    gaps_.erase(batch.producer_id);
    return false;
  }
  const Gap first{batch.producer_epoch, batch.base_sequence, now};
  const auto found = gaps_.find(batch.producer_id);
  if (found == gaps_.end()) {
    if (has_room(now)) gaps_.emplace(batch.producer_id, first);
    return true;
  }
  Gap& gap = found->second;
  const bool is_same_epoch = gap.producer_epoch == batch.producer_epoch;
  if (is_same_epoch && gap.base_sequence == batch.base_sequence) {
    if (written) return now - gap.rejected_at < kWait;
    gaps_.erase(found);
    return false;
  }
  // A batch with a later sequence than the rejected one is rejected too, to keep their order.
  const bool is_later = is_same_epoch && is_later_sequence(batch.base_sequence, gap.base_sequence);
  if (!is_later || now - gap.rejected_at > kResendTimeout) gap = first;
  return true;
}

}  // namespace quokka
