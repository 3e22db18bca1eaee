// The /metrics page for Prometheus.
#pragma once

#include <string>

#include "broker/admin/admin_endpoint.h"
#include "broker/metrics/registry.h"

namespace quokka {

// With names=jmx, names=strimzi or names=confluent in `query`, the metrics are renamed as
// exporter_rules.h describes. Other values of `names` are rejected, and other parameters are
// ignored.
AdminAnswer metrics_page(const Registry& metrics, const std::string& query);

}  // namespace quokka
