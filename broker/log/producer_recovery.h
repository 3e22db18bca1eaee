// Restores the producer state of a log from snapshots and record batches.
#pragma once

#include "broker/log/local_log.h"
#include "broker/log/log_files.h"
#include "broker/log/log_offsets.h"
#include "broker/producer/producer_states.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

// Brings the producer state in line with the batches when a log is loaded or truncated. Log owns
// it. It reads files, so it runs on a pool thread, with the partition lock.
class ProducerRecovery {
 public:
  ProducerRecovery(LogFiles& files, LocalLog& local, const LogOffsets& offsets,
                   ProducerStates& producers)
      : files_(files), local_(local), offsets_(offsets), producers_(producers) {}

  // The state for the records below this offset came from a snapshot.
  Offset loaded_at() const { return loaded_at_; }
  void set_loaded_at(Offset offset) { loaded_at_ = offset; }

  // Applies the batches in [from, to). A damaged batch ends the replay of its segment without an
  // error; the read that hits the batch reports it.
  Status replay(Offset from, Offset to);
  // Deletes the snapshots above the new log end offset, and rebuilds the state if it depends on
  // truncated batches.
  Status on_truncated(Offset end, WallTime now);
  // Forgets all producers, because the log was emptied and now starts at `offset`.
  void on_restarted_at(Offset offset);
  // Takes the state of producers whose batches are only in remote storage.
  void load(const std::vector<ProducerEntry>& entries, WallTime now) {
    producers_.load(entries, now);
  }

 private:
  // Loads the newest valid snapshot at or below the log end offset and replays the batches after
  // it.
  Status rebuild(WallTime now);

  LogFiles& files_;
  LocalLog& local_;
  const LogOffsets& offsets_;
  ProducerStates& producers_;
  Offset loaded_at_{0};
};

}  // namespace quokka
