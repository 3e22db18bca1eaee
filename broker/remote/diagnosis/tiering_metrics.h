// The gauges of tiered storage.
#pragma once

#include "broker/metrics/registry.h"
#include "broker/remote/diagnosis/tiering_causes.h"

namespace quokka {

// Writes nothing for a broker without tiered storage. Sizes and lags count only the partitions that
// the broker leads, so that their sum over all brokers is that of the cluster.
void write_tiering_metrics(const TieringFacts& facts, MetricSink& sink);

}  // namespace quokka
