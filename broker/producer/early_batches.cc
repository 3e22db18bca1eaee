#include "broker/producer/early_batches.h"

#include "broker/producer/refused_batches.h"
#include "broker/producer/sequences.h"

namespace quokka {
namespace {

size_t early_batch_key(std::string_view topic, PartitionIndex partition, ProducerId producer) {
  const int64_t numbers[] = {static_cast<int64_t>(std::hash<std::string_view>()(topic)),
                             partition.value, producer.value};
  return std::hash<std::string_view>()({reinterpret_cast<const char*>(numbers), sizeof numbers});
}

}  // namespace

bool EarlyBatches::remember(std::string_view topic, PartitionIndex partition,
                            const ProducerBatch& batch, MonoTime now) {
  remove_expired(now);
  const Entry rejected{batch, now};
  const size_t key = early_batch_key(topic, partition, batch.producer_id);
  if (entries_.size() == kEntriesMax && !entries_.contains(key)) return false;
  Entry& first = entries_.try_emplace(key, rejected).first->second;
  const bool keeps_first = batch.producer_epoch == first.batch.producer_epoch
                               ? is_later_sequence(batch.base_sequence, first.batch.base_sequence)
                               : batch.producer_epoch < first.batch.producer_epoch;
  if (!keeps_first || now - first.rejected_at > RefusedBatches::kKept) first = rejected;
  return true;
}

std::optional<ProducerBatch> EarlyBatches::take(std::string_view topic, PartitionIndex partition,
                                                ProducerId producer, MonoTime now) {
  if (entries_.empty()) return std::nullopt;
  remove_expired(now);
  const auto entry = entries_.extract(early_batch_key(topic, partition, producer));
  if (!entry || now - entry.mapped().rejected_at > RefusedBatches::kKept) return std::nullopt;
  return entry.mapped().batch;
}

void EarlyBatches::remove_expired(MonoTime now) {
  if (now < next_removal_) return;
  next_removal_ = now + RefusedBatches::kRemembered;
  std::erase_if(entries_, [now](const auto& entry) {
    return now - entry.second.rejected_at > RefusedBatches::kKept;
  });
}

}  // namespace quokka
