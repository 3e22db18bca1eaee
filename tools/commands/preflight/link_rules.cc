#include "tools/commands/preflight/link_rules.h"

#include <fmt/format.h>

#include "protocol/base/text_parts.h"
#include "tools/commands/preflight/findings.h"

namespace quokka::preflight_tool {

void check_links_for_kafka(const std::vector<links::LinkReport>& links, Problems& problems) {
  constexpr size_t kNamedMirrorsMax = 5;
  for (const links::LinkReport& link : links) {
    std::vector<std::string> mirrors;
    for (const links::MirrorReport& mirror : link.mirrors)
      if (mirror.state != "promoted") mirrors.push_back(mirror.topic);
    if (mirrors.size() > kNamedMirrorsMax) {
      mirrors[kNamedMirrorsMax] = fmt::format("and {} more", mirrors.size() - kNamedMirrorsMax);
      mirrors.resize(kNamedMirrorsMax + 1);
    }
    if (!mirrors.empty()) {
      problems.push_back(error(
          "link-mirrors", "link " + link.name,
          "Kafka would accept writes to mirrors, and would not fetch from their source. These "
          "mirrors are not promoted: " +
              joined(mirrors, ", ") + ".",
          fmt::format("Run `quokka link promote --name {0} --execute`, or `quokka link failover "
                      "--name {0} --execute` if the source is lost or stays in use.",
                      link.name)));
    } else if (link.state == links::LinkState::active) {
      problems.push_back(
          warning("link-active", "link " + link.name,
                  "The link may create mirrors of new topics while you replace brokers.",
                  fmt::format("Run `quokka link delete --name {} --execute`.", link.name)));
    }
  }
}

}  // namespace quokka::preflight_tool
