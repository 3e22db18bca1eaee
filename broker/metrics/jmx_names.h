// The broker's metrics under the names that Kafka's have with the rules that Prometheus' JMX
// exporter publishes for it (kafka-2_0_0.yml), which most dashboards expect:
// kafka_server_ReplicaManager_Value{name="UnderReplicatedPartitions"} is
// kafka_server_replicamanager_underreplicatedpartitions.
#pragma once

#include <string>
#include <string_view>

namespace quokka {

// Any thread. Takes what Registry::render made. As with the exporter, meters are shown as counters
// only and timings as quantiles. Metrics whose names do not begin with "kafka_" stay as they are.
std::string in_jmx_names(std::string_view rendered);

}  // namespace quokka
