#include "coord/link/source_batches.h"

#include <fmt/core.h>

#include "protocol/records/batch_builder.h"
#include "protocol/records/compression.h"
#include "protocol/records/legacy.h"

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
  const BatchPrint print = print_of(batch);
  if (!into.first) into.first = print;
  into.has_gaps = into.has_gaps || print.base > into.end || print.is_rewritten;
  into.end = print.next;
  into.source_epoch = print.leader_epoch;
  patch_leader_epoch(batch, leader_epoch);
}

}  // namespace

BatchPrint print_of(Bytes header) {
  const BatchView batch(header);
  const bool is_rewritten =
      batch.records_count() <= batch.last_offset_delta() || batch.delete_horizon_ms().has_value();
  const int64_t bytes = int64_t{load_be<int32_t>(header.data() + 8)} + int64_t{kLogOverheadBytes};
  return {batch.base_offset(),         batch.next_offset(),   batch.crc(),
          batch.producer_id(),         batch.base_sequence(), is_rewritten,
          static_cast<int32_t>(bytes), batch.leader_epoch()};
}

BatchMatch match(const BatchPrint& local, const BatchPrint& source) {
  if (local.next <= source.base || source.next <= local.base) return BatchMatch::unknown;
  if (local.base != source.base || local.next != source.next ||
      local.producer_id != source.producer_id || local.base_sequence != source.base_sequence)
    return BatchMatch::different;
  if (local.crc == source.crc) return BatchMatch::same;
  if (!local.is_rewritten && !source.is_rewritten) return BatchMatch::different;
  return local.base_sequence == kNoSequence ? BatchMatch::unknown : BatchMatch::same;
}

Result<SourceBatches> prepare_batches(MutableBytes fetched, Offset from, LeaderEpoch leader_epoch) {
  SourceBatches prepared{.end = from};
  std::optional<DecompressionScratch> scratch;
  BatchCursor cursor(fetched);
  while (const std::optional<BatchView> batch = cursor.next()) {
    const bool changes_format = prepared.first && batch->is_v2() != prepared.converted.empty();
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
