// The reads of one fetch that would block an event loop.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

#include "broker/fetch/record_source.h"
#include "broker/fetch/running_reads.h"

namespace quokka {

// Runs the cold reads of a fetch one after another, so that a fetch takes one place in the pool
// however many partitions it has. Each result is available as soon as it is read, so a fetch that
// times out still makes progress. The fetch and the pool's task share ownership. Only run() is
// called on the pool; the fetch's event loop calls everything else.
class ColdReadBatch {
 public:
  // Call it before run(), with ascending `index`, the position of the partition in the fetch.
  void add(size_t index, PartitionPtr partition, RecordSource& source, SourceRead read);
  // Stops early once it has read `bytes_max` or the batch is abandoned.
  void run(RunningReads& running, int64_t bytes_max, MonoTime deadline);
  // No further read begins.
  void abandon() { is_abandoned_ = true; }

  // Moves the result for a partition out, and lowers `end`, the current end of the readable
  // offsets, to the end that the read used. Returns nullopt if the read has not finished, or if a
  // change of the log has made its result obsolete.
  std::optional<Result<SourceRecords>> take(size_t index, Offset& end);

 private:
  struct Entry {
    size_t index;
    PartitionPtr partition;  // keeps `read.partition` alive
    RecordSource& source;
    SourceRead read;
    std::optional<Result<SourceRecords>> result;
  };

  std::vector<Entry> entries_;
  // The entries below this position belong to the event loop, and the others to the pool.
  std::atomic<size_t> finished_{0};
  std::atomic<bool> is_abandoned_{false};
};

}  // namespace quokka
