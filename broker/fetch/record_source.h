// The interface between fetches and the places where records are stored.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "broker/disk/file_slice.h"
#include "broker/replica/partition.h"
#include "protocol/records/aborted_transaction.h"

namespace quokka {

// Consecutive offsets that all have a record. `last` is inclusive.
struct RecordRun {
  Offset first, last;

  bool operator==(const RecordRun&) const = default;
};

// The offsets and the place of one whole batch within SourceRecords.
struct BatchBoundary {
  // For a compressed message set of magic 0 or 1, both are its last offset.
  Offset base_offset, last_offset;
  int64_t position = 0;  // from the start of the slice or buffer
  int64_t bytes = 0;
  ProducerId transaction{};  // the producer of a transactional batch or marker, else -1
  bool is_control = false;
  bool hides_base_offset = false;  // a compressed message set
  bool may_have_gaps = false;      // the header does not prove that every offset has a record
  // Set if the batch may have gaps, unless it is damaged (record_runs.h).
  std::optional<std::vector<RecordRun>> runs{};

  bool operator==(const BatchBoundary&) const = default;
};

// Records that a source is loading in the background. Any thread may call it.
class AwaitedRecords {
 public:
  virtual ~AwaitedRecords() = default;
  // Wakes `waiter` when the loading ends. Returns false if it has ended already.
  virtual bool park(const FetchWaiterPtr& waiter) = 0;
};

// Consecutive batches of one partition, either in a file or in memory. They begin at a batch
// boundary, possibly below the fetch offset. A byte limit may cut the last batch.
struct SourceRecords {
  FileSlice slice;                          // unused if there is a buffer
  std::shared_ptr<const uint8_t[]> buffer;  // A cache may share it.
  int64_t buffer_bytes = 0;

  Offset base_offset;             // of the first batch
  int64_t first_batch_bytes = 0;  // its full size, even if it is cut
  // Empty unless SourceRead::lists_batches is set. It may end before the bytes do, and it never
  // lists a batch that a limit has cut.
  std::vector<BatchBoundary> batches;
  // For read_committed. It may list more transactions than the batches contain.
  std::vector<AbortedTransaction> aborted;
  // More records follow in another file or object, so waiting for new ones would not add any here.
  bool has_more = false;
  // If it is set, there are no records yet. A fetch that has no others waits for them, until its
  // deadline or for `await_min`, whichever is longer.
  std::shared_ptr<AwaitedRecords> awaited;
  Duration await_min;

  int64_t bytes() const { return buffer ? buffer_bytes : slice.length; }
  void copy_from(Bytes content) {
    auto copy = std::make_unique_for_overwrite<uint8_t[]>(content.size());
    std::ranges::copy(content, copy.get());
    buffer = std::move(copy);
    buffer_bytes = std::ssize(content);
  }
  void truncate(int64_t bytes) {
    (buffer ? buffer_bytes : slice.length) = bytes;
    while (!batches.empty() && batches.back().position + batches.back().bytes > bytes)
      batches.pop_back();
  }
};

// One read of one partition that has passed the checks of leadership, epochs and offsets.
struct SourceRead {
  const Partition& partition;
  Partition::Read request;
  // The partition's offsets at one moment. No record at or above `snapshot.end` may be returned.
  Partition::ReadAnswer snapshot;
  bool into_memory = false;    // the caller needs a buffer, not a file slice
  bool lists_batches = false;  // the source must fill SourceRecords::batches (batch_boundaries.h)
};

// Stores a range of offsets of each partition. FetchReader owns its sources, and all event loops
// and cold read threads call them concurrently. A source does not wait for new records.
class RecordSource {
 public:
  virtual ~RecordSource() = default;

  // The first offset that this source has of the partition. It can be above the log start offset,
  // which is the first offset in any source. Must not block.
  virtual Offset start_offset(const SourceRead& read) const = 0;
  // Runs on an event loop. Returns nullopt if the read would block.
  virtual std::optional<Result<SourceRecords>> try_read(const SourceRead& read) = 0;
  // Runs on the cold read pool and may block. A result after `deadline` is discarded, so a source
  // that can interrupt its I/O should give up then.
  virtual Result<SourceRecords> read_blocking(const SourceRead& read, MonoTime deadline) = 0;
};

}  // namespace quokka
