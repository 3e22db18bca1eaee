// Keeps the broker's key metrics for the last hour, one sample every ten seconds, for the
// dashboard's charts. It also holds copies of the samples of a few other brokers, so that the
// charts keep their past when one of those stops.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/metrics/process_metrics.h"
#include "broker/metrics/registry.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

// Traffic owns it. The samples of one broker use about 30 KB.
class MetricHistory {
 public:
  static constexpr Duration kInterval = Duration::seconds(10);
  static constexpr size_t kSamplesMax = 360;
  static constexpr size_t kCopiesMax = 16;  // brokers; the copy that ends earliest is dropped
  static constexpr size_t kRates = 5, kColumns = kRates + 11;

  struct Sample {
    WallTime at;
    std::array<float, kColumns> values{};  // NaN: nothing was measured
  };
  using Samples = std::vector<Sample>;  // oldest first
  using ByBroker = std::map<BrokerId, Samples>;

  // Resource usage that comes from the operating system.
  struct MachineUse {
    CpuAndMemory process;
    double disk_bytes = 0, disk_free_bytes = 0;  // of the log directory with the least space left
  };

  // The totals of all links. Only the controller knows the lag and the recovery point.
  struct Mirroring {
    MonoTime at{};
    uint64_t bytes = 0;                                // that this broker has fetched up to `at`
    int64_t lag_records = -1, recovery_point_ms = -1;  // -1: unknown
  };

  // `registry` must outlive this object.
  explicit MetricHistory(Registry& registry);

  // Must be called every kInterval, by one thread at a time. The first call only records a
  // baseline.
  void sample(MonoTime now, WallTime wall, const MachineUse& use) EXCLUDES(mutex_);

  // Any thread. The next sample uses the latest totals.
  void set_mirroring(const Mirroring& totals) EXCLUDES(mutex_);

  // Any thread. Returns the samples taken after `after`, oldest first. A value is null if there was
  // nothing to measure.
  //   {"columns": ["at_ms", "records_in", ...], "samples": [[1700000000000, 12.5, ...], ...]}
  std::string json(WallTime after) const EXCLUDES(mutex_);
  static std::string json_of(const Samples& samples);
  // Adds the samples that `samples` lacks, and keeps the newest kSamplesMax.
  static void merge(Samples& samples, const Samples& more);

  // --- The exchange with other brokers. Any thread may call these.
  // False until sample() is first called.
  bool has_begun() const { return has_begun_; }
  Samples samples(WallTime after) const EXCLUDES(mutex_);
  // A broker is listed even if none of its samples was taken after `after`.
  ByBroker copies(WallTime after) const EXCLUDES(mutex_);
  // A copied sample is dropped when it is an hour old.
  void keep_copy(BrokerId broker, const Samples& samples) EXCLUDES(mutex_);
  // Adds this broker's samples from before its start, which may be none.
  void restore(const Samples& samples) EXCLUDES(mutex_);
  bool is_restored() const { return is_restored_; }

 private:
  const std::array<const Meter*, kRates> meters_;
  const Timing& produce_;
  const Timing& fetch_;

  std::atomic<bool> has_begun_{false};
  std::atomic<bool> is_restored_{false};

  // Only sample() accesses these fields.
  MonoTime counted_at_;
  std::array<uint64_t, kRates> counts_{};
  double cpu_seconds_ = 0;
  Mirroring sampled_mirroring_;

  mutable Mutex mutex_;
  Mirroring mirroring_ GUARDED_BY(mutex_);
  Samples samples_ GUARDED_BY(mutex_);
  ByBroker copies_ GUARDED_BY(mutex_);  // no entry is empty
};

}  // namespace quokka
