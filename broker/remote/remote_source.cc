#include "broker/remote/remote_source.h"

#include <algorithm>

#include "broker/fetch/batch_boundaries.h"
#include "broker/fetch/record_runs.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

// A consumer that pauses for longer may have to wait for its chunks again.
constexpr Duration kChunkLease = Duration::seconds(5);
// It only has to last until the fetch that was woken has looked at the entry.
constexpr Duration kMetadataLease = Duration::millis(100);

DownloadCache::Limits cache_limits(const BrokerConfig& config, int eighths, Duration lease) {
  return {config.quokka_remote_cache_memory_bytes / 8 * eighths,
          static_cast<size_t>(config.remote_log_reader_max_pending_tasks), lease};
}

}  // namespace

RemoteSource::RemoteSource(TierContext& context, const BrokerConfig& config, Pool& pool,
                           DiskCache& disk, TieredLookup tiered)
    : clock_(context.loop),
      tiered_(std::move(tiered)),
      metadata_(cache_limits(config, 1, kMetadataLease), pool, clock_),
      chunks_(cache_limits(config, 7, kChunkLease), pool, clock_),
      reads_{context.store, disk, metadata_, chunks_, context.fetches},
      wait_ms_(config.remote_fetch_max_wait_ms),
      quota_(config.remote_log_manager_fetch_max_bytes_per_second,
             Duration::seconds(int64_t{config.remote_log_manager_fetch_quota_window_num} *
                               config.remote_log_manager_fetch_quota_window_size_seconds),
             clock_.now()) {}

void RemoteSource::reconfigure(const BrokerConfig& config) {
  wait_ms_ = config.remote_fetch_max_wait_ms;
  const MutexLock lock(mutex_);
  quota_.set_rate(config.remote_log_manager_fetch_max_bytes_per_second);
}

void RemoteSource::drop_idle() {
  metadata_.drop_idle();
  chunks_.drop_idle();
}

std::optional<Result<SourceRecords>> RemoteSource::read_cached(const SourceRead& read) {
  const TieredPartitionPtr partition = tiered_(read.partition);
  // An internal topic counts as tiered while its configs cannot be read, but uploads nothing.
  if (!partition && is_internal_topic(read.partition.name().topic)) return std::nullopt;
  const bool has_room = read.request.bytes_max > 0 || read.request.min_one_message;
  if (!partition || !has_room || read.request.offset >= read.snapshot.end) return SourceRecords();
  {
    const MutexLock lock(mutex_);
    if (quota_.is_exhausted(clock_.now())) return SourceRecords();
  }
  std::optional<Result<SourceRecords>> result = read_remote(reads_, partition, read);
  if (!result || !*result) return result;
  SourceRecords& records = **result;
  if (records.awaited) records.await_min = Duration::millis(wait_ms_);
  if (read.lists_batches && records.bytes() > 0) {
    Result<std::vector<BatchBoundary>> batches = find_batch_boundaries(records);
    if (!batches) return batches.error();
    records.batches = *std::move(batches);
  }
  return result;
}

void RemoteSource::count(const Result<SourceRecords>& records) {
  if (!records || records->bytes() < records->first_batch_bytes) return;
  reads_.meters.bytes.mark(static_cast<uint64_t>(records->bytes()));
  const MutexLock lock(mutex_);
  quota_.spend(records->bytes());
}

std::optional<Result<SourceRecords>> RemoteSource::try_read(const SourceRead& read) {
  std::optional<Result<SourceRecords>> records = read_cached(read);
  if (!records) return std::nullopt;
  if (*records && std::ranges::any_of((*records)->batches, &BatchBoundary::may_have_gaps))
    return std::nullopt;
  count(*records);
  return records;
}

Result<SourceRecords> RemoteSource::read_blocking(const SourceRead& read, MonoTime deadline) {
  std::optional<Result<SourceRecords>> records = read_cached(read);
  if (!records) return local_.read_blocking(read, deadline);
  if (*records) {
    if (const Status status = find_record_runs(**records); !status) return status.error();
  }
  count(*records);
  return *std::move(records);
}

}  // namespace quokka
