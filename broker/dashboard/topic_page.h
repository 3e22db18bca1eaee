// Serves /api/topic: the partitions of a topic with their offsets and sizes, and its configs.
#pragma once

#include <memory>
#include <string>

#include "broker/admin/admin_endpoint.h"
#include "broker/admin/records_gate.h"
#include "broker/dashboard/cluster_queries.h"

namespace quokka {

// Call it on the loop. It sets `response` after at most ClusterQueries::kTimeout and the time to
// format the page. Values that have not arrived by then are null.
void serve_topic_page(ClusterQueries& queries, RecordsGate::Access records_access,
                      const std::string& query, const std::shared_ptr<LateAnswer>& response);

}  // namespace quokka
