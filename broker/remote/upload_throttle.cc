#include "broker/remote/upload_throttle.h"

#include <utility>
#include <vector>

#include "broker/quota/quota_account.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

// A muted connection also delays its other topics, so each throttle time is kept short.
constexpr int64_t kThrottleSecondsMax = 5;
constexpr Duration kEnforcementReportedFor = Duration::seconds(30);

struct DirectoryBacklog {
  int64_t bytes = 0;
  int64_t room_bytes = 0;
  std::vector<TopicPartition> partitions;
};

bool are_uploads_blocked(const PartitionTiering& partition) {
  return partition.is_paused || partition.waits_for_transaction || partition.error ||
         partition.conflict;
}

}  // namespace

struct UploadThrottle::Quota {
  bool is_enforced(MonoTime now) const { return now.us < reported_until_us; }

  QuotaAccount account{
      {.window = Duration::seconds(1), .throttle_max = Duration::seconds(kThrottleSecondsMax)}};
  std::atomic<int64_t> bytes_per_second{0};
  std::atomic<int64_t> reported_until_us{INT64_MIN};
};

void UploadThrottle::update(std::span<const PartitionTiering> partitions, bool has_store,
                            MonoTime now) {
  std::map<std::string, DirectoryBacklog> backlogs;
  for (const PartitionTiering& each : partitions) {
    if (each.overdue_bytes == 0 || !each.room_bytes) continue;
    if ((!has_store || are_uploads_blocked(each)) && !has_quota(each.partition)) continue;
    DirectoryBacklog& backlog = backlogs[each.log_directory];
    backlog.bytes += each.overdue_bytes;
    backlog.room_bytes = *each.room_bytes;
    backlog.partitions.push_back(each.partition);
  }

  std::map<std::string, QuotaPtr> by_directory;
  std::map<TopicPartition, QuotaPtr> by_partition;
  for (const auto& [path, backlog] : backlogs) {
    if (backlog.bytes <= backlog.room_bytes) continue;
    QuotaPtr quota = by_directory_[path];
    if (!quota) quota = std::make_shared<Quota>();
    const int64_t limit = backlog.room_bytes / kHorizonSeconds;
    quota->bytes_per_second = limit;
    quota->account.set_limit(static_cast<double>(limit));
    for (const TopicPartition& partition : backlog.partitions) by_partition[partition] = quota;
    if (quota->is_enforced(now)) {
      log_warn_every(
          Duration::seconds(60),
          "Throttling the producers of {} tiered partitions, such as {}, to {} bytes per second, "
          "and rejecting their records if that is not enough: {} bytes past their local retention "
          "are not uploaded, and log directory {} has room for {}. Run `quokka explain`",
          backlog.partitions.size(), backlog.partitions.front(), limit, backlog.bytes, path,
          backlog.room_bytes);
    }
    by_directory[path] = std::move(quota);
  }
  by_directory_ = std::move(by_directory);
  const MutexLock lock(mutex_);
  by_partition_.swap(by_partition);
  is_active_ = !by_partition_.empty();
}

UploadThrottle::QuotaPtr UploadThrottle::find(const TopicPartition& partition) const {
  if (!is_active_.load(std::memory_order_relaxed)) return nullptr;
  const MutexLock lock(mutex_);
  const auto found = by_partition_.find(partition);
  return found == by_partition_.end() ? nullptr : found->second;
}

bool UploadThrottle::rejects(const TopicPartition& partition, MonoTime now) const {
  const QuotaPtr quota = find(partition);
  return quota && -quota->account.left(now) > quota->bytes_per_second * kThrottleSecondsMax;
}

Duration UploadThrottle::charge(const TopicPartition& partition, int64_t bytes,
                                MonoTime now) const {
  const QuotaPtr quota = find(partition);
  const Duration time = quota ? quota->account.charge(bytes, now) : Duration();
  if (time > Duration()) quota->reported_until_us = (now + kEnforcementReportedFor).us;
  return time;
}

bool UploadThrottle::has_quota(const TopicPartition& partition) const {
  return find(partition) != nullptr;
}

std::optional<int64_t> UploadThrottle::enforced_quota(const TopicPartition& partition,
                                                      MonoTime now) const {
  const QuotaPtr quota = find(partition);
  if (!quota || !quota->is_enforced(now)) return std::nullopt;
  return quota->bytes_per_second;
}

}  // namespace quokka
