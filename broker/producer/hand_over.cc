#include "broker/producer/hand_over.h"

#include <algorithm>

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

bool HandOver::awaits_earlier_batch(const ProducerBatch& batch,
                                    const std::optional<ProducerEntry>& written, MonoTime now) {
  if (!is_active_ || (written && !is_clean_)) return false;
  const auto gap = std::ranges::find(gaps_, batch.producer_id, &Gap::producer_id);
  if (!leaves_gap_after(written, batch)) {
    if (gap != gaps_.end()) gaps_.erase(gap);
    return false;
  }
  const Gap first{batch.producer_id, batch.producer_epoch, batch.base_sequence, now};
  const auto is_overdue = [now](const Gap& each) {
    return now - each.rejected_at > kResendTimeout;
  };
  if (gap == gaps_.end()) {
    if (gaps_.size() == kProducersMax) std::erase_if(gaps_, is_overdue);
    if (gaps_.size() == kProducersMax) return false;
    gaps_.push_back(first);
    return true;
  }
  const bool is_same_epoch = gap->producer_epoch == batch.producer_epoch;
  if (is_same_epoch && gap->base_sequence == batch.base_sequence) {
    if (written) return now - gap->rejected_at < kWait;
    gaps_.erase(gap);
    return false;
  }
  // A batch with a later sequence than the rejected one is rejected too, to keep their order.
  const bool is_later = is_same_epoch && is_later_sequence(batch.base_sequence, gap->base_sequence);
  if (!is_later || is_overdue(*gap)) *gap = first;
  return true;
}

}  // namespace quokka
