// The page /api/links: the links of the cluster, with the state and the lag of their mirrors.
#pragma once

#include <string>

#include "broker/admin/admin_endpoint.h"
#include "coord/link/cluster_links.h"
#include "protocol/base/loop.h"

namespace quokka {

// The response is a LinksReport. Each link also has `states`, which counts all its mirrors by
// state, `mirrored_topics`, which names all that are not promoted, `reversed_total`, and
// `mirrors_total`, which counts those that match. Mirrors that need attention are first.
//
//   link=east       only this link
//   topic=orders    only this mirror
//   search=ord      only the mirrors whose names contain the text, in any letter case
//   limit=50        the most mirrors that each link lists
//   lag=false       only what ZooKeeper has, for which the controller is not asked
AdminAnswer links_page(ClusterLinks& links, Pool& pool, const std::string& query);

}  // namespace quokka
