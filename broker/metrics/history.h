// Keeps the broker's key metrics for the last hour, one sample every ten seconds, for the
// dashboard's charts.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "broker/metrics/process_metrics.h"
#include "broker/metrics/registry.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

// A full history uses about 30 KB.
class MetricHistory {
 public:
  static constexpr Duration kInterval = Duration::seconds(10);
  static constexpr size_t kSamplesMax = 360;

  // Resource usage that comes from the operating system.
  struct MachineUse {
    CpuAndMemory process;
    double disk_bytes = 0, disk_free_bytes = 0;  // of the log directory with the least space left
  };

  // `registry` must outlive this object.
  explicit MetricHistory(Registry& registry);

  // Must be called every kInterval, by one thread at a time. The first call only records a
  // baseline.
  void sample(MonoTime now, WallTime wall, const MachineUse& use) EXCLUDES(mutex_);

  // Any thread. Returns the samples taken after `after`, oldest first. A value is null if there was
  // nothing to measure.
  //   {"columns": ["at_ms", "records_in", ...], "samples": [[1700000000000, 12.5, ...], ...]}
  std::string json(WallTime after) const EXCLUDES(mutex_);

 private:
  static constexpr size_t kRates = 5, kColumns = kRates + 8;
  struct Sample {
    WallTime at;
    std::array<float, kColumns> values{};  // NaN: nothing was measured
  };

  const std::array<const Meter*, kRates> meters_;
  const Timing& produce_;
  const Timing& fetch_;

  // Only sample() accesses these fields.
  bool has_begun_ = false;
  MonoTime counted_at_;
  std::array<uint64_t, kRates> counts_{};
  double cpu_seconds_ = 0;

  mutable Mutex mutex_;
  std::deque<Sample> samples_ GUARDED_BY(mutex_);
};

}  // namespace quokka
