// The free space of one log directory, and the reserve that keeps the broker working when it runs
// out. docs/guides/operations.md describes what each SpaceLevel stops.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/disk/disk.h"
#include "protocol/base/backoff.h"
#include "protocol/base/mutex.h"
#include "protocol/base/per_loop.h"
#include "protocol/base/space_level.h"

namespace quokka {

struct SpaceStatus {
  SpaceLevel level = SpaceLevel::ample;
  DiskSpace disk{};
  int64_t reserve_bytes = 0;
  bool lacks_inodes = false;
  // An operator should be warned, although writes may still be accepted.
  bool is_nearly_full = false;
  std::string failed_write{};  // the error that holds the level at `critical`, if any
};

// Returns the reserve of a disk for which quokka.log.dir.reserve.bytes is not set.
int64_t default_reserve_bytes(int64_t total_bytes);

// Derives the SpaceLevel of a log directory from measurements and failed writes, and logs its
// changes. DirectoryHealth owns it, and any thread may call it.
class DirectorySpace {
 public:
  static constexpr std::string_view kProbeFile = "quokka-space-probe.tmp";
  static constexpr Duration kProbeInterval = Duration::seconds(1);  // between the calls of probe()

  explicit DirectorySpace(std::string path) : path_(std::move(path)) {}

  SpaceLevel level() const { return level_.load(std::memory_order_relaxed); }
  // The number of times that the level has changed.
  uint64_t changes() const { return changes_.load(std::memory_order_relaxed); }
  SpaceStatus status() const EXCLUDES(mutex_);
  // nullopt selects the default. It takes effect at the next measurement.
  void set_reserve(std::optional<int64_t> bytes) EXCLUDES(mutex_);
  // Handles an error with the code kOutOfSpace.
  void on_failed_write(const Error& error) EXCLUDES(mutex_);

  // --- These may block on the disk.
  void measure(Disk& disk) EXCLUDES(mutex_);
  // Measures again when appends have used half of the distance to the next level, because a fast
  // producer can write more than the whole reserve between two periodic measurements.
  void on_appended(Disk& disk, int64_t bytes) EXCLUDES(mutex_);
  // Like measure(), and it also tests whether a failed write would succeed now. Only a write can
  // show that, because the free space of the file system does not reflect quotas.
  void probe(Disk& disk) EXCLUDES(mutex_);

 private:
  void update_level() REQUIRES(mutex_);
  void log_change() const REQUIRES(mutex_);

  const std::string path_;
  std::atomic<SpaceLevel> level_{SpaceLevel::ample};
  std::atomic<uint64_t> changes_{0};
  std::atomic<int64_t> unmeasured_bytes_max_{0};
  PerLoop<std::atomic<int64_t>> unsubtracted_bytes_;

  mutable Mutex mutex_;  // Only the logger's lock is taken under it.
  std::optional<int64_t> configured_reserve_ GUARDED_BY(mutex_);
  SpaceStatus status_ GUARDED_BY(mutex_);
  int32_t relapse_probes_ GUARDED_BY(mutex_) = 0;  // above 0 if writes have only just resumed
  Backoff probe_backoff_ GUARDED_BY(mutex_) = {.first = kProbeInterval,
                                               .cap = Duration::seconds(16)};
  int64_t probes_to_skip_ GUARDED_BY(mutex_) = 0;
};

}  // namespace quokka
