#include "broker/log/directory_space.h"

#include <algorithm>

#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr int64_t kReserveUsualMin = int64_t{256} << 20;
constexpr int64_t kReserveMax = int64_t{4} << 30;
constexpr int64_t kReserveInodesMax = 4096;
constexpr size_t kProbeBytes = 256 << 10;
constexpr int32_t kRelapseProbes = 5;
constexpr int64_t kUnmeasuredBytesMin = 64 << 10;

// A level ends a quarter of the reserve above the point at which it begins, so that it does not
// change with every deleted segment.
SpaceLevel level_at(int64_t free, int64_t reserve, SpaceLevel before) {
  const auto is_below = [&](int64_t threshold, SpaceLevel level) {
    return free - (before >= level ? reserve / 4 : 0) < threshold;
  };
  if (is_below(reserve / 2, SpaceLevel::critical)) return SpaceLevel::critical;
  return is_below(reserve, SpaceLevel::low) ? SpaceLevel::low : SpaceLevel::ample;
}

}  // namespace

int64_t default_reserve_bytes(int64_t total_bytes) {
  return std::clamp(total_bytes / 100, std::min(kReserveUsualMin, total_bytes / 8), kReserveMax);
}

SpaceStatus DirectorySpace::status() const {
  MutexLock lock(mutex_);
  return status_;
}

void DirectorySpace::set_reserve(std::optional<int64_t> bytes) {
  MutexLock lock(mutex_);
  configured_reserve_ = bytes;
}

void DirectorySpace::on_failed_write(const Error& error) {
  MutexLock lock(mutex_);
  // A quota may leave room for the probe but not for the write. Each change of the level costs
  // elections, so the probes wait longer after every relapse.
  if (status_.failed_write.empty()) {
    if (relapse_probes_ == 0) probe_backoff_.reset();
    probes_to_skip_ = probe_backoff_.next_delay().us / kProbeInterval.us - 1;
  }
  status_.failed_write = error.message;
  update_level();
}

void DirectorySpace::on_appended(Disk& disk, int64_t bytes) {
  // While the next level is far away, each loop subtracts its bytes in large steps.
  constexpr int64_t kStepBytes = 4 << 20, kFarBytes = 4 * kStepBytes * int64_t{kLoopSlots};
  std::atomic<int64_t>& own = unsubtracted_bytes_.local();
  if (own.fetch_add(bytes, std::memory_order_relaxed) + bytes < kStepBytes &&
      unmeasured_bytes_max_.load(std::memory_order_relaxed) > kFarBytes)
    return;
  const int64_t step = own.exchange(0, std::memory_order_relaxed);
  if (unmeasured_bytes_max_.fetch_sub(step, std::memory_order_relaxed) <= step) measure(disk);
}

// If the call fails, the next read or write takes the directory offline.
void DirectorySpace::measure(Disk& disk) {
  const Result<DiskSpace> measured = disk.space(path_);
  if (!measured) return;
  MutexLock lock(mutex_);
  status_.disk = *measured;
  update_level();
}

void DirectorySpace::probe(Disk& disk) {
  measure(disk);
  {
    MutexLock lock(mutex_);
    relapse_probes_ = std::max(relapse_probes_ - 1, 0);
    if (status_.failed_write.empty()) return;
    if (probes_to_skip_ > 0) return void(--probes_to_skip_);
  }
  const std::string path = path_ + "/" + std::string(kProbeFile);
  bool is_writable = false;
  if (const auto file = disk.open(path, Disk::Open::create_empty)) {
    is_writable = (*file)->write_at(bytes_of(std::string(kProbeBytes, '\0')), 0).ok();
    (void)disk.remove(path);
  }
  if (!is_writable) return;
  MutexLock lock(mutex_);
  status_.failed_write.clear();
  relapse_probes_ = kRelapseProbes;
  update_level();
}

void DirectorySpace::update_level() {
  const DiskSpace& disk = status_.disk;
  const SpaceLevel before = status_.level;
  const int64_t reserve = configured_reserve_.value_or(default_reserve_bytes(disk.total_bytes));
  const int64_t inodes = reserve == 0 ? 0 : std::min(disk.total_inodes / 16, kReserveInodesMax);
  const SpaceLevel by_inodes = level_at(disk.free_inodes, inodes, before);
  // Some FUSE file systems report no size at all.
  const bool has_size = disk.total_bytes > 0;
  const SpaceLevel by_bytes = level_at(disk.free_bytes, has_size ? reserve : 0, before);
  status_.reserve_bytes = reserve;
  status_.lacks_inodes = disk.free_inodes < 2 * inodes;
  status_.is_nearly_full = status_.lacks_inodes || (has_size && disk.free_bytes / 2 < reserve) ||
                           (!configured_reserve_ && disk.free_bytes < disk.total_bytes / 20);
  status_.level = guard_on("S1") ? std::max(by_bytes, by_inodes) : SpaceLevel::ample;
  if (!status_.failed_write.empty()) status_.level = SpaceLevel::critical;

  const int64_t threshold = status_.level == SpaceLevel::ample ? reserve : reserve / 2;
  unmeasured_bytes_max_ = std::max((disk.free_bytes - threshold) / 2, kUnmeasuredBytesMin);
  if (status_.level == before) return;
  level_ = status_.level;
  ++changes_;
  log_change();
}

void DirectorySpace::log_change() const {
  const DiskSpace& disk = status_.disk;
  if (status_.level == SpaceLevel::ample)
    return log_info("Accepting records again: log directory {} has {} free bytes", path_,
                    disk.free_bytes);
  std::string cause = status_.failed_write;
  if (cause.empty() && status_.lacks_inodes)
    cause = std::to_string(disk.free_inodes) + " inodes are free";
  if (cause.empty())
    cause = std::to_string(disk.free_bytes) + " bytes are free, and its reserve is " +
            std::to_string(status_.reserve_bytes);
  log_error(
      "Rejecting records: log directory {} is full: {}. Lower the retention of large topics, "
      "delete records or topics, or enlarge the disk. Writes resume without a restart",
      path_, cause);
}

}  // namespace quokka
