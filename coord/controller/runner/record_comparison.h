// Compares the records of a partition's replicas, one read at a time. PURE.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "coord/controller/record_mismatches.h"
#include "coord/controller/runner/log_pair.h"

namespace quokka {

// All pairs of logs advance together, so that each log is read once. RecordComparer owns the
// comparisons.
class RecordComparison {
 public:
  // Asks for the batches from `offset` on.
  struct Read {
    BrokerId broker;
    Offset offset;
  };

  explicit RecordComparison(const RecordQuery& query);

  // Returns the read that one of the next three methods must follow, or nullopt at the end.
  std::optional<Read> advance(DecompressionScratch& scratch);
  // If `batches` is empty, the broker will never return these records.
  void on_batches(const Read& read, Bytes batches, Offset local_start);
  void on_log_start(const Read& read, Offset start) { sources_[read.broker].start = start; }
  void on_failure(const Read& read) { sources_[read.broker].has_failed = true; }
  // Frees the buffers and forgets the failures. advance() goes on with the unfinished pairs.
  void pause();

  uint64_t serial() const { return serial_; }
  size_t bytes_read() const { return bytes_read_; }
  RecordMismatches mismatches() const;
  bool is_complete() const;

 private:
  struct Source {
    Offset start, local_start;
    Offset unreadable_from{INT64_MAX};
    bool has_failed = false;
    Offset read_from;
    std::vector<uint8_t> bytes;
    std::vector<BatchView> batches;  // They point into `bytes`.
  };

  LogPair* next_pair();

  uint64_t serial_;
  std::vector<LogPair> pairs_;
  std::map<BrokerId, Source> sources_;
  size_t bytes_read_ = 0;
};

}  // namespace quokka
