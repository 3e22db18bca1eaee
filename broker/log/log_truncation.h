// Removes records from the end of a log.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "broker/log/local_log.h"
#include "broker/log/log_compaction.h"
#include "broker/log/log_epochs.h"
#include "broker/log/log_files.h"
#include "broker/log/log_offsets.h"
#include "broker/log/producer_recovery.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

// All that a replica must know about the records in [log_start, end) if it does not store them.
struct RemotePrefix {
  Offset log_start, end;
  LeaderEpochs epochs;
  std::vector<ProducerEntry> producers;
};

// Truncates the segments of a log together with its offsets, leader epochs and producer state. Log
// owns it. It runs on a pool thread and holds the partition lock during its I/O, which is
// acceptable because a replica serves no requests while it truncates. LogUpkeep::finish_truncation
// must make a truncation durable before the next append.
class LogTruncation {
 public:
  LogTruncation(LogFiles& files, LocalLog& local, LogOffsets& offsets, LogEpochs& epochs,
                ProducerRecovery& producers, LogCompaction& compaction)
      : files_(files),
        local_(local),
        offsets_(offsets),
        epochs_(epochs),
        producers_(producers),
        compaction_(compaction) {}

  // Removes all records at and above `offset`. The leader epochs are truncated even if the log
  // already ends there.
  Status truncate_to(Offset offset, WallTime now);
  // Removes all records. The empty log starts at `offset`. `write_state` runs while the log has no
  // segment on the disk, so a restart never finds the new segment without the files that it wrote.
  Status truncate_fully_and_start_at(Offset offset, WallTime now,
                                     const std::function<Status()>& write_state = nullptr);
  // Removes all local records. The log then continues after `prefix`. No flush may be in progress,
  // since it writes the same files.
  Status restart_after(const RemotePrefix& prefix, WallTime now);
  // Returns the lowest offset that the log was truncated to since the last call: -1 after a full
  // truncation, nullopt if there was none. A copy of the log (LogCopy) follows it.
  std::optional<Offset> take_truncation() { return std::exchange(truncated_to_, std::nullopt); }

  // While LogUpkeep::finish_truncation has failed and not succeeded since, appends are rejected,
  // because a power failure could bring truncated records back under new ones. An attempt reads
  // failed_syncs() when it begins, and passes that number to on_synced().
  bool awaits_sync() const { return failed_syncs_ > repeated_syncs_; }
  uint64_t failed_syncs() const { return failed_syncs_; }
  void on_sync_failed() { ++failed_syncs_; }
  void on_synced(uint64_t failed_before) {
    repeated_syncs_ = std::max(repeated_syncs_, failed_before);
  }

 private:
  // Opens the files that a truncation to `offset` needs, and checks that one more descriptor is
  // available, so that the truncation does not run out of descriptors halfway.
  Status open_segment_of(Offset offset) const;
  // Truncates the last segment and makes it the active one.
  Status truncate_last_segment(Offset offset);
  void note_truncation(Offset end);

  LogFiles& files_;
  LocalLog& local_;
  LogOffsets& offsets_;
  LogEpochs& epochs_;
  ProducerRecovery& producers_;
  LogCompaction& compaction_;
  std::optional<Offset> truncated_to_;
  uint64_t failed_syncs_ = 0;
  uint64_t repeated_syncs_ = 0;
};

}  // namespace quokka
