#include "broker/queues/state/share_state_core.h"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>

#include "broker/queues/state/state_batches.h"
#include "protocol/base/guard.h"
#include "protocol/base/invariants.h"

namespace quokka {
namespace share_state_core {
namespace {

// Even a quiet partition gets new snapshots this often, in case its topic has a finite retention.
constexpr int64_t kSnapshotAgeMaxMs = int64_t{24} * 3600 * 1000;
constexpr size_t kEpochHistoryBytesMax = 4096;

int32_t next_epoch(int32_t epoch) { return epoch == INT32_MAX ? 0 : epoch + 1; }

Error fenced(ErrorCode code, const std::string& epoch, int32_t given, int32_t stored) {
  return {code, "The request has " + epoch + " " + std::to_string(given) +
                    ", but the share coordinator has " + std::to_string(stored) + "."};
}

Error too_many_batches(size_t limit) {
  return invalid_request("A share partition can have at most " + std::to_string(limit) +
                         " state batches.");
}

}  // namespace
}  // namespace share_state_core

Status validate(const std::vector<StateBatch>& batches) {
  if (batches.size() > kStateBatchesMax)
    return share_state_core::too_many_batches(kStateBatchesMax);
  for (const StateBatch& batch : batches) {
    const bool is_stored_state =
        batch.state == DeliveryState::available ||
        (batch.state >= DeliveryState::acknowledged && batch.state <= DeliveryState::archived);
    if (batch.first.value < 0 || batch.last < batch.first || batch.last.value == INT64_MAX ||
        batch.delivery_count < 0 || !is_stored_state)
      return invalid_request("The state batch from offset " + std::to_string(batch.first.value) +
                             " to " + std::to_string(batch.last.value) + " with state " +
                             std::to_string(static_cast<int>(batch.state)) +
                             " and delivery count " + std::to_string(batch.delivery_count) +
                             " is invalid.");
  }
  return {};
}

Status validate(const ShareStateOperation& operation) {
  using Kind = ShareStateOperation::Kind;
  const SharePartitionKey& key = operation.key;
  const ShareState& state = operation.state;
  if (key.group.empty() || key.group.size() > INT16_MAX)
    return invalid_request("The group id must have 1 to 32767 bytes.");
  if (key.topic_id.is_zero()) return invalid_request("The topic id must not be zero.");
  if (key.partition.value < 0) return invalid_request("The partition must not be negative.");
  if (state.state_epoch < 0) return invalid_request("The state epoch must not be negative.");
  if (state.start_offset.value < -1) return invalid_request("The start offset is below -1.");
  const bool needs_epoch = operation.kind == Kind::read || operation.kind == Kind::write;
  if (needs_epoch && state.leader_epoch.value < 0)
    return invalid_request("The leader epoch must not be negative.");
  if (state.epoch_history.size() > share_state_core::kEpochHistoryBytesMax)
    return invalid_request("The leader epoch history is longer than 4096 bytes.");
  return validate(state.batches);
}

ShareStateCore::Decision ShareStateCore::decide(const ShareStateOperation& operation,
                                                WallTime now) const {
  switch (operation.kind) {
    case ShareStateOperation::Kind::initialize:
      return initialize(operation, now);
    case ShareStateOperation::Kind::read:
    case ShareStateOperation::Kind::write:
      return update(operation);
    case ShareStateOperation::Kind::erase:
      // An unknown key also gets a tombstone, since a newer coordinator may know the key.
      return std::optional(ShareStateRecord{ShareStateRecord::Kind::tombstone, operation.key, {}});
    case ShareStateOperation::Kind::summarize:
      break;
  }
  return std::optional<ShareStateRecord>();
}

ShareStateCore::Decision ShareStateCore::initialize(const ShareStateOperation& operation,
                                                    WallTime now) const {
  const int32_t epoch = operation.state.state_epoch;
  const Offset start = operation.state.start_offset;
  ShareStateRecord record{ShareStateRecord::Kind::snapshot, operation.key, {}, 0, now, now};
  record.state = {epoch, LeaderEpoch(-1), start, start.value < 0 ? -1 : 0, {}};
  if (const auto found = keys_.find(operation.key); found != keys_.end()) {
    const ShareState& old = found->second.state;
    if (epoch < old.state_epoch && guard_on("Q1 a"))
      return share_state_core::fenced(ErrorCode::FENCED_STATE_EPOCH, "state epoch", epoch,
                                      old.state_epoch);
    if (epoch == old.state_epoch && guard_on("Q1 b")) return std::optional<ShareStateRecord>();
    record.snapshot_epoch = share_state_core::next_epoch(found->second.snapshot_epoch);
    // The next leader needs these to detect a truncation that preceded a reset such as
    // --to-current. Only a reset to a higher offset is meant to skip records.
    if (start.value > 0 && start <= old.start_offset) {
      record.state.epoch_history = old.epoch_history;
      record.state.leader_epoch = old.leader_epoch;
    }
  } else if (keys_.size() >= settings_.keys_max) {
    return Error{ErrorCode::POLICY_VIOLATION,
                 "A partition of __share_group_state holds at most " +
                     std::to_string(settings_.keys_max) +
                     " share partitions. Delete share groups that are no longer used."};
  }
  return std::optional(std::move(record));
}

// Every read writes an update too. That makes its fence durable, and a coordinator that has been
// replaced cannot commit the update, so it never returns outdated state.
ShareStateCore::Decision ShareStateCore::update(const ShareStateOperation& operation) const {
  const auto found = keys_.find(operation.key);
  if (found == keys_.end())
    return Error{ErrorCode::GROUP_ID_NOT_FOUND,
                 "The share partition was never initialized, or its state was deleted."};
  const ShareState& old = found->second.state;
  const ShareState& change = operation.state;
  if (change.leader_epoch < old.leader_epoch && guard_on("Q2 a"))
    return share_state_core::fenced(ErrorCode::FENCED_LEADER_EPOCH, "leader epoch",
                                    change.leader_epoch.value, old.leader_epoch.value);
  ShareStateRecord record{ShareStateRecord::Kind::update, operation.key, {}};
  record.snapshot_epoch = found->second.snapshot_epoch;
  record.state = {0, change.leader_epoch, old.start_offset, old.delivery_complete_count, {}};
  if (operation.kind == ShareStateOperation::Kind::read)
    return guard_on("Q2 b") ? std::optional(std::move(record)) : std::nullopt;

  if (change.state_epoch != old.state_epoch && guard_on("Q1 c"))
    return share_state_core::fenced(ErrorCode::FENCED_STATE_EPOCH, "state epoch",
                                    change.state_epoch, old.state_epoch);
  merge_change(record.state, change);
  // Each new batch adds at most two boundaries, so most writes need no exact count.
  const std::vector<StateBatch>& added = record.state.batches;
  if (old.batches.size() + 2 * added.size() > settings_.batches_max &&
      merge_batches(old.batches, added, record.state.start_offset).size() > settings_.batches_max)
    return share_state_core::too_many_batches(settings_.batches_max);
  return std::optional(std::move(record));
}

ShareState ShareStateCore::result_of(const ShareStateOperation& operation) const {
  const bool is_read = operation.kind == ShareStateOperation::Kind::read;
  if (!is_read && operation.kind != ShareStateOperation::Kind::summarize) return {};
  const auto found = keys_.find(operation.key);
  if (found == keys_.end()) return {};
  const ShareState& state = found->second.state;
  if (is_read) return state;
  return {
      state.state_epoch, state.leader_epoch, state.start_offset, state.delivery_complete_count, {}};
}

void ShareStateCore::apply(const ShareStateRecord& record, Offset offset) {
  const CheckedEvent event(*this);
  end_ = offset + 1;
  if (record.created == record.written) last_change_ = offset;
  if (record.kind == ShareStateRecord::Kind::tombstone) {
    keys_.erase(record.key);
  } else if (record.kind == ShareStateRecord::Kind::snapshot) {
    Stored& stored = keys_[record.key];
    stored = {record.state, record.snapshot_epoch, offset, record.created, record.written, 0};
    stored.state.batches = merge_batches({}, record.state.batches, record.state.start_offset);
  } else if (const auto found = keys_.find(record.key); found != keys_.end()) {
    // An update of an unknown key has lost its snapshot to pruning. A later record replaces it.
    merge_change(found->second.state, record.state);
    ++found->second.updates;
  }
}

void ShareStateCore::clear() {
  const CheckedEvent event(*this);
  keys_.clear();
  last_change_ = Offset();
  end_ = Offset(0);
}

std::optional<ShareStateRecord> ShareStateCore::due_snapshot(const SharePartitionKey& key,
                                                             WallTime now) const {
  const auto found = keys_.find(key);
  if (found == keys_.end()) return std::nullopt;
  const Stored& stored = found->second;
  // The remainder spaces out the attempts if the log rejects the snapshot.
  if (stored.updates == 0 || stored.updates % std::max(1, settings_.updates_per_snapshot) != 0)
    return std::nullopt;
  const int32_t epoch = share_state_core::next_epoch(stored.snapshot_epoch);
  return ShareStateRecord{ShareStateRecord::Kind::snapshot, key, stored.state, epoch, now, now};
}

std::vector<ShareStateRecord> ShareStateCore::idle_snapshots(
    const std::optional<SharePartitionKey>& after, size_t count_max, WallTime now) const {
  std::vector<ShareStateRecord> records;
  auto at = after ? keys_.upper_bound(*after) : keys_.begin();
  for (; at != keys_.end() && records.size() < count_max; ++at) {
    const Stored& stored = at->second;
    // The clock of an earlier coordinator may have been ahead.
    const int64_t age_ms = std::abs(now.ms - stored.written.ms);
    const bool blocks_pruning = stored.snapshot_offset < last_change_ &&
                                age_ms >= settings_.idle_snapshot_interval.to_millis();
    if (!blocks_pruning && age_ms < share_state_core::kSnapshotAgeMaxMs) continue;
    records.push_back({ShareStateRecord::Kind::snapshot, at->first, stored.state,
                       share_state_core::next_epoch(stored.snapshot_epoch), stored.created, now});
  }
  return records;
}

// A tombstone needs no protection, because a prefix that contains it also contains the records
// that it deletes.
Offset ShareStateCore::redundant_end() const {
  Offset end = end_;
  if (!guard_on("Q4 a")) return end;
  for (const auto& [key, stored] : keys_) end = std::min(end, stored.snapshot_offset);
  return end;
}

void ShareStateCore::check_invariants() const {
  QUOKKA_CHECK_LT(last_change_, end_);
  for (const auto& [key, stored] : keys_) {
    QUOKKA_CHECK_LT(stored.snapshot_offset, end_);
    const StateBatch* previous = nullptr;
    for (const StateBatch& batch : stored.state.batches) {
      QUOKKA_CHECK_GE(batch.first, previous ? previous->last.next() : stored.state.start_offset);
      QUOKKA_CHECK_LE(batch.first, batch.last);
      QUOKKA_CHECK(batch.state != DeliveryState::acquired, "a lock is stored");
      // The limit of batches counts on this.
      QUOKKA_CHECK(!previous || previous->last.next() < batch.first ||
                       previous->state != batch.state ||
                       previous->delivery_count != batch.delivery_count,
                   "two batches should be one");
      previous = &batch;
    }
  }
}

}  // namespace quokka
