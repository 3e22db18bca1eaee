// Compares the records of two replicas' logs, batch by batch. PURE.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "coord/controller/record_mismatches.h"
#include "protocol/records/compression.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/unmatched_records.h"

namespace quokka {

// A query that needs proof compares all offsets up to the end of the latest common leader epoch,
// because no log shows which epochs were reused. Any other query stops at one common record of
// that epoch. RecordComparison owns the pairs.
class LogPair {
 public:
  using Batches = std::array<std::optional<BatchView>, 2>;

  LogPair(const RecordQuery& query, BrokerId a, BrokerId b);

  BrokerId broker(size_t side) const { return brokers_[side]; }
  Offset position() const { return position_; }
  bool is_done() const;
  // Beyond the common offsets, only the longer log is read, for the keys of unmatched records.
  bool reads(size_t side) const { return position_ < common_end_ || side == longer_; }
  // Takes the first batch that ends after position() from each log that it reads.
  void compare(const Batches& batches, DecompressionScratch& scratch);
  // One log has no records below `start`, and both read from the object store below `local_start`.
  void skip(Offset start, Offset local_start);
  void give_up() { has_given_up_ = true; }
  // Frees the unmatched keys, and goes back to where they can be collected again.
  void pause();
  // A pair that is not done counts as not compared.
  void report(RecordMismatches& mismatches) const;

 private:
  struct Record {
    Offset offset;
    size_t digest = 0;
    UnmatchedRecords::KeyHash key;
    bool is_tombstone = false;
  };

  bool is_matched() const { return unmatched_[0].empty() && unmatched_[1].empty(); }
  bool is_explained() const { return unmatched_[0].is_explained() && unmatched_[1].is_explained(); }
  bool needs_later_records() const {
    return unmatched_[0].needs_later_records() || unmatched_[1].needs_later_records();
  }
  void on_in_both(const BatchView& batch);
  std::vector<Record> decode(const Batches& batches, size_t side, Offset end,
                             DecompressionScratch& scratch);
  void compare_records(const Batches& batches, Offset end, DecompressionScratch& scratch);

  std::array<BrokerId, 2> brokers_;
  bool needs_proof_;
  size_t longer_ = 0;
  Offset epoch_start_, common_end_, longer_end_;
  Offset position_, matched_until_, differs_at_;
  bool is_at_last_record_ = false;
  bool has_equal_record_ = false;  // in the latest common epoch
  bool has_given_up_ = false;
  std::array<UnmatchedRecords, 2> unmatched_;
  // Both logs have records of these producers' open transactions, so both must have the marker.
  std::set<ProducerId> open_in_both_;
  // A log has no records in this range. The header of a legacy batch does not show that.
  std::array<std::pair<Offset, Offset>, 2> gaps_;
};

}  // namespace quokka
