// What a broker did over the last hour, one sample every ten seconds: for the plots of the
// dashboard.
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

// Takes 30 KB.
class MetricHistory {
 public:
  static constexpr Duration kInterval = Duration::seconds(10);
  static constexpr size_t kSamplesMax = 360;

  // What only the operating system knows.
  struct MachineUse {
    CpuAndMemory process;
    double disk_bytes = 0, disk_free_bytes = 0;  // of the log directory with the least space left
  };

  // `registry` outlives it.
  explicit MetricHistory(Registry& registry);

  // Every kInterval, by one caller at a time. The first call only begins to count.
  void sample(MonoTime now, WallTime wall, const MachineUse& use) EXCLUDES(mutex_);

  // Any thread. Samples taken after `after`, oldest first. A value is null if there was nothing to
  // measure.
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

  // Of the caller of sample().
  bool has_begun_ = false;
  MonoTime counted_at_;
  std::array<uint64_t, kRates> counts_{};
  double cpu_seconds_ = 0;

  mutable Mutex mutex_;
  std::deque<Sample> samples_ GUARDED_BY(mutex_);
};

}  // namespace quokka
