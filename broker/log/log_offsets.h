// The offsets that bound what clients may read from one log.
#pragma once

#include "broker/log/local_log.h"
#include "broker/log/log_epochs.h"
#include "broker/log/log_files.h"
#include "broker/producer/producer_states.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

// Holds the log start offset and the high watermark, and updates the leader epochs and the producer
// state when they move. Log owns it. All calls need the partition lock.
class LogOffsets {
 public:
  LogOffsets(const LogFiles& files, const LocalLog& local, LogEpochs& epochs,
             ProducerStates& producers)
      : files_(files), local_(local), epochs_(epochs), producers_(producers) {}

  Offset log_start() const { return log_start_; }
  Offset high_watermark() const { return high_watermark_; }
  Offset last_stable_offset() const;

  // Clamps the value to [log start offset, log end offset].
  void set_high_watermark(Offset high_watermark);
  // Fails with OFFSET_OUT_OF_RANGE above the high watermark. Never lowers the offset.
  Status raise_log_start(Offset offset);
  // Sets the offset without any check, while the log is loaded.
  void load_log_start(Offset offset) { log_start_ = offset; }

  // Retention has deleted all records below `first_kept`.
  void on_deleted_below(Offset first_kept);
  // A truncation has lowered the log end offset to `end`.
  void on_truncated(Offset end);
  // The log was emptied and now starts at `offset`.
  void on_restarted_at(Offset offset);
  // Copies the offsets of the log that this one replaces.
  void take_over(const LogOffsets& original);

 private:
  void store_high_watermark(Offset offset);

  const LogFiles& files_;
  const LocalLog& local_;
  LogEpochs& epochs_;
  ProducerStates& producers_;
  Offset log_start_{0};
  Offset high_watermark_{0};
};

}  // namespace quokka
