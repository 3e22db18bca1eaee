// Kafka's per-partition log metrics (kafka.log:type=Log): Size, LogStartOffset and LogEndOffset.
#pragma once

#include "broker/log/log_table.h"
#include "broker/metrics/registry.h"

namespace quokka {

// Any thread. Briefly takes the lock of each partition.
void collect_log_metrics(const LogTable& logs, MetricSink& sink);

}  // namespace quokka
