// Serves /api/broker: the registration of a broker, its log directories and its topics.
#pragma once

#include <memory>
#include <string>

#include "broker/admin/admin_endpoint.h"
#include "broker/dashboard/cluster_queries.h"

namespace quokka {

// Call it on the loop. It sets `response` after at most ClusterQueries::kTimeout and the time to
// format the page. Values that have not arrived by then are null.
void serve_broker_page(ClusterQueries& queries, const std::string& query,
                       const std::shared_ptr<LateAnswer>& response);

}  // namespace quokka
