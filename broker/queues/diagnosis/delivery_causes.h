// Explains why a partition leader delivers no records to a share group, or the same ones again.
// PURE.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "coord/causes/problem.h"

namespace quokka {

// A shorter failure or lock is part of normal operation, such as a leader change. It is reported
// only if the question names the group or the topic.
inline constexpr Duration kDeliveryBlockedLong = Duration::seconds(10);

// One share partition, as its leader sees it.
struct DeliveryFacts {
  struct Failure {
    std::string message;
    WallTime since;
  };
  struct Lock {
    Offset offset;
    std::string member;
    Duration held_for;
  };
  // Counts of records in the last one to two minutes. The end of a session counts as a release.
  struct Recent {
    int64_t accepted = 0, released = 0, lock_timeouts = 0, exhausted = 0;
  };

  std::string group;
  TopicPartition partition;
  std::optional<Failure> state_failure, dead_letter_failure;
  int64_t archiving = 0;  // records that wait for the dead-letter topic
  bool keeps_dead_letters = false;
  bool is_at_lock_limit = false;
  int32_t lock_limit = 0;
  std::optional<Lock> oldest_lock;
  // The last stable offset, if the group reads committed records and has finished all below it.
  std::optional<Offset> waits_at_transaction;
  Recent recent;
};
// `is_asked` is true if the question names the group or the topic.
Problems explain_delivery(const DeliveryFacts& facts, WallTime now, bool is_asked);

// nullopt if the broker accepts more share sessions.
std::optional<Problem> explain_session_limit(BrokerId broker, int64_t sessions,
                                             int64_t sessions_max);

}  // namespace quokka
