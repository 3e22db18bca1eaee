// The source of the records below the local log start offset.
#pragma once

#include <atomic>
#include <functional>

#include "broker/config/broker_config.h"
#include "broker/fetch/segment_source.h"
#include "broker/remote/byte_budget.h"
#include "broker/remote/remote_read.h"

namespace quokka {

// Returns nullptr for a replica that has only just appeared. Any thread may call it.
using TieredLookup = std::function<TieredPartitionPtr(const Partition&)>;

// Serves fetches from memory, while the reader threads download the chunks of all partitions in
// parallel. It never waits for the store, not even on the cold read pool. FetchReader owns it, and
// any thread may call it.
class RemoteSource final : public RecordSource {
 public:
  RemoteSource(TierContext& context, const BrokerConfig& config, Pool& pool, DiskCache& disk,
               TieredLookup tiered);

  Offset start_offset(const SourceRead& read) const override { return read.snapshot.log_start; }
  std::optional<Result<SourceRecords>> try_read(const SourceRead& read) override;
  Result<SourceRecords> read_blocking(const SourceRead& read, MonoTime deadline) override;

  void reconfigure(const BrokerConfig& config);
  void drop_idle();
  int64_t cached_bytes() const { return metadata_.bytes() + chunks_.bytes(); }

 private:
  // Returns nullopt if the next records are local.
  std::optional<Result<SourceRecords>> read_cached(const SourceRead& read);
  void count(const Result<SourceRecords>& records);

  const Loop& clock_;
  const TieredLookup tiered_;
  DownloadCache metadata_, chunks_;
  RemoteReadContext reads_;
  SegmentSource local_;
  std::atomic<int32_t> wait_ms_;

  Mutex mutex_;
  ByteBudget quota_ GUARDED_BY(mutex_);
};

}  // namespace quokka
