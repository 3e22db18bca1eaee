// The pages of the HTTP endpoint that tell what is wrong and why: /api/problems, /api/groups,
// /explain and /health/safe-to-stop.
#pragma once

#include <map>
#include <string>

#include "broker/admin/admin_endpoint.h"

namespace quokka {

class Insight;

// `insight` outlives the endpoint. With `has_password`, pages that need none name no topics.
void add_insight_pages(std::map<std::string, AdminEndpoint::Page>& pages, Insight& insight,
                       bool has_password);

}  // namespace quokka
