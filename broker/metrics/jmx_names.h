// Renames the broker's metrics to the names that the Prometheus JMX exporter gives Kafka's metrics
// with its example rules (kafka-2_0_0.yml). Most dashboards expect these names. For example,
// kafka_server_ReplicaManager_Value{name="UnderReplicatedPartitions"} becomes
// kafka_server_replicamanager_underreplicatedpartitions.
#pragma once

#include <string>
#include <string_view>

namespace quokka {

// Any thread. `rendered` is the output of Registry::render. As with the exporter, meters appear
// only as counters, and timings as quantiles. Metrics whose names do not begin with "kafka_" are
// unchanged.
std::string in_jmx_names(std::string_view rendered);

}  // namespace quokka
