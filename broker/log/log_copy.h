// Copies the batches of a partition's log into its future log in steps, while appends continue. It
// repeats every truncation of the original, so that the copy never keeps a batch that the original
// does not have. LogMoves owns it.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "broker/log/future_log.h"
#include "broker/log/log_tiering.h"
#include "broker/log/partition_log.h"

namespace quokka {

// It runs on the pool. The caller must have exclusive access to the future log
// (FutureLog::begin_work).
class LogCopy {
 public:
  enum class Outcome {
    going_on,
    truncated,  // the copy was truncated, which must be made durable before the next step
    caught_up,  // the copy has everything that the original had when the step began
  };

  LogCopy(PartitionLogPtr original, FutureLogPtr future)
      : original_(std::move(original)), future_(std::move(future)) {}

  // Copies up to 1 MiB, or one batch if it is larger. Errors: KAFKA_STORAGE_ERROR, and
  // CORRUPT_MESSAGE if a batch of the original is damaged.
  Result<Outcome> step(WallTime now);
  // Returns the number of bytes copied since the last call.
  int64_t take_copied_bytes() { return std::exchange(copied_bytes_, 0); }
  // Fsyncs everything that has been copied so far.
  Status flush();
  bool wants_flush() const { return unflushed_bytes_ >= kFlushedBytes; }
  // Copies the remainder if it is small; it was just written, so it is in the page cache. The
  // caller must hold the partition lock. Returns true if the copy is now complete and is fsynced at
  // least as far as the original.
  Result<bool> finish(Log& original, WallTime now);

 private:
  static constexpr int64_t kStepBytes = 1 << 20;
  static constexpr int64_t kRestBytes = 256 << 10;
  static constexpr int64_t kFlushedBytes = 64 << 20;
  // A snapshot of the original log, taken when a read was planned.
  struct Original {
    LogConfigPtr config;
    Offset log_start, log_end, high_watermark;
    std::optional<Offset> first_dirty;
    std::optional<RemotePrefix> remote{};  // set for a truncation, if records are only remote
  };

  static Original look_at(const Log& original);
  void follow_truncation(Log& original);
  Status truncate(const Original& original, WallTime now);
  Status append(const ReadPlan& plan, const Original& original, WallTime now);

  const PartitionLogPtr original_;
  const FutureLogPtr future_;
  // Whether the copy has been compared with the original. It may date from before a restart.
  bool is_compared_ = false;
  Offset original_start_{INT64_MAX};  // its local log start offset at the last step
  std::optional<Offset> cut_;         // a pending truncation of the copy, which is applied first
  int64_t copied_bytes_ = 0;
  int64_t unflushed_bytes_ = 0;
};

}  // namespace quokka
