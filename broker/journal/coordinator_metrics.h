// Kafka's metrics about the partitions of a group or transaction coordinator.
#pragma once

#include <string>

#include "broker/journal/coordinator_loads.h"
#include "broker/metrics/registry.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Reports how many partitions are loading, during which the counts of groups are incomplete, and
// how long recent loads took. CoordinatorSubsystem owns one for each coordinator. Any thread may
// call it.
class CoordinatorMetrics {
 public:
  // `registry` must outlive this object, and must not render while it is destroyed.
  CoordinatorMetrics(Registry& registry, std::string family);
  ~CoordinatorMetrics() { registry_.remove_collector(collector_); }
  CoordinatorMetrics(const CoordinatorMetrics&) = delete;
  CoordinatorMetrics& operator=(const CoordinatorMetrics&) = delete;

  void set(CoordinatorLoads loads) EXCLUDES(mutex_);

 private:
  void collect(MetricSink& sink) const EXCLUDES(mutex_);

  Registry& registry_;
  const std::string family_;
  mutable Mutex mutex_;
  CoordinatorLoads loads_ GUARDED_BY(mutex_);
  const uint64_t collector_;  // last, because a scrape may call the collector at once
};

}  // namespace quokka
