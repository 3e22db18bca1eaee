#include "broker/journal/coordinator_metrics.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace quokka {

CoordinatorMetrics::CoordinatorMetrics(Registry& registry, std::string family)
    : registry_(registry),
      family_(std::move(family)),
      collector_(registry.collect([this](MetricSink& sink) { collect(sink); })) {}

void CoordinatorMetrics::set(CoordinatorLoads loads) {
  MutexLock lock(mutex_);
  loads_ = std::move(loads);
}

void CoordinatorMetrics::collect(MetricSink& sink) const {
  MutexLock lock(mutex_);
  sink.gauge(family_, "num-partitions", {{"state", "loading"}},
             static_cast<double>(loads_.loading));
  sink.gauge(family_, "num-partitions", {{"state", "active"}}, static_cast<double>(loads_.active));
  double max_ms = 0, sum_ms = 0;
  for (const Duration took : loads_.recent) {
    const double ms = static_cast<double>(took.us) / 1000;
    max_ms = std::max(max_ms, ms);
    sum_ms += ms;
  }
  // Kafka also reports NaN if there was no recent load.
  constexpr double kNoLoad = std::numeric_limits<double>::quiet_NaN();
  const bool has_loads = !loads_.recent.empty();
  sink.gauge(family_, "partition-load-time-max", {}, has_loads ? max_ms : kNoLoad);
  sink.gauge(family_, "partition-load-time-avg", {},
             has_loads ? sum_ms / static_cast<double>(loads_.recent.size()) : kNoLoad);
}

}  // namespace quokka
