// Converts the records of a fetch for a client that cannot read magic 2 (Fetch v0-3).
#pragma once

#include <cstdint>
#include <vector>

#include "broker/fetch/fetch_query.h"
#include "broker/request/scratch_pool.h"

namespace quokka {

// Truncates records in memory before a batch that old clients cannot read, or returns the error if
// it is the first. It drops all records if a conversion would leave none, as with markers alone. It
// decompresses nothing, so the event loop may call it.
ErrorCode keep_convertible_batches(SourceRecords& records, Offset fetch_offset);

// Holds the result of one fetch while its records are converted. Recompressing a megabyte can take
// a large part of a second, so run() belongs on a pool. The request handler owns it, and one thread
// at a time may use it.
class DownConversion {
 public:
  // It moves the records out of `result`. `bytes_max` limits the whole response.
  DownConversion(const FetchResult& result, int8_t magic, int64_t bytes_max);

  int64_t stored_bytes() const;
  // Drops the records of all partitions but the first that has any, as a smaller limit would.
  void keep_first_records();
  // Returns the number of converted records. A partition that cannot be converted gets an error.
  uint64_t run(ScratchPool& scratches);
  FetchResult result() { return {0, wishes_, partitions_}; }

 private:
  std::vector<FetchWish> wishes_;
  std::vector<FetchedPartition> partitions_;
  const int8_t magic_;
  const int64_t bytes_max_;
};

}  // namespace quokka
