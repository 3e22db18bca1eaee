// Plans reads and offset lookups in one log.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/log/local_log.h"
#include "broker/log/log_epochs.h"
#include "broker/log/log_files.h"
#include "broker/log/log_offsets.h"
#include "broker/log/log_read.h"
#include "protocol/base/result.h"

namespace quokka {

// Takes a snapshot of the segments and bounds that a read needs. It looks only at memory and
// changes nothing; the caller runs the plan without the lock (log_read.h). Log owns it. Any thread
// may call it with the partition lock.
class LogReader {
 public:
  LogReader(const LogFiles& files, const LocalLog& local, const LogOffsets& offsets,
            const LogEpochs& epochs)
      : files_(files), local_(local), offsets_(offsets), epochs_(epochs) {}

  // Fails with OFFSET_OUT_OF_RANGE outside [log start offset, log end offset].
  Result<ReadPlan> plan_read(const ReadRequest& request) const;
  // Plans ListOffsets by timestamp. nullopt searches for the record with the largest timestamp.
  TimestampPlan plan_timestamp_search(std::optional<int64_t> timestamp) const;
  // The log start offset with its leader epoch. The timestamp is -1.
  TimestampedOffset earliest() const;
  // The result of OffsetForLeaderEpoch.
  EpochEnd end_of_epoch(LeaderEpoch asked) const {
    return epochs_.all().end_of(asked, local_.end_offset());
  }
  // See LogEpochs::stored_epoch.
  LeaderEpoch stored_epoch() const { return epochs_.stored_epoch(); }

 private:
  const LogFiles& files_;
  const LocalLog& local_;
  const LogOffsets& offsets_;
  const LogEpochs& epochs_;
};

}  // namespace quokka
