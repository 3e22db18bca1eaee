// Why records are still there or cannot be read yet: retention does not delete them, the log
// cleaner does not compact them, or a transaction is open. PURE.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "coord/causes/problem.h"

namespace quokka {

// What retention goes by: it deletes whole segments, from the oldest one on.
struct RetentionFacts {
  TopicPartition partition;
  bool deletes = true;           // cleanup.policy has delete
  int64_t retention_ms = -1;     // -1: unlimited
  int64_t retention_bytes = -1;  // the same
  Duration check_interval;       // log.retention.check.interval.ms
  int64_t log_bytes = 0;
  // Of the oldest segment:
  bool is_active = false;     // it is the only one, to which records are appended
  bool is_replicated = true;  // all of it is below the high watermark
  WallTime newest_record{};   // largest timestamp
};
// nullopt unless timestamps in the future keep records longer than wanted, or somebody asked.
std::optional<Problem> explain(const RetentionFacts& facts, WallTime now, bool is_asked);

struct CleaningFacts {
  TopicPartition partition;
  bool is_enabled = true;  // log.cleaner.enable
  std::optional<std::string> failure;
  std::optional<WallTime> failing_since;
  size_t closed_segments = 0;     // all but the active one
  size_t cleanable_segments = 0;  // of these: below the last stable offset
  double dirty_ratio = 0;
  double min_dirty_ratio = 0.5;  // min.cleanable.dirty.ratio
  bool is_due = false;
};
// nullopt unless the log cannot be cleaned, or somebody asked.
std::optional<Problem> explain(const CleaningFacts& facts, bool is_asked);

struct OpenTransaction {
  // What its coordinator knows.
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
  bool all_have_answered = true;  // every broker said whether it coordinates the transaction
};
Problem explain(const OpenTransaction& facts, WallTime now);

}  // namespace quokka
