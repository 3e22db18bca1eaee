#include "broker/queues/state/share_state_shard.h"

#include <utility>

#include "broker/queues/state/share_state_records.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace share_state_shard {
namespace {

// The next snapshots of idle keys wait until this many are committed.
constexpr size_t kIdleSnapshotsInFlightMax = 64;

ErrorCode coordinator_error(ErrorCode error) {
  switch (error) {
    case ErrorCode::NOT_COORDINATOR:
    case ErrorCode::NOT_LEADER_OR_FOLLOWER:
    case ErrorCode::KAFKA_STORAGE_ERROR:
    case ErrorCode::FENCED_LEADER_EPOCH:  // This is the log's epoch, not the caller's.
      return ErrorCode::NOT_COORDINATOR;
    case ErrorCode::MESSAGE_TOO_LARGE:
    case ErrorCode::RECORD_LIST_TOO_LARGE:
      return ErrorCode::UNKNOWN_SERVER_ERROR;
    default:
      return ErrorCode::COORDINATOR_NOT_AVAILABLE;
  }
}

}  // namespace
}  // namespace share_state_shard

void ShareStateShard::run(const ShareStateOperation& operation, Done done) {
  const WallTime now = loop_.wall_now();
  const Result<std::optional<ShareStateRecord>> record = core_.decide(operation, now);
  const auto result = std::make_shared<Result<ShareState>>(ShareState());
  Journal::Done committed = [this, result, done = std::move(done)](ErrorCode error) mutable {
    if (error == ErrorCode::NONE) return done(std::move(*result));
    done(Error{share_state_shard::coordinator_error(error),
               fmt::format("The share coordinator could not commit to {}: {}.", partition_.str(),
                           name(error))});
  };
  if (record && *record) {
    journal_.append({encode_share_state_record(**record)}, {}, std::move(committed));
    *result = core_.result_of(operation);
    // The snapshot has its own batch, so the operation succeeds even if the log rejects it.
    if (const auto snapshot = core_.due_snapshot(operation.key, now)) write_snapshot(*snapshot);
    return;
  }
  // Rejections and results without a record also depend on records that may yet be lost.
  *result = record ? Result<ShareState>(core_.result_of(operation)) : record.error();
  if (!guard_on("Q3")) return committed(ErrorCode::NONE);
  journal_.when_committed(std::move(committed));
}

void ShareStateShard::write_snapshot(const ShareStateRecord& snapshot) {
  journal_.append({encode_share_state_record(snapshot)}, {}, [this](ErrorCode error) {
    if (error == ErrorCode::MESSAGE_TOO_LARGE || error == ErrorCode::RECORD_LIST_TOO_LARGE)
      log_warn_every(Duration::seconds(60),
                     "A snapshot is too large for {}, so that log cannot be pruned. Raise "
                     "max.message.bytes and segment.bytes of the topic to at least 1 MiB",
                     partition_);
  });
}

void ShareStateShard::snapshot_idle_keys_after(const std::optional<SharePartitionKey>& after) {
  if (readiness() != ErrorCode::NONE) return;
  const std::vector<ShareStateRecord> snapshots =
      core_.idle_snapshots(after, share_state_shard::kIdleSnapshotsInFlightMax, loop_.wall_now());
  if (snapshots.empty()) return;
  for (const ShareStateRecord& snapshot : snapshots) write_snapshot(snapshot);
  journal_.when_committed([this, last = snapshots.back().key](ErrorCode error) {
    if (error == ErrorCode::NONE) loop_.post([this, last] { snapshot_idle_keys_after(last); });
  });
}

void ShareStateShard::prune() {
  if (readiness() != ErrorCode::NONE) return;
  if (const Status pruned = journal_.delete_before(prunable_end_); !pruned)
    log_warn_every(Duration::seconds(60), "Could not prune {}: {}", partition_,
                   pruned.error().message);
  // An unload fails this wait, so the offset never outlives the records that justify it.
  Journal::Done committed = [this, end = core_.redundant_end()](ErrorCode error) {
    if (error == ErrorCode::NONE) prunable_end_ = end;
  };
  if (!guard_on("Q4 b")) return committed(ErrorCode::NONE);
  journal_.when_committed(std::move(committed));
}

void ShareStateShard::apply(const JournalRecord& record) {
  const Result<ShareStateRecord> decoded = decode_share_state_record(record.key, record.value);
  if (decoded) return core_.apply(*decoded, record.batch_offset);
  log_error_every(Duration::seconds(10), "Ignoring the record of {} at offset {}: {}", partition_,
                  record.batch_offset, decoded.error().message);
}

void ShareStateShard::on_unloaded() {
  core_.clear();
  prunable_end_ = Offset(0);
}

}  // namespace quokka
