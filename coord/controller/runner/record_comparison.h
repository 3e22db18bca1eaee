// Compares samples of the records of a partition's replicas, one read at a time. PURE.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "coord/controller/record_mismatches.h"

namespace quokka {

// Logs that have diverged differ in their last common offset, unless one has since copied the
// other's later records. They then still differ where the reused leader epoch begins. Compaction
// rewrites batches, so single records are compared. RecordComparer owns the comparisons.
class RecordComparison {
 public:
  // Asks for the batch at `offset`, or else for the first record at or after `timestamp_ms`.
  struct Read {
    BrokerId broker;
    Offset offset{};
    int64_t timestamp_ms = -1;
    auto operator<=>(const Read&) const = default;
  };
  struct Record {
    int64_t timestamp_ms = -1;
    uint32_t digest = 0;  // A search by timestamp does not return it.
    bool operator==(const Record&) const = default;
  };
  struct Sample {
    std::map<Offset, Record> records{};  // all records from the requested offset up to `end`
    Offset end{};                        // -1 if the read has failed
    LeaderEpoch epoch{};
  };

  explicit RecordComparison(RecordQuery query);

  // Returns the read that on_sample() must follow, or nullopt if the result is complete.
  std::optional<Read> advance();
  void on_sample(const Read& read, Sample sample) { samples_[read] = std::move(sample); }

  const RecordQuery& query() const { return query_; }
  const RecordMismatches& mismatches() const { return mismatches_; }
  // True if another attempt may find fewer mismatches.
  bool may_improve() const;

 private:
  using Pair = std::pair<BrokerId, BrokerId>;
  struct Finding {
    bool is_equal = false;
    Offset differs_at{};
  };

  // These methods set `missing_` if they lack a sample. Their result is then meaningless.
  Finding compare_logs(Pair pair);
  Finding compare_first_common(Pair pair, Offset first, Offset end);
  bool has_equal_timestamp(Pair pair, Offset first, Offset end);
  const Sample* sample(const Read& read);

  RecordQuery query_;
  std::vector<Pair> pairs_;  // the ones that remain
  std::map<Read, Sample> samples_;
  std::optional<Read> missing_;
  RecordMismatches mismatches_;
};

}  // namespace quokka
