#include "broker/queues/state/share_state_records.h"

#include <algorithm>

#include "broker/queues/state/wire_state.h"
#include "protocol/records/stored/share_group_state.h"
#include "protocol/records/stored/versioned.h"

namespace quokka {

// The keys of both types have the same fields.
JournalEntry encode_share_state_record(const ShareStateRecord& record) {
  const SharePartitionKey& key = record.key;
  JournalEntry entry;
  entry.key = versioned(ShareSnapshotKey{key.group, key.topic_id, key.partition}, 0);
  if (record.kind == ShareStateRecord::Kind::update) {
    store_be<int16_t>(entry.key.data(), ShareUpdateKey::kType);
    ShareUpdateValue value;
    const auto batches = state_to_wire(record.state, value);
    value.snapshot_epoch = record.snapshot_epoch;
    entry.value = versioned(value, 0);
  } else if (record.kind == ShareStateRecord::Kind::snapshot) {
    ShareSnapshotValue value;
    const auto batches = state_to_wire(record.state, value);
    value.snapshot_epoch = record.snapshot_epoch;
    value.create_timestamp = record.created.ms;
    value.write_timestamp = record.written.ms;
    entry.value = versioned(value, 0);
  }
  return entry;
}

Result<ShareStateRecord> decode_share_state_record(Bytes key, std::optional<Bytes> value) {
  const int type = key.size() < 2 ? -1 : load_be<int16_t>(key.data());
  if (type != ShareSnapshotKey::kType && type != ShareUpdateKey::kType)
    return Error{ErrorCode::INVALID_RECORD, "its key has the unknown type " + std::to_string(type)};
  Arena arena = Arena::for_frame(key.size() + (value ? value->size() : 0));
  const Result<ShareSnapshotKey> name = decode<ShareSnapshotKey>(key.subspan(2), 0, arena);
  if (!name) return name.error();
  ShareStateRecord record;
  record.key = {std::string(name->group_id), name->topic_id, name->partition};
  if (type == ShareUpdateKey::kType) {
    const auto update = read_versioned<ShareUpdateValue>(value.value_or(Bytes()), arena);
    if (!update) return update.error();
    record.kind = ShareStateRecord::Kind::update;
    record.state = state_from_wire(*update);
    record.snapshot_epoch = update->snapshot_epoch;
  } else if (value) {
    const auto snapshot = read_versioned<ShareSnapshotValue>(*value, arena);
    if (!snapshot) return snapshot.error();
    record.state = state_from_wire(*snapshot);
    record.snapshot_epoch = snapshot->snapshot_epoch;
    record.created = WallTime{std::max<int64_t>(0, snapshot->create_timestamp)};
    record.written = WallTime{std::max<int64_t>(0, snapshot->write_timestamp)};
  } else {
    record.kind = ShareStateRecord::Kind::tombstone;
  }
  if (const Status valid = validate(record.state.batches); !valid) return valid.error();
  return record;
}

}  // namespace quokka
