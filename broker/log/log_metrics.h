// The metrics that Kafka has of each partition's log (kafka.log:type=Log): Size, LogStartOffset and
// LogEndOffset.
#pragma once

#include "broker/log/log_table.h"
#include "broker/metrics/registry.h"

namespace quokka {

// Any thread. Takes the lock of each partition for a moment.
void collect_log_metrics(const LogTable& logs, MetricSink& sink);

}  // namespace quokka
