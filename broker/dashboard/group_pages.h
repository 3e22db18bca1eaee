// The JSON pages about consumer groups and share groups: /api/groups and /api/group.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "broker/admin/admin_endpoint.h"
#include "broker/insight/group_lags.h"
#include "broker/queues/diagnosis/share_figures.h"

namespace quokka {

class LagMonitor;
class QueueInspector;

// `lags` and `queues` must outlive the endpoint.
void add_group_pages(std::map<std::string, AdminEndpoint::Page>& pages, LagMonitor& lags,
                     QueueInspector& queues);

// The body of /api/group, with at most `rows_max` members and as many partitions. Only a
// share group has `figures`.
std::string group_page_json(const MeasuredGroup& group, size_t rows_max,
                            const ShareFiguresByPartition& figures = {});

}  // namespace quokka
