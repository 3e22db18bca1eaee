// Explains why records are still present or not yet readable: retention does not delete them, the
// log cleaner does not compact them, or a transaction is open. PURE.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "coord/causes/problem.h"

namespace quokka {

// The inputs of retention, which deletes whole segments, oldest first.
struct RetentionFacts {
  TopicPartition partition;
  bool deletes = true;           // cleanup.policy contains delete
  int64_t retention_ms = -1;     // -1: unlimited
  int64_t retention_bytes = -1;  // -1: unlimited
  Duration check_interval;       // log.retention.check.interval.ms
  int64_t log_bytes = 0;
  // These fields describe the oldest segment.
  bool is_active = false;     // it is the active segment, and so the only one
  bool is_replicated = true;  // all of it is below the high watermark
  WallTime newest_record{};   // largest timestamp

  bool has_empty_policy = false;  // The log is not compacted either.
};
// Returns nullopt unless future timestamps delay the deletion of records, or `is_asked` is set.
std::optional<Problem> explain(const RetentionFacts& facts, WallTime now, bool is_asked);

struct CleaningFacts {
  TopicPartition partition;
  bool is_enabled = true;  // log.cleaner.enable
  std::optional<std::string> failure;
  std::optional<WallTime> failing_since;
  size_t closed_segments = 0;     // all but the active one
  size_t cleanable_segments = 0;  // closed segments below the last stable offset
  double dirty_ratio = 0;
  double min_dirty_ratio = 0.5;  // min.cleanable.dirty.ratio
  bool is_due = false;
};
// Returns nullopt unless the log cannot be compacted, or `is_asked` is set.
std::optional<Problem> explain(const CleaningFacts& facts, bool is_asked);

struct OpenTransaction {
  // The state of the transaction at its coordinator.
  struct Coordinated {
    std::string transactional_id;
    std::string state;  // Kafka's name: "Ongoing"
    std::optional<WallTime> began;
    Duration timeout;
  };
  TopicPartition partition;
  ProducerId producer;
  Offset first_offset;    // the last stable offset stays here
  WallTime last_written;  // of the producer's last batch in this partition
  std::optional<Coordinated> coordinated{};
  bool all_have_answered = true;  // every broker reported whether it is the coordinator
};
Problem explain(const OpenTransaction& facts, WallTime now);

}  // namespace quokka
