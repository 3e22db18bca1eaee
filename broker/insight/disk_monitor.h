// Gathers the facts about the space in this broker's log directories, for its metrics and problems.
#pragma once

#include <atomic>
#include <map>
#include <string>
#include <vector>

#include "broker/metrics/registry.h"
#include "broker/subsystem/node_context.h"
#include "broker/subsystem/subsystem.h"
#include "coord/causes/disk_causes.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Samples the sizes of the logs on the pool. Insight owns it.
class DiskMonitor {
 public:
  explicit DiskMonitor(NodeContext& context) : context_(context) {}

  // Called once a second on the coordination loop.
  void tick();

  // --- Any thread. These do not wait for a disk.
  // Returns the facts of the online directories.
  std::vector<DiskFacts> facts() const EXCLUDES(mutex_);
  void collect(MetricSink& sink) const;

 private:
  static constexpr int64_t kPausePerLogUs = 300;

  void sample() EXCLUDES(mutex_);

  NodeContext& context_;
  TickInterval sampling_{Duration::seconds(5)};
  MonoTime next_sample_;
  std::atomic<bool> is_sampling_{false};
  std::map<std::string, DiskTrend> trends_;  // Only the running sample uses it.

  mutable Mutex mutex_;
  std::map<std::string, DiskUsage> usage_ GUARDED_BY(mutex_);
};

}  // namespace quokka
