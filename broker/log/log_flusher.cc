#include "broker/log/log_flusher.h"

#include <algorithm>
#include <utility>

#include "broker/log/log_names.h"
#include "broker/producer/producer_snapshot.h"
#include "protocol/base/guard.h"

namespace quokka {

std::optional<Flush> LogFlusher::begin_flush() {
  if (local_.changes().flushing() || files_.fenced() || fully_flushed()) return std::nullopt;
  Flush flush(files_.disk(), files_.directory());
  flush.end_ = local_.end_offset();
  flush.active_ = local_.active().segment();
  flush.epochs_ = epochs_.take_checkpoint();
  if (local_.changes().topic_changed())
    flush.topic_ = encode_partition_metadata(*topic_.metadata());
  if (local_.changes().tier_mark_changed()) flush.tier_mark_ = tier_mark_.encode();
  flush.is_elsewhere_ = files_.is_elsewhere();
  flush.runs_alone_ = local_.has_unsynced_batches();
  local_.changes().begin_flush(flush);
  return flush;
}

void LogFlusher::end_flush(Flush flush, const Status& status) {
  const std::optional<Offset> cut = local_.changes().end_flush();
  lacks_space_ = status.code() == kOutOfSpace;
  // If the log was truncated meanwhile, the flush may have written snapshots of batches that are
  // gone.
  for (const PendingFile& snapshot : flush.snapshots_) {
    if (!guard_on("H8 c") || !cut || snapshot_offset(snapshot) <= *cut) continue;
    if (const Status removed = files_.disk().remove(files_.path_of(snapshot.name)); !removed)
      return static_cast<void>(files_.fail(removed.error()));
  }
  if (!guard_on("H66 a") || status.ok()) {
    if (!cut)
      local_.changes().set_recovery_point(std::max(local_.changes().recovery_point(), flush.end_));
    return;
  }
  if (!files_.health()->note_shortage(status.error())) {
    (void)files_.fail(status.error());
    return;
  }
  // No fsync has failed, so the next flush may try again.
  if (flush.epochs_) epochs_.restore_checkpoint();
  local_.changes().restore(std::move(flush), /*with_snapshots=*/!cut);
}

Status LogFlusher::close() {
  if (auto status = files_.refuse_if_fenced(); !status) return status;
  // First flush the rolled segments and the batches of the active one.
  if (auto flush = begin_flush()) {
    const Status status = flush->run();
    end_flush(*std::move(flush), status);
    if (!status) return Error{ErrorCode::KAFKA_STORAGE_ERROR, status.error().message};
  }
  auto last = begin_close();
  if (!last) return last.error();
  return *last ? end_close((*last)->run()) : Status();
}

Result<std::optional<Flush>> LogFlusher::begin_close() {
  if (auto status = files_.refuse_if_fenced(); !status) return status.error();
  if (local_.changes().closed()) return std::optional<Flush>();
  local_.active().finish_time_index();
  if (auto status = local_.active().release_reserved(); !status) return files_.fail(status.error());
  Flush last(files_.disk(), files_.directory());
  auto sealed = local_.active().segment()->with_same_file();
  sealed->set_sealed(local_.active().seal(local_.end_offset(), {}),
                     std::make_shared<const SegmentIndexes>(local_.active().indexes()));
  last.sealed_.push_back(std::move(sealed));
  if (local_.end_offset() > Offset(0))
    last.snapshots_.push_back({segment_file_name(local_.end_offset(), ".snapshot"),
                               encode_producer_snapshot(producers_.entries())});
  last.sync_directory_ = true;
  last.is_elsewhere_ = files_.is_elsewhere();
  last.runs_alone_ = local_.changes().recovery_point() < local_.end_offset();
  return std::optional(std::move(last));
}

Status LogFlusher::end_close(const Status& written) {
  if (!written) return files_.refuse(written.error());
  local_.changes().on_closed();
  return {};
}

}  // namespace quokka
