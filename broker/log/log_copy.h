// Copies the batches of a partition's log into its future log, piece by piece, while the log is
// written. It follows what the original truncates, so that the copy never has a batch that the
// original does not have. LogMoves owns it.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "broker/log/future_log.h"
#include "broker/log/partition_log.h"

namespace quokka {

// Pool; the caller works on the future log (FutureLog::begin_work).
class LogCopy {
 public:
  enum class Outcome {
    going_on,
    truncated,  // the copy is shorter now. That has to be durable before the next step
    caught_up,  // the copy had all that the original had when the step began
  };

  LogCopy(PartitionLogPtr original, FutureLogPtr future)
      : original_(std::move(original)), future_(std::move(future)) {}

  // Copies up to 1 MiB, or one batch if it is larger. Errors: KAFKA_STORAGE_ERROR, and
  // CORRUPT_MESSAGE if a batch of the original is damaged.
  Result<Outcome> step(WallTime now);
  // Bytes copied since the last call.
  int64_t take_copied_bytes() { return std::exchange(copied_bytes_, 0); }
  // What was copied so far is on the device.
  Status flush();
  bool wants_flush() const { return unflushed_bytes_ >= kFlushedBytes; }
  // The caller holds the lock of the partition. Copies what the last steps have left, if it is
  // little: it was just written and lies in the page cache. True if the copy is complete now, and
  // has on the device what the original has there.
  Result<bool> finish(Log& original, WallTime now);

 private:
  static constexpr int64_t kStepBytes = 1 << 20;
  static constexpr int64_t kRestBytes = 256 << 10;
  static constexpr int64_t kFlushedBytes = 64 << 20;
  // The original as it was when a read of it was planned.
  struct Original {
    LogConfigPtr config;
    Offset log_start, log_end, high_watermark;
    std::optional<Offset> first_dirty;
  };

  static Original look_at(const Log& original);
  void follow_truncation(Log& original);
  Status truncate(const Original& original, WallTime now);
  Status append(const ReadPlan& plan, const Original& original, WallTime now);

  const PartitionLogPtr original_;
  const FutureLogPtr future_;
  bool is_compared_ = false;   // with the original: the copy may be from before a restart
  std::optional<Offset> cut_;  // the copy has to be truncated to it before anything else
  int64_t copied_bytes_ = 0;
  int64_t unflushed_bytes_ = 0;
};

}  // namespace quokka
