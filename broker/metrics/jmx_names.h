// Renames the broker's metrics to the names that the Prometheus JMX exporter gives Kafka's metrics.
// Most dashboards expect these names. For example,
// kafka_server_ReplicaManager_Value{name="UnderReplicatedPartitions"} becomes
// kafka_server_replicamanager_underreplicatedpartitions.
#pragma once

#include <string>
#include <string_view>

#include "broker/metrics/exporter_rules.h"

namespace quokka {

// Any thread. `rendered` is the output of Registry::render. As with the exporter, meters appear
// only as counters, and timings as quantiles. Metrics whose names do not begin with "kafka_" are
// unchanged.
std::string in_jmx_names(std::string_view rendered, ExporterRules rules = ExporterRules::example);

}  // namespace quokka
