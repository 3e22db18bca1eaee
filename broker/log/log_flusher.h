// Prepares and completes the flushes of one log, including the last one at shutdown.
#pragma once

#include <optional>

#include "broker/log/flush.h"
#include "broker/log/local_log.h"
#include "broker/log/log_epochs.h"
#include "broker/log/log_files.h"
#include "broker/log/log_topic.h"
#include "broker/log/tier_mark.h"
#include "broker/producer/producer_states.h"
#include "protocol/base/result.h"

namespace quokka {

// Collects the unsynced changes of a log into a Flush, which the caller runs without the partition
// lock, and then raises the recovery point. Only one flush is in progress at a time. Log owns this
// class, and all calls need the partition lock. LogUpkeep decides when to flush.
class LogFlusher {
 public:
  LogFlusher(LogFiles& files, LocalLog& local, LogEpochs& epochs, const ProducerStates& producers,
             const LogTopic& topic, const TierMark& tier_mark)
      : files_(files),
        local_(local),
        epochs_(epochs),
        producers_(producers),
        topic_(topic),
        tier_mark_(tier_mark) {}

  bool flushing() const { return local_.changes().flushing(); }
  // True if no flush is in progress or due. Every change is then durable, including a truncation.
  bool fully_flushed() const {
    return local_.changes().none(local_.end_offset()) && !epochs_.changed();
  }

  // True if more than batches is due: a roll, leader epochs or another small file.
  bool has_changed_files() const { return local_.changes().has_files() || epochs_.changed(); }

  // True if the last flush found the disk full. Only the periodic flushes should try again.
  bool lacks_space() const { return lacks_space_; }

  // Returns nullopt if nothing has changed, a flush is in progress or the log is fenced.
  std::optional<Flush> begin_flush();
  // Takes the result of Flush::run. Raises the recovery point, or fences the log if an fsync has
  // failed. If the flush ran out of space or file descriptors, the next one tries again.
  void end_flush(Flush flush, const Status& status);

  // Pool. Writes and fsyncs everything, including the indexes and a producer snapshot, so that
  // Kafka can open the directory. The log must not be used afterwards.
  Status close();
  // The last step of close() in two halves, for closing many logs together. begin_close() returns a
  // Flush if files remain to be written. The caller runs it after all other flushes of the log and
  // passes the result to end_close().
  Result<std::optional<Flush>> begin_close();
  Status end_close(const Status& written);

 private:
  LogFiles& files_;
  LocalLog& local_;
  LogEpochs& epochs_;
  const ProducerStates& producers_;
  const LogTopic& topic_;
  const TierMark& tier_mark_;
  bool lacks_space_ = false;
};

}  // namespace quokka
