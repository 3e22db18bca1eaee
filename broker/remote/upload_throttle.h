// Throttles the producers of tiered partitions before their upload backlog fills a disk.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "coord/remote/tiering_status.h"

namespace quokka {

// While the overdue bytes of a log directory exceed its free space above the reserve, the
// partitions that have them share a produce quota. The quota falls with the free space, so it
// settles at the rate of the uploads without measuring it. Uploads that fail, are paused or wait
// for a transaction start no throttle, because no rate lets them catch up. They do not end one
// either, because a single failed upload would otherwise let the producers fill the disk.
//
// TierScheduler owns it, and calls update() on the coordination loop. Any thread may call the rest,
// which take no lock unless a partition has a quota.
class UploadThrottle {
 public:
  // At the quota, the free space would last this long. Uploaded segments leave the disk only after
  // the next task and file.delete.delay.ms, which is 90 seconds by default.
  static constexpr int64_t kHorizonSeconds = 120;

  // A partition that is not in `partitions` loses its quota.
  void update(std::span<const PartitionTiering> partitions, bool has_store, MonoTime now)
      EXCLUDES(mutex_);
  // Each connection may send a request after the longest throttle time, so many connections
  // together would exceed any quota. Their appends are rejected while this returns true.
  bool rejects(const TopicPartition& partition, MonoTime now) const EXCLUDES(mutex_);
  // Returns the throttle time.
  Duration charge(const TopicPartition& partition, int64_t bytes, MonoTime now) const
      EXCLUDES(mutex_);
  bool has_quota(const TopicPartition& partition) const EXCLUDES(mutex_);
  // Returns the partition's shared quota in bytes per second, if it has lately delayed a producer.
  std::optional<int64_t> enforced_quota(const TopicPartition& partition, MonoTime now) const
      EXCLUDES(mutex_);

 private:
  struct Quota;
  using QuotaPtr = std::shared_ptr<Quota>;

  QuotaPtr find(const TopicPartition& partition) const EXCLUDES(mutex_);

  std::map<std::string, QuotaPtr> by_directory_;  // Only update() uses it.
  std::atomic<bool> is_active_{false};
  mutable Mutex mutex_;  // No other lock is taken under it.
  std::map<TopicPartition, QuotaPtr> by_partition_ GUARDED_BY(mutex_);
};

}  // namespace quokka
