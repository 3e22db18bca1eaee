// What a partition leader reports about its share partitions, for metrics and diagnosis. PURE.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/queues/state/share_state.h"
#include "protocol/base/function.h"
#include "protocol/base/time.h"

namespace quokka {

// Counts of records since the share partition was loaded, or since the broker started.
struct DeliveryCounts {
  int64_t delivered = 0;    // includes redeliveries
  int64_t redelivered = 0;  // deliveries other than the first
  int64_t accepted = 0;
  int64_t released = 0;
  int64_t rejected = 0;
  int64_t renewed = 0;
  int64_t lock_timeouts = 0;
  int64_t abandoned = 0;     // still locked when their session ended
  int64_t exhausted = 0;     // given up at the limit of deliveries
  int64_t dead_letters = 0;  // written to the dead-letter topic
};

inline DeliveryCounts& operator+=(DeliveryCounts& sum, const DeliveryCounts& more) {
  sum.delivered += more.delivered;
  sum.redelivered += more.redelivered;
  sum.accepted += more.accepted;
  sum.released += more.released;
  sum.rejected += more.rejected;
  sum.renewed += more.renewed;
  sum.lock_timeouts += more.lock_timeouts;
  sum.abandoned += more.abandoned;
  sum.exhausted += more.exhausted;
  sum.dead_letters += more.dead_letters;
  return sum;
}

struct SharePartitionStatus {
  SharePartitionKey key;
  std::string topic;
  bool is_loaded = false;
  Offset start_offset;
  Offset high_watermark;
  Offset last_stable_offset;
  bool reads_committed = false;
  bool keeps_dead_letters = false;
  int64_t skipped_at_start = 0;  // as in LoadedShareState

  int64_t backlog = 0;    // offsets below the high watermark that are not finished
  int64_t in_flight = 0;  // locked for a member
  int64_t waiting = 0;    // released or expired, and not yet delivered again
  int64_t archiving = 0;  // waiting for the dead-letter topic
  // No new record is delivered, because share.partition.max.record.locks is reached.
  bool is_at_lock_limit = false;
  int32_t lock_limit = 0;
  int32_t sessions = 0;  // share sessions that fetch it

  struct Lock {
    Offset offset;
    std::string member_id;
    Duration held_for;
    int16_t delivery_count = 0;
  };
  std::optional<Lock> oldest_lock;
  // The messages of the latest failures. Each is empty again after the next success.
  std::string state_error;
  std::string dead_letter_error;
  DeliveryCounts counts;
};

struct ShareStatus {
  std::vector<SharePartitionStatus> partitions;  // only those that members fetch or have fetched
  int64_t sessions = 0;
  int64_t sessions_max = 0;
  DeliveryCounts counts;  // of all share partitions, also those that were unloaded
};

}  // namespace quokka
