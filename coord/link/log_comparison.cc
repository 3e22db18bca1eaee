#include "coord/link/log_comparison.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>
#include "coord/link/source_batches.h"
#include "protocol/base/crc32c.h"

namespace quokka::links {
namespace {

constexpr size_t kPrintsMax = 200'000;

struct RecordPrint {
  Offset offset;
  LeaderEpoch epoch;
  std::array<int64_t, 5> content;
};

int64_t print_of_field(std::optional<Bytes> field) {
  return field ? std::ssize(*field) << 32 | crc32c(*field) : -1;
}

RecordPrint print_of(const BatchView& batch, const RecordView& record, LeaderEpoch epoch) {
  return {record.offset,
          epoch,
          {record.timestamp_ms, batch.producer_id().value, print_of_field(record.key),
           print_of_field(record.value), print_of_field(record.headers_bytes)}};
}

// Passes each record from `from` to `end` to `visit`, with its batch and that batch's leader epoch.
// Lowers `end` to the offset up to which it has done so.
template <class Visit>
Status visit_range(Bytes batches, Offset from, Offset& end, const Visit& visit) {
  DecompressionScratch scratch;
  Offset read_end;
  size_t count = 0;
  for (BatchCursor cursor(batches); const std::optional<BatchView> stored = cursor.next();) {
    std::vector<uint8_t> copy(stored->bytes().begin(), stored->bytes().end());
    const Result<SourceBatches> prepared = prepare_batches(copy, from, LeaderEpoch());
    if (!prepared) return prepared.error();
    const BatchView batch(prepared->bytes());
    const Status status = visit_records(batch, scratch, [&](const RecordView& record) {
      if (record.offset < from || record.offset >= end) return;
      ++count;
      visit(batch, record, prepared->source_epoch);
    });
    if (!status) return status.error();
    read_end = prepared->end;
    if (read_end >= end || count >= kPrintsMax) break;
  }
  if (read_end > from) end = std::min(end, read_end);
  return {};
}

using Prints = std::vector<RecordPrint>;

Result<Prints> prints_of(Bytes batches, Offset from, Offset& end) {
  Prints prints;
  const auto add = [&](const BatchView& batch, const RecordView& record, LeaderEpoch epoch) {
    prints.push_back(print_of(batch, record, epoch));
  };
  if (const Status status = visit_range(batches, from, end, add); !status) return status.error();
  return prints;
}

Result<Prints> local_prints_of(Bytes batches, Offset from, Offset& end) {
  Result<Prints> prints = prints_of(batches, from, end);
  if (prints) return prints;
  return Error{prints.code(), "A batch of this cluster's log is damaged at or after offset " +
                                  std::to_string(from.value) + "."};
}

UnmatchedRecords::KeyHash key_of(const RecordView& record) {
  if (!record.key) return std::nullopt;
  return std::hash<std::string_view>()(text_of(*record.key));
}

// Adds the records of one log, of which those that are not in `other` need a successor. So does a
// tombstone from `shared_end` on, because the other log may have kept an earlier value. Returns
// false if `other` lacks a control record from there on.
Result<bool> add_unmatched(Bytes batches, Offset from, Offset end, const Prints& other,
                           Offset shared_end, UnmatchedRecords& unmatched) {
  bool has_same_markers = true;
  const auto add = [&](const BatchView& batch, const RecordView& record, LeaderEpoch epoch) {
    const auto found = std::ranges::lower_bound(other, record.offset, {}, &RecordPrint::offset);
    const bool is_in_both = found != other.end() && found->offset == record.offset &&
                            found->content == print_of(batch, record, epoch).content;
    const bool may_be_purged = record.offset < shared_end && (batch.is_control() || !record.value);
    const bool is_unmatched = !is_in_both && !may_be_purged;
    if (batch.is_control() && is_unmatched) has_same_markers = false;
    unmatched.on_record(batch, key_of(record), /*is_tombstone=*/false, is_unmatched);
  };
  if (const Status status = visit_range(batches, from, end, add); !status) return status.error();
  return has_same_markers;
}

}  // namespace

Result<Comparison> compare_records(Bytes local, Bytes source, const ComparedRange& range) {
  Offset end = range.limit;
  const Result<Prints> theirs = prints_of(source, range.from, end);
  if (!theirs) return theirs.error();
  const Result<Prints> ours = local_prints_of(local, range.from, end);
  if (!ours) return ours.error();
  Comparison result;
  auto our = ours->begin(), their = theirs->begin();
  while (!result.is_different) {
    const Offset here = our == ours->end() ? end : our->offset;
    const Offset there = their == theirs->end() ? end : their->offset;
    result.next = std::min({here, there, end});
    if (result.next == end) break;
    if (here != there) {
      result.is_different = result.next >= (here < there ? range.strict_from : range.compacted_end);
    } else if (our->content != their->content) {
      result.is_different = true;
    } else {
      result.common_end = here.next();
      result.source_epoch = their->epoch;
    }
    if (here <= there) ++our;
    if (there <= here) ++their;
  }
  return result;
}

Result<Comparison> SuccessorSearch::read(Bytes local, Bytes source, Offset from,
                                         Offset source_end) {
  source_end_ = source_end;
  Offset end = from < local_end_ ? local_end_ : source_end;
  if (from < local_end_) {
    const Result<Prints> theirs = prints_of(source, from, end);
    if (!theirs) return theirs.error();
    const Result<Prints> ours = local_prints_of(local, from, end);
    if (!ours) return ours.error();
    for (const Result<bool>& has_same_markers :
         {add_unmatched(local, from, end, *theirs, shared_end_, only_local_),
          add_unmatched(source, from, end, *ours, shared_end_, only_source_)}) {
      if (!has_same_markers) return has_same_markers.error();
      if (!*has_same_markers) return Comparison{end, true};
    }
  } else {
    const auto add = [this](const BatchView& batch, const RecordView& record, LeaderEpoch) {
      for (UnmatchedRecords* unmatched : {&only_local_, &only_source_})
        if (!unmatched->empty()) unmatched->on_record(batch, key_of(record), false, false);
    };
    if (const Status status = visit_range(source, from, end, add); !status) return status.error();
  }
  has_found_all_ = end >= local_end_ && only_local_.empty() && only_source_.empty();
  const auto has_failed = [&](const UnmatchedRecords& unmatched) {
    return !unmatched.empty() && (end >= source_end || !unmatched.needs_later_records());
  };
  return Comparison{end, has_failed(only_local_) || has_failed(only_source_)};
}

}  // namespace quokka::links
