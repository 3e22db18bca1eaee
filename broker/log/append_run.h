// A list of batches that a log writes with one call. The thread that appends owns the list. It
// holds the lock of the partition from the first batch until Log::write() has returned.
#pragma once

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <optional>
#include <span>

#include "broker/log/producer_batches.h"
#include "protocol/base/result.h"
#include "protocol/records/record_batch.h"

namespace quokka {

class AppendRun {
 public:
  struct Extent {
    int64_t bytes = 0;
    Offset last_offset;
    int64_t first_timestamp = -1;  // the largest timestamp of the first batch
    int64_t max_timestamp = -1;
    int batches = 0;
  };

  bool empty() const { return extent_.batches == 0; }
  const Extent& extent() const { return extent_; }
  // Returns the extent of the run with this batch added, whose last offset will be `last_offset`.
  Extent extent_with(const BatchView& batch, Offset last_offset) const {
    const int64_t timestamp = batch.max_timestamp_ms();
    return {extent_.bytes + static_cast<int64_t>(batch.size()), last_offset,
            empty() ? timestamp : extent_.first_timestamp,
            std::max(extent_.max_timestamp, timestamp), extent_.batches + 1};
  }

  // The bytes of the batch must stay in place until the run is written.
  void add(const BatchView& batch) {
    extent_ = extent_with(batch, batch.last_offset());
    const Bytes bytes = batch.bytes();
    if (!parts_.empty() && parts_.back().data() + parts_.back().size() == bytes.data())
      parts_.back() = Bytes(parts_.back().data(), parts_.back().size() + bytes.size());
    else
      parts_.push_back(bytes);
    if (const auto idempotent = idempotent_batch(batch)) last_of_producer_ = idempotent;
  }
  std::span<const Bytes> parts() const { return parts_; }

  // Returns true if the sequence of `batch` directly follows the last idempotent batch of this run.
  // The log need not check the sequence then.
  bool is_continued_by(const BatchView& batch) const {
    const auto next = idempotent_batch(batch);
    return next && last_of_producer_ && !next->transactional && !last_of_producer_->transactional &&
           next->producer_id == last_of_producer_->producer_id &&
           next->producer_epoch == last_of_producer_->producer_epoch &&
           next->base_sequence == int64_t{last_of_producer_->last_sequence} + 1;
  }

  // The log calls this after it has written the run, or has failed to. A failure is kept, so that
  // the appending thread can check for it at the end.
  void on_written(Status status) {
    parts_.clear();
    extent_ = {};
    last_of_producer_.reset();
    if (!status) failure_ = std::move(status);
  }
  const Status& failure() const { return failure_; }

 private:
  boost::container::small_vector<Bytes, 8> parts_;
  Extent extent_;
  std::optional<ProducerBatch> last_of_producer_;
  Status failure_;
};

}  // namespace quokka
