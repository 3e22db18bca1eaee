// The JSON pages about consumer groups: /api/groups and /api/group.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "broker/admin/admin_endpoint.h"
#include "broker/insight/group_lags.h"

namespace quokka {

class LagMonitor;

// `lags` must outlive the endpoint.
void add_group_pages(std::map<std::string, AdminEndpoint::Page>& pages, LagMonitor& lags);

// The body of /api/group, with at most `rows_max` members and as many partitions.
std::string group_page_json(const MeasuredGroup& group, size_t rows_max);

}  // namespace quokka
