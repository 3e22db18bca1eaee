#include "broker/dashboard/links_page.h"

#include <algorithm>
#include <array>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <map>
#include <memory>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/dashboard/page_format.h"
#include "coord/link/link_json.h"
#include "protocol/base/json_object.h"

namespace quokka {
namespace {

struct MirrorSelection {
  std::string topic, search;
  size_t limit = 0;

  bool matches(const std::string& name) const {
    return (topic.empty() || name == topic) && boost::icontains(name, search);
  }
};

// A lower value comes first. A state of a later release comes last.
std::tuple<ptrdiff_t, bool, int64_t> urgency_of(const links::MirrorReport& mirror) {
  constexpr std::array<std::string_view, 9> kStates{"stopped",   "stalled",   "promoting",
                                                    "reversing", "adopting",  "creating",
                                                    "paused",    "mirroring", "promoted"};
  // Whole seconds keep the rows of healthy mirrors from changing places at every refresh.
  return {std::ranges::find(kStates, mirror.state) - kStates.begin(),
          mirror.protection.risk == links::Risk::none, -(mirror.lag_ms / 1000)};
}

// `json` is the same link as `link`. Its texts are encoded already, so they are not written again.
void select_mirrors(const links::LinkReport& link, const MirrorSelection& selection,
                    boost::json::object& json) {
  std::map<std::string, int64_t> states;
  std::vector<size_t> matches;
  boost::json::array read_only;
  for (size_t index = 0; index < link.mirrors.size(); ++index) {
    ++states[link.mirrors[index].state];
    if (link.mirrors[index].state != "promoted") read_only.emplace_back(link.mirrors[index].topic);
    if (selection.matches(link.mirrors[index].topic)) matches.push_back(index);
  }
  std::ranges::stable_sort(matches, {},
                           [&](size_t index) { return urgency_of(link.mirrors[index]); });
  json["mirrors_total"] = matches.size();
  json["mirrored_topics"] = std::move(read_only);
  json["reversed_total"] = std::ranges::count_if(link.mirrors, &links::MirrorReport::is_reversed);
  json["states"] = boost::json::object(states.begin(), states.end());
  matches.resize(std::min(matches.size(), selection.limit));
  boost::json::array listed;
  for (const size_t index : matches) listed.push_back(json.at("mirrors").at(index));
  json["mirrors"] = std::move(listed);
}

AdminAnswer page_of_links(const std::string& text, const MirrorSelection& selection) {
  const Result<links::LinksReport> report = links::parse_links_report(text);
  std::optional<boost::json::object> json = parse_json_object(text);
  if (!report || !json) return error_page(503, report.error().message);
  for (size_t index = 0; index < report->links.size(); ++index)
    select_mirrors(report->links[index], selection, json->at("links").at(index).as_object());
  return json_page(boost::json::serialize(*json));
}

int status_of_link_error(ErrorCode code) {
  if (code == ErrorCode::UNSUPPORTED_VERSION) return 501;
  // The name of the link is the only part of the query that can be wrong.
  return code == ErrorCode::INVALID_REQUEST ? 404 : 503;
}

}  // namespace

AdminAnswer links_page(ClusterLinks& links, Pool& pool, const std::string& query) {
  using Detail = links::LinkQuery::Detail;
  PageQuery parameters(query);
  const MirrorSelection selection{parameters.text("topic").value_or(""),
                                  parameters.text("search").value_or(""), parameters.limit()};
  const links::LinkQuery wanted{
      parameters.text("link").value_or(""),
      parameters.text("lag") == "false" ? Detail::stored : Detail::topics};
  if (!parameters.error().empty()) return error_page(400, parameters.error());
  const auto late = std::make_shared<LateAnswer>();
  links.report(json_of(wanted), [late, selection, &pool](Result<std::string> report) {
    if (!report)
      return late->set(error_page(status_of_link_error(report.code()), report.error().message));
    // Sorting thousands of mirrors would delay the coordination loop.
    pool.run([late, selection, text = *std::move(report)] {
      late->set(page_of_links(text, selection));
    });
  });
  return {.body = "", .late = late};
}

}  // namespace quokka
