// The pages of the HTTP endpoint that report problems and their causes: /api/problems, /explain
// and /health/safe-to-stop.
#pragma once

#include <map>
#include <string>

#include "broker/admin/admin_endpoint.h"

namespace quokka {

class Insight;

// `insight` must outlive the endpoint. With `has_password`, the pages that need no password omit
// topic names.
void add_insight_pages(std::map<std::string, AdminEndpoint::Page>& pages, Insight& insight,
                       bool has_password);

}  // namespace quokka
