// The page /metrics, for Prometheus.
#pragma once

#include <string>

#include "broker/admin/admin_endpoint.h"
#include "broker/metrics/registry.h"

namespace quokka {

// `query`: with names=jmx the metrics have the names of jmx_names.h. Other values of `names` are
// refused, and other parameters ignored.
AdminAnswer metrics_page(const Registry& metrics, const std::string& query);

}  // namespace quokka
