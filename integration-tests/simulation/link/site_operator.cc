#include "integration-tests/simulation/link/site_operator.h"

#include <algorithm>

namespace quokka::simulation {

SiteCommand draw_options(Draw& draw, const std::deque<Site>& sites, links::LinkAction action,
                         size_t site, size_t source) {
  using enum links::LinkAction;
  links::LinkCommand command{action};
  command.name = sites[std::min(site, source)].name() + sites[std::max(site, source)].name();
  if (draw.one_in(30)) command.name = "other";
  command.is_executed = true;
  command.accepts_differences = action == resume && draw.one_in(2);
  links::LinkChanges& changes = command.changes;
  const std::vector<std::string> topics = sites[site].topics();
  if (action == create || action == reverse) {
    changes.source_servers = sites[source].bootstrap_server();
    changes.sync_interval_ms = 2000;
  }
  if (action == create || action == alter) {
    changes.topics.emplace(1, draw.one_in(5) ? "events" : ".*");
    if (draw.one_in(8)) changes.excluded_topics.emplace(1, "table");
    if (action == create && draw.one_in(topics.empty() ? 5 : 2))
      changes.prefix = sites[source].name() + "-";
    command.adopts = !topics.empty() && !draw.one_in(3);
  } else if (action != remove && !topics.empty() && draw.one_in(4)) {
    command.selected_topics = {draw.one_of(topics)};
  } else if (action == fence) {
    command.selected_topics = {".*"};
  }
  return {site, command};
}

SiteCommand draw_command(Draw& draw, const std::deque<Site>& sites) {
  using enum links::LinkAction;
  std::vector<std::tuple<links::LinkAction, size_t, size_t>> choices;
  const bool is_arbitrary = draw.one_in(4);
  for (size_t site = 0; site < sites.size(); ++site) {
    for (size_t source = 0; source < sites.size(); ++source) {
      const auto add = [&](std::initializer_list<links::LinkAction> actions) {
        for (const links::LinkAction action : actions) choices.emplace_back(action, site, source);
      };
      if (is_arbitrary) add({create});
      if (site == source) continue;
      add({create});
      if (is_arbitrary) {
        add({alter, pause, resume, promote, failover, reverse, remove, revert, fence, unfence});
        continue;
      }
      for (const auto& [link_name, link] : sites[site].state().links) {
        if (!link.fenced.empty()) add({unfence});
        if (link.source_cluster_id != sites[source].cluster_id()) continue;
        for (const auto& [topic, mirror] : link.mirrors) {
          if (mirror.is_paused || link.state == links::LinkState::paused ||
              !mirror.stopped_partitions.empty()) {
            add({resume, resume, resume, resume, failover});
          } else if (mirror.state != links::MirrorState::promoted) {
            add({alter, pause, resume, promote, promote, failover});
          } else if (!mirror.is_reversed) {
            add({revert, revert, revert, remove});
            choices.insert(choices.end(), 4, {reverse, source, site});
            choices.emplace_back(fence, source, site);
          }
        }
      }
    }
  }
  const auto [action, site, source] = draw.one_of(choices);
  return draw_options(draw, sites, action, site, source);
}

}  // namespace quokka::simulation
