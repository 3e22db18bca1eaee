// The metrics of the share partitions that this broker leads. The backlog of a group is measured
// by its coordinator instead (broker/insight/lag_metrics.h), because it must be known without
// consumers too.
#pragma once

#include <cstddef>

#include "broker/metrics/registry.h"
#include "broker/queues/delivery/share_status.h"

namespace quokka {

// Further share partitions count only in the broker's totals.
inline constexpr size_t kSharePartitionsInMetricsMax = 1000;

void write_share_metrics(const ShareStatus& status, MetricSink& sink);

}  // namespace quokka
