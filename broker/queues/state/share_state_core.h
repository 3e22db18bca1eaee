// The rules of the share coordinator. PURE.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "broker/queues/state/share_state.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

// One call of ShareStateStore, which describes each kind.
struct ShareStateOperation {
  enum class Kind { initialize, read, write, erase, summarize };
  Kind kind = Kind::summarize;
  SharePartitionKey key;
  ShareState state;  // the arguments that the kind takes
};

// A record of __share_group_state.
struct ShareStateRecord {
  enum class Kind { snapshot, update, tombstone };
  Kind kind = Kind::snapshot;
  SharePartitionKey key;
  ShareState state;  // an update has no state epoch
  int32_t snapshot_epoch = 0;
  // Only a snapshot has these. They differ if it only repeats the state of an idle key.
  WallTime created{}, written{};
};

// A snapshot with this many batches fits the default of max.message.bytes.
inline constexpr size_t kStateBatchesMax = 32'768;

// Checks everything that does not depend on the stored state. Fails with INVALID_REQUEST.
Status validate(const ShareStateOperation& operation);
Status validate(const std::vector<StateBatch>& batches);

// Holds the share partitions of one partition of __share_group_state, and decides which records to
// write. Its state changes only in apply(). ShareStateShard owns it and calls it on its loop.
class ShareStateCore {
 public:
  struct Settings {
    int32_t updates_per_snapshot = 500;
    Duration idle_snapshot_interval = Duration::seconds(300);
    size_t keys_max = 100'000;
    size_t batches_max = kStateBatchesMax;  // of one key
  };
  explicit ShareStateCore(Settings settings) : settings_(settings) {}

  // Returns the record that performs a valid operation, or nullopt if it needs none.
  Result<std::optional<ShareStateRecord>> decide(const ShareStateOperation& operation,
                                                 WallTime now) const;
  // Returns the result of a successful operation. Its record must have been applied.
  ShareState result_of(const ShareStateOperation& operation) const;

  // Records must come in the order of the log, which may begin at any redundant_end().
  void apply(const ShareStateRecord& record, Offset offset);
  void clear();

  // Returns a snapshot if the key's last update has completed a series of updates_per_snapshot.
  std::optional<ShareStateRecord> due_snapshot(const SharePartitionKey& key, WallTime now) const;
  // Returns new snapshots for the keys above `after` whose old ones prevent pruning.
  std::vector<ShareStateRecord> idle_snapshots(const std::optional<SharePartitionKey>& after,
                                               size_t count_max, WallTime now) const;
  // The records from this offset on give the same state as all records.
  Offset redundant_end() const;

  // See protocol/base/invariants.h.
  void check_invariants() const;

 private:
  struct Stored {
    ShareState state;
    int32_t snapshot_epoch = 0;
    Offset snapshot_offset;
    WallTime created, written;
    int64_t updates = 0;  // since the snapshot
  };
  using Decision = Result<std::optional<ShareStateRecord>>;

  Decision initialize(const ShareStateOperation& operation, WallTime now) const;
  Decision update(const ShareStateOperation& operation) const;

  const Settings settings_;
  std::map<SharePartitionKey, Stored> keys_;
  Offset last_change_;  // the last record that is not the snapshot of an idle key
  Offset end_{0};       // behind the last record
};

}  // namespace quokka
