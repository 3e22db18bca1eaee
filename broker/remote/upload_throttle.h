// Throttles the producers of tiered partitions before their upload backlog fills a disk.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "broker/quota/quota_account.h"
#include "coord/remote/tiering_status.h"

namespace quokka {

// While the backlog of a log directory exceeds its free space above the reserve, the partitions
// with that backlog share a produce quota. The quota falls with the free space, so it settles at
// the rate of the uploads without measuring it. Uploads that fail, are paused or wait for a
// transaction do not count, because slower producers would not help them.
//
// TierScheduler owns it, and calls update() on the coordination loop. Any thread may call the rest.
class UploadThrottle {
 public:
  // At the quota, the free space would last this long. Uploaded segments leave the disk only after
  // the next task and file.delete.delay.ms, which is 90 seconds by default.
  static constexpr int64_t kHorizonSeconds = 120;

  void update(std::span<const PartitionTiering> partitions) EXCLUDES(mutex_);
  // Returns the throttle time. It takes no lock unless a partition is throttled.
  Duration charge(const TopicPartition& partition, int64_t bytes, MonoTime now) const
      EXCLUDES(mutex_);
  // Returns the bytes per second that the partition shares, or nullopt if it is not throttled.
  std::optional<int64_t> quota_of(const TopicPartition& partition) const EXCLUDES(mutex_);

 private:
  struct Quota {
    std::shared_ptr<QuotaAccount> account;
    int64_t bytes_per_second = 0;
  };

  std::map<std::string, Quota> by_directory_;  // Only update() uses it.
  std::atomic<bool> is_active_{false};
  mutable Mutex mutex_;  // Only the lock of an account is taken under it.
  std::map<TopicPartition, Quota> by_partition_ GUARDED_BY(mutex_);
};

}  // namespace quokka
