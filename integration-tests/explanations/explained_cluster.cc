#include "integration-tests/explanations/explained_cluster.h"

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

namespace quokka {
namespace {

boost::json::array elements_told_by(const LocalCluster& cluster, int broker,
                                    const std::string& page, const char* name) {
  const std::string body = page_body(cluster.page(broker, page));
  boost::system::error_code error;
  const boost::json::value told = boost::json::parse(body, error);
  EXPECT_FALSE(error) << page << " of broker " << broker << " is no JSON: " << body;
  return error ? boost::json::array() : told.at(name).as_array();
}

std::string text(const boost::json::value& element, const char* name) {
  return std::string(element.at(name).as_string());
}

}  // namespace

std::optional<Problem> problem_told_by(const LocalCluster& cluster, int broker,
                                       const std::string& kind, const std::string& subject,
                                       const std::string& words) {
  for (const boost::json::value& each :
       elements_told_by(cluster, broker, "/api/problems", "problems")) {
    if (text(each, "kind") != kind || text(each, "subject") != subject) continue;
    if (text(each, "cause").find(words) == std::string::npos) continue;
    Problem problem{kind,         Severity::notice,    subject,
                    std::nullopt, text(each, "cause"), text(each, "advice")};
    for (const Severity severity : {Severity::error, Severity::warning})
      if (text(each, "severity") == name(severity)) problem.severity = severity;
    if (!each.at("since_ms").is_null())
      problem.since = WallTime{each.at("since_ms").to_number<int64_t>()};
    return problem;
  }
  return std::nullopt;
}

Problem await_problem(const LocalCluster& cluster, int broker, const std::string& kind,
                      const std::string& subject, const std::string& words) {
  std::optional<Problem> last;
  const bool found = eventually(2 * client_timeout_ms, [&] {
    last = problem_told_by(cluster, broker, kind, subject, words);
    return last.has_value();
  });
  EXPECT_TRUE(found) << "Broker " << broker << " does not say '" << words << "' about " << subject
                     << " (" << kind << "), but "
                     << page_body(cluster.page(broker, "/api/problems"));
  return last.value_or(Problem());
}

std::optional<ToldGroup> group_told_by(const LocalCluster& cluster, int broker,
                                       const std::string& group) {
  for (const boost::json::value& each :
       elements_told_by(cluster, broker, "/api/groups", "groups")) {
    if (text(each, "group") != group) continue;
    ToldGroup told{text(each, "state"), 0, {}, {}};
    if (!each.at("members").is_null()) told.members = each.at("members").to_number<int64_t>();
    if (!each.at("lag").is_null()) told.lag = each.at("lag").to_number<int64_t>();
    if (!each.at("lag_seconds").is_null())
      told.lag_seconds = each.at("lag_seconds").to_number<double>();
    return told;
  }
  return std::nullopt;
}

}  // namespace quokka
