#include "broker/fetch/cold_read_batch.h"

#include <algorithm>
#include <utility>

namespace quokka {

void ColdReadBatch::add(size_t index, PartitionPtr partition, RecordSource& source,
                        SourceRead read) {
  entries_.push_back({index, std::move(partition), source, std::move(read), std::nullopt});
}

void ColdReadBatch::run(RunningReads& running, int64_t bytes_max, MonoTime deadline) {
  int64_t bytes = 0;
  for (Entry& entry : entries_) {
    if (is_abandoned_ || bytes >= bytes_max) return;
    entry.result = running.run(&entry.source, *entry.partition, deadline,
                               [&] { return entry.source.read_blocking(entry.read, deadline); });
    if (entry.result->ok()) bytes += (*entry.result)->bytes();
    ++finished_;
  }
}

std::optional<Result<SourceRecords>> ColdReadBatch::take(size_t index, Offset& end) {
  const auto finished = entries_.begin() + static_cast<ptrdiff_t>(finished_.load());
  const auto entry = std::partition_point(
      entries_.begin(), finished, [index](const Entry& each) { return each.index < index; });
  if (entry == finished || entry->index != index || end < entry->read.snapshot.end)
    return std::nullopt;
  // These errors mean that the segment was replaced or truncated while the read was queued. The
  // caller has just checked offset and leadership again, and a false OFFSET_OUT_OF_RANGE would
  // make a consumer reset its position.
  const ErrorCode error = entry->result->code();
  if (error == ErrorCode::OFFSET_OUT_OF_RANGE || error == ErrorCode::NOT_LEADER_OR_FOLLOWER)
    return std::nullopt;
  end = entry->read.snapshot.end;
  return std::move(entry->result);
}

}  // namespace quokka
