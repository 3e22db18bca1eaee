#include "broker/log/producer_recovery.h"

#include "broker/log/log_names.h"
#include "broker/log/log_scan.h"
#include "broker/log/producer_batches.h"
#include "broker/producer/producer_snapshot.h"

namespace quokka {

Status ProducerRecovery::on_truncated(Offset end, WallTime now) {
  if (producers_.touches(end) || end < loaded_at_) return rebuild(now);
  return local_.remove_snapshots_above(end);
}

void ProducerRecovery::on_restarted_at(Offset offset) {
  producers_.clear();
  loaded_at_ = offset;
}

Status ProducerRecovery::rebuild(WallTime now) {
  if (auto status = local_.remove_snapshots_above(local_.end_offset()); !status) return status;
  auto entries = files_.disk().list(files_.directory());
  if (!entries) return files_.fail(entries.error());
  // Replay may start below the log start offset, because producer state outlives the retention of
  // its batches.
  Offset from = local_.start_offset();
  producers_.clear();
  // Only a flush may write a pending snapshot, because recovery takes the file as proof that the
  // segment before it was synced.
  Offset pending_offset(-1);
  if (!local_.changes().snapshots().empty()) {
    const PendingFile& pending = local_.changes().snapshots().back();
    producers_.load(decode_producer_snapshot(bytes_of(pending.content)).value(), now);
    from = pending_offset = snapshot_offset(pending);
  }
  for (auto entry = entries->rbegin(); entry != entries->rend(); ++entry) {
    const auto offset = parse_segment_file_name(entry->name, ".snapshot");
    if (!offset || *offset > local_.end_offset()) continue;  // the flush in progress is writing it
    if (*offset <= pending_offset) break;
    auto content = files_.disk().read_file(files_.path_of(entry->name));
    if (!content) return files_.fail(content.error());
    auto decoded = decode_producer_snapshot(bytes_of(**content));
    if (!decoded) {
      if (auto status = files_.disk().remove(files_.path_of(entry->name)); !status)
        return files_.fail(status.error());
      continue;
    }
    producers_.clear();
    producers_.load(*decoded, now);
    from = *offset;
    break;
  }
  loaded_at_ = from;
  const Status replayed = replay(from, local_.end_offset());
  return replayed ? replayed : files_.fail(replayed.error());
}

Status ProducerRecovery::replay(Offset from, Offset to) {
  const auto apply = [this](const BatchView& batch) {
    (void)apply_to_producers(batch, producers_);
  };
  if (Status status = scan_batches(local_, from, to, apply); !status) return status;
  // Transactions that ended below the high watermark are final.
  producers_.on_high_watermark(offsets_.high_watermark());
  return {};
}

}  // namespace quokka
