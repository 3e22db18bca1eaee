#include "tools/commands/preflight/link_rules.h"

#include <fmt/format.h>

#include "protocol/base/text_parts.h"
#include "tools/commands/preflight/findings.h"

namespace quokka::preflight_tool {
namespace {

std::string first_topics_text(std::vector<std::string> topics) {
  constexpr size_t kNamedMax = 5;
  if (topics.size() > kNamedMax) {
    topics[kNamedMax] = fmt::format("and {} more", topics.size() - kNamedMax);
    topics.resize(kNamedMax + 1);
  }
  return joined(topics, ", ");
}

}  // namespace

void check_links_for_kafka(const std::vector<links::LinkReport>& links, Problems& problems) {
  for (const links::LinkReport& link : links) {
    if (!link.fenced_topics.empty())
      problems.push_back(
          error("link-fenced", "link " + link.name,
                "Kafka would accept writes to these fenced topics: " +
                    first_topics_text(link.fenced_topics) + ".",
                fmt::format("If they must stay read-only, deny Write on them with an ACL. Then run "
                            "`quokka link unfence --name {} --execute`.",
                            link.name)));
    std::vector<std::string> mirrors;
    for (const links::MirrorReport& mirror : link.mirrors)
      if (mirror.state != "promoted") mirrors.push_back(mirror.topic);
    if (!mirrors.empty()) {
      problems.push_back(error(
          "link-mirrors", "link " + link.name,
          "Kafka would accept writes to mirrors, and would not fetch from their source. These "
          "mirrors are not promoted: " +
              first_topics_text(mirrors) + ".",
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
