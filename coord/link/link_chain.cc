#include "coord/link/link_chain.h"

#include <algorithm>
#include "protocol/base/guard.h"

namespace quokka::links {

Origins origins_of(const std::vector<LinkReport>& theirs) {
  Origins origins;
  for (const LinkReport& link : theirs) {
    for (const MirrorReport& mirror : link.mirrors) {
      if (mirror.state == "promoted") continue;
      std::set<std::string> passed{link.source_cluster_id};
      if (guard_on("L19")) passed.insert(mirror.origins.begin(), mirror.origins.end());
      origins[mirror.topic].assign(passed.begin(), passed.end());
    }
  }
  return origins;
}

std::set<std::string> echoes_of(const Origins& origins, const std::string& cluster_id) {
  std::set<std::string> echoes;
  for (const auto& [topic, passed] : origins)
    if (std::ranges::binary_search(passed, cluster_id)) echoes.insert(topic);
  return echoes;
}

void follow_chain(Link& link, const std::vector<LinkReport>& theirs,
                  const std::string& cluster_id) {
  Origins origins = origins_of(theirs);
  const std::set<std::string> echoes = echoes_of(origins, cluster_id);
  std::set<Uuid> reversed;
  for (const LinkReport& other : theirs)
    for (const MirrorReport& mirror : other.mirrors) reversed.insert(mirror.reversed_id);
  for (auto& [topic, mirror] : link.mirrors) {
    if (mirror.state < MirrorState::promoting) mirror.origins = origins[mirror.source_topic];
    if (mirror.state == MirrorState::promoted)
      mirror.is_reversed = reversed.contains(mirror.id) || echoes.contains(mirror.source_topic);
  }
}

}  // namespace quokka::links
