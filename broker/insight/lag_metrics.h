// Writes the kafka_consumergroup_* series.
#pragma once

#include <cstddef>
#include <functional>

#include "broker/insight/group_lags.h"
#include "broker/metrics/registry.h"

namespace quokka {

inline constexpr size_t kLagSeriesMax = 10'000;  // pairs of a group and a topic

// Writes the groups for which `is_reported` holds. `is_outdated` marks all of them as incomplete.
void write_lag_metrics(const LagReport& report, bool is_outdated,
                       const std::function<bool(const GroupLag&)>& is_reported, MetricSink& sink);

}  // namespace quokka
