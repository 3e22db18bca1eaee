// When a replica flushes its log. Leaders and followers share these conditions.
#pragma once

#include "broker/log/partition_log.h"

namespace quokka {

// True if the topic has flush.messages=1 and the end of the log is not on the disk yet.
inline bool is_unsynced(const Log& log) {
  return log.config()->durable() && log.local().recovery_point() < log.log_end();
}

// True if a flush is due: the caller must call flush_soon after unlocking. A log has one flush at a
// time. It covers the records that are appended until it begins, and the next one covers the rest.
[[nodiscard]] inline bool claim_flush(PartitionLog& held) REQUIRES(*held.mutex) {
  const Log& log = *held.log;
  if (held.flush_wanted || held.log->flusher().flushing() || log.files().fenced() ||
      held.log->flusher().lacks_space() ||
      log.local().unflushed_messages() < log.config()->flush_messages)
    return false;
  held.flush_wanted = true;
  return true;
}

}  // namespace quokka
