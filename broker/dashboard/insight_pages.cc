#include "broker/dashboard/insight_pages.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <memory>
#include <utility>

#include "broker/insight/insight.h"
#include "coord/causes/problem_text.h"
#include "protocol/base/untrusted_text.h"

namespace quokka {
namespace {

namespace json = boost::json;

constexpr size_t kPartitionsNamedMax = 1000;

AdminAnswer text_answer(int status, std::string body) {
  return {status, "text/plain; charset=utf-8", std::move(body)};
}
AdminAnswer json_line_answer(const json::object& body) {
  return {200, "application/json", json::serialize(body) + "\n"};
}

json::object json_of(const Consequence& consequence) {
  json::array topics;
  for (const AffectedTopic& each : consequence.topics)
    topics.push_back(json::object{
        {"topic", each.topic}, {"affected", each.affected}, {"partitions", each.partitions}});
  return {{"kind", consequence.kind},
          {"severity", name(consequence.severity)},
          {"text", consequence.text},
          {"topics", std::move(topics)},
          {"topics_total", consequence.topics_total}};
}

json::object json_of(const Incident& incident) {
  json::array brokers, consequences;
  for (const BrokerId each : incident.brokers) brokers.push_back(each.value);
  for (const Consequence& each : incident.consequences) consequences.push_back(json_of(each));
  return {{"kind", incident.kind},
          {"severity", name(incident.severity)},
          {"title", incident.title},
          {"brokers", std::move(brokers)},
          {"since_ms", incident.since ? json::value(incident.since->ms) : json::value(nullptr)},
          {"cause", incident.cause},
          {"advice", incident.advice},
          {"consequences", std::move(consequences)}};
}

json::object json_of(const Problems& problems, const std::vector<Incident>& incidents) {
  json::array by_cause;
  for (const Incident& each : incidents) by_cause.push_back(json_of(each));
  json::array all;
  for (const Problem& each : problems) {
    json::object told;
    told["kind"] = each.kind;
    told["severity"] = name(each.severity);
    told["subject"] = each.subject;
    told["since_ms"] = each.since ? json::value(each.since->ms) : json::value(nullptr);
    told["cause"] = each.cause;
    told["advice"] = each.advice;
    told["is_part_of_incident"] = is_part_of_incident(each);
    all.push_back(std::move(told));
  }
  return {{"problems", std::move(all)}, {"incidents", std::move(by_cause)}};
}

AdminAnswer explain(Insight& insight, const std::string& query) {
  Result<Question> question = parse_question(query);
  if (!question) return text_answer(400, escape_controls(question.error().message) + "\n");
  const auto late = std::make_shared<LateAnswer>();
  insight.explain(
      *std::move(question), ExplainScope::cluster, [late, &insight](const Problems& problems) {
        late->set(text_answer(
            200, problems.empty() ? "Nothing is wrong.\n" : text_of(problems, insight.wall_now())));
      });
  return {.body = "", .late = late};
}

AdminAnswer safe_to_stop(const Insight& insight, const std::string& query, bool has_password) {
  std::vector<EndangeredPartition> endangered = insight.endangered_by_stop();
  if (query == "unavoidable=ignore")
    std::erase_if(endangered, [](const EndangeredPartition& each) { return each.is_always; });
  if (endangered.empty()) return text_answer(200, "safe to stop\n");
  std::string text = "not safe to stop: " + std::to_string(endangered.size()) +
                     " partitions would lose their leader or fall below min.insync.replicas\n";
  if (has_password) return text_answer(503, std::move(text));
  for (size_t i = 0; i < std::min(endangered.size(), kPartitionsNamedMax); ++i) {
    const EndangeredPartition& each = endangered[i];
    text += each.name.str() + ": " + std::to_string(each.in_sync_left) +
            " in-sync replicas would be left, min.insync.replicas is " +
            std::to_string(each.min_insync_replicas) + "\n";
  }
  const auto accused = insight.accused();
  for (const auto& [id, suspect] : accused->suspects) text += suspicion_text(id, suspect) + "\n";
  for (const BrokerId id : accused->unconfirmed)
    text += "Broker " + std::to_string(id.value) + " is reported as failed by one witness.\n";
  return text_answer(503, std::move(text));
}

}  // namespace

void add_insight_pages(std::map<std::string, AdminEndpoint::Page>& pages, Insight& insight,
                       bool has_password) {
  pages["/api/problems"] = [&insight](const std::string&) {
    const auto late = std::make_shared<LateAnswer>();
    insight.explain({}, ExplainScope::cluster, [late, &insight](const Problems& problems) {
      late->set(json_line_answer(json_of(problems, insight.incidents(problems))));
    });
    return AdminAnswer{.body = "", .late = late};
  };
  pages["/explain"] = [&insight](const std::string& query) { return explain(insight, query); };
  pages["/health/safe-to-stop"] = [&insight, has_password](const std::string& query) {
    AdminAnswer answer = safe_to_stop(insight, query, has_password);
    if (answer.status != 200) return answer;
    const auto late = std::make_shared<LateAnswer>();
    insight.check_zookeeper([late, answer](bool is_connected) {
      late->set(
          is_connected
              ? answer
              : text_answer(
                    503, "not safe to stop: without ZooKeeper, leaders and ISRs cannot change\n"));
    });
    return AdminAnswer{.body = "", .late = late};
  };
}

}  // namespace quokka
