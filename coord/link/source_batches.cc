#include "coord/link/source_batches.h"

#include <fmt/core.h>

#include "protocol/records/batch_builder.h"
#include "protocol/records/compression.h"
#include "protocol/records/legacy.h"
#include "protocol/records/visit_records.h"

namespace quokka::links {
namespace {

// Small messages grow by a batch header each.
constexpr size_t kConvertedBytesMax = 16 << 20;

Error damaged_batch(const BatchView& batch, std::string_view why) {
  return {ErrorCode::CORRUPT_MESSAGE, fmt::format("The source's batch at offset {} is damaged: {}.",
                                                  batch.base_offset().value, why)};
}

Result<std::vector<uint8_t>> convert_legacy(const BatchView& entry, DecompressionScratch& scratch) {
  std::vector<uint8_t> plain;
  LegacyCursor cursor(entry, {}, scratch, plain);
  std::optional<BatchBuilder> builder;
  Offset previous;
  for (LegacyMessage message; cursor.next(message); previous = message.offset) {
    if (message.offset <= previous || entry.last_offset() - message.offset > INT32_MAX ||
        message.offset > entry.last_offset())
      return damaged_batch(entry, "its offsets do not ascend");
    if (!builder) {
      BatchFields fields{message.offset};
      fields.compression.codec = entry.codec();
      if (entry.magic() > 0 && entry.timestamp_type() == TimestampType::LOG_APPEND_TIME)
        fields.log_append_time_ms = entry.max_timestamp_ms();
      builder.emplace(fields);
    }
    builder->add_at(message.offset, message.timestamp_ms, message.key, message.value);
  }
  if (cursor.error()) return damaged_batch(entry, cursor.error()->message);
  if (!builder) return damaged_batch(entry, "it has no records");
  return builder->build();
}

void adopt_batch(MutableBytes batch, LeaderEpoch leader_epoch, SourceBatches& into) {
  const BatchView view(batch);
  if (!into.base) into.base = view.base_offset();
  into.has_gaps = into.has_gaps || view.base_offset() > into.end ||
                  view.records_count() <= view.last_offset_delta() || view.delete_horizon_ms();
  into.end = view.next_offset();
  into.source_epoch = view.leader_epoch();
  patch_leader_epoch(batch, leader_epoch);
}

}  // namespace

Status visit_records(const BatchView& batch, DecompressionScratch& scratch,
                     const std::function<void(const RecordView&)>& visit) {
  std::vector<uint8_t> plain;
  const bool is_whole = quokka::visit_records(batch, {}, scratch, plain, [&](const auto& record) {
    if constexpr (std::is_same_v<decltype(record), const RecordView&>) visit(record);
    return true;
  });
  return is_whole ? Status() : damaged_batch(batch, "its records cannot be read");
}

Result<std::vector<uint8_t>> without_records_below(Bytes batches, Offset from) {
  std::vector<uint8_t> kept;
  for (BatchCursor cursor(batches); const std::optional<BatchView> batch = cursor.next();) {
    if (batch->base_offset() >= from)
      kept.insert(kept.end(), batch->bytes().begin(), batch->bytes().end());
    if (batch->base_offset() >= from || batch->next_offset() <= from) continue;
    BatchFields fields{from,
                       batch->leader_epoch(),
                       {batch->codec()},
                       batch->producer_id(),
                       batch->producer_epoch(),
                       kNoSequence,
                       batch->is_transactional()};
    if (batch->base_sequence() >= 0)
      fields.base_sequence = static_cast<int32_t>(
          (batch->base_sequence() + (from - batch->base_offset())) & INT32_MAX);
    if (batch->timestamp_type() == TimestampType::LOG_APPEND_TIME)
      fields.log_append_time_ms = batch->max_timestamp_ms();
    BatchBuilder builder(fields);
    builder.set_last_offset(batch->last_offset());
    DecompressionScratch scratch;
    Offset next = from;
    const Status status = visit_records(*batch, scratch, [&](const RecordView& record) {
      if (record.offset < next || record.offset > batch->last_offset()) return;
      builder.add_at(record.offset, record);
      next = record.offset.next();
    });
    if (!status) return status.error();
    const std::vector<uint8_t> rest = builder.build();
    kept.insert(kept.end(), rest.begin(), rest.end());
  }
  return kept;
}

Result<SourceBatches> prepare_batches(MutableBytes fetched, Offset from, LeaderEpoch leader_epoch) {
  SourceBatches prepared{.end = from};
  std::optional<DecompressionScratch> scratch;
  BatchCursor cursor(fetched);
  while (const std::optional<BatchView> batch = cursor.next()) {
    const bool changes_format = prepared.base && batch->is_v2() != prepared.converted.empty();
    if (changes_format || prepared.converted.size() > kConvertedBytesMax) return prepared;
    if (!batch->crc_is_valid()) return damaged_batch(*batch, "its CRC is wrong");
    if (batch->is_v2()) {
      prepared.in_place = fetched.first(cursor.position());
      adopt_batch(prepared.in_place.last(batch->size()), leader_epoch, prepared);
      continue;
    }
    if (!scratch) scratch.emplace();
    Result<std::vector<uint8_t>> converted = convert_legacy(*batch, *scratch);
    if (!converted) return converted.error();
    adopt_batch(*converted, leader_epoch, prepared);
    prepared.converted.insert(prepared.converted.end(), converted->begin(), converted->end());
  }
  if (cursor.stop() == BatchCursor::Stop::CORRUPT)
    return Error{ErrorCode::CORRUPT_MESSAGE,
                 fmt::format("The source's records after offset {} are damaged: {}.",
                             prepared.end.value, cursor.why())};
  return prepared;
}

}  // namespace quokka::links
