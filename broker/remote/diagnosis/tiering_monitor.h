// Gathers the facts about tiered storage on this broker, for its metrics and its problems.
#pragma once

#include <atomic>
#include <map>
#include <string>

#include "broker/remote/diagnosis/tiering_causes.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// While uploads are behind, it also samples the log directories to predict when they are full.
// TieringSubsystem owns it. It does nothing on a broker without tiered storage.
class TieringMonitor {
 public:
  explicit TieringMonitor(NodeContext& context) : context_(context) {}

  // Called once a second on the coordination loop.
  void tick();
  // Visits the partitions on the pool, where `done` runs too.
  void explain(const Question& question, Function<void(Problems)> done) const;
  // Any thread may call it. It visits every tiered partition.
  TieringFacts facts() const;

 private:
  void sample_directories();

  NodeContext& context_;
  TickInterval sampling_{Duration::seconds(3)};
  std::atomic<bool> is_sampling_{false};
  std::map<std::string, DiskGrowth> growth_;  // Only the running sample uses it.
  mutable Mutex mutex_;
  std::map<std::string, DiskForecast> forecasts_ GUARDED_BY(mutex_);
};

}  // namespace quokka
