// The znode of a link. PURE.
//
//   data := json | zstd(json)
//
// A large link is compressed, because ZooKeeper's default limit is 1 MiB.
#pragma once

#include <string>
#include <string_view>

#include "coord/link/link.h"
#include "protocol/base/result.h"

namespace quokka::links {

std::string link_path(const std::string& link_name);

// Fails if the link is too large. One that `is_growing` must also leave room for the results of
// promoting all its mirrors, so that a failover is never refused.
Result<std::string> encode_link(const Link& link, bool is_growing);
// An error names the znode.
Result<Link> decode_link(const std::string& link_name, std::string_view data);

}  // namespace quokka::links
