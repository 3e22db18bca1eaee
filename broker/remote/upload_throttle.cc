#include "broker/remote/upload_throttle.h"

#include <utility>
#include <vector>

#include "protocol/base/log.h"

namespace quokka {
namespace {

// A muted connection also delays its other topics, and must not reach the client's request timeout.
constexpr QuotaAccount::Rules kUploadQuotaRules{.window = Duration::seconds(1),
                                                .throttle_max = Duration::seconds(5)};

struct DirectoryBacklog {
  int64_t bytes = 0;
  int64_t room_bytes = 0;
  std::vector<TopicPartition> partitions;
};

std::map<std::string, DirectoryBacklog> working_backlogs(
    std::span<const PartitionTiering> partitions) {
  std::map<std::string, DirectoryBacklog> backlogs;
  for (const PartitionTiering& each : partitions) {
    const bool is_blocked =
        each.is_paused || each.waits_for_transaction || each.error || each.conflict;
    if (each.lag_bytes == 0 || is_blocked || !each.room_bytes) continue;
    DirectoryBacklog& backlog = backlogs[each.log_directory];
    backlog.bytes += each.lag_bytes;
    backlog.room_bytes = *each.room_bytes;
    backlog.partitions.push_back(each.partition);
  }
  return backlogs;
}

}  // namespace

void UploadThrottle::update(std::span<const PartitionTiering> partitions) {
  std::map<std::string, Quota> by_directory;
  std::map<TopicPartition, Quota> by_partition;
  for (const auto& [path, backlog] : working_backlogs(partitions)) {
    if (backlog.bytes <= backlog.room_bytes) continue;
    Quota quota = by_directory_[path];
    if (!quota.account) quota.account = std::make_shared<QuotaAccount>(kUploadQuotaRules);
    quota.bytes_per_second = backlog.room_bytes / kHorizonSeconds;
    quota.account->set_limit(static_cast<double>(quota.bytes_per_second));
    for (const TopicPartition& partition : backlog.partitions) by_partition[partition] = quota;
    log_warn_every(Duration::seconds(60),
                   "Throttling the producers of {} tiered partitions to {} bytes per second: their "
                   "uploads are behind by {} bytes, and log directory {} has room for {}",
                   backlog.partitions.size(), quota.bytes_per_second, backlog.bytes, path,
                   backlog.room_bytes);
    by_directory[path] = std::move(quota);
  }
  by_directory_ = std::move(by_directory);
  const MutexLock lock(mutex_);
  by_partition_.swap(by_partition);
  is_active_ = !by_partition_.empty();
}

Duration UploadThrottle::charge(const TopicPartition& partition, int64_t bytes,
                                MonoTime now) const {
  if (!is_active_.load(std::memory_order_relaxed)) return {};
  const MutexLock lock(mutex_);
  const auto found = by_partition_.find(partition);
  return found == by_partition_.end() ? Duration() : found->second.account->charge(bytes, now);
}

std::optional<int64_t> UploadThrottle::quota_of(const TopicPartition& partition) const {
  const MutexLock lock(mutex_);
  const auto found = by_partition_.find(partition);
  if (found == by_partition_.end()) return std::nullopt;
  return found->second.bytes_per_second;
}

}  // namespace quokka
