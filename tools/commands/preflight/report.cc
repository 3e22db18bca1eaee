#include "tools/commands/preflight/report.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "coord/causes/problem_text.h"
#include "protocol/base/untrusted_text.h"
#include "tools/cli/text_columns.h"

namespace quokka::preflight_tool {
namespace {

// Each is indexed by its enum.
constexpr const char* kVerdictNames[] = {"ready", "blocked", "incomplete"};
constexpr const char* kWayNames[] = {"unknown", "none", "live", "offline"};
constexpr const char* kKindNames[] = {"unreachable", "kafka", "kraft", "quokka"};

bool is_kafka(const BrokerFacts& broker) {
  return broker.kind == BrokerKind::kafka || broker.kind == BrokerKind::kraft;
}

// In KRaft mode the metadata name a random broker as the controller.
bool is_controller(const BrokerFacts& broker, const ClusterFacts& cluster) {
  return broker.id == cluster.view->controller() && broker.kind != BrokerKind::kraft;
}

std::string software_of(const BrokerFacts& broker) {
  if (!is_kafka(broker)) return broker.kind == BrokerKind::quokka ? "Quokka" : "unknown";
  const char* const range = broker.release < kOldestRelease   ? " or older"
                            : broker.release > kNewestRelease ? " or newer"
                                                              : "";
  return "Kafka " + broker.release.str() + range +
         (broker.kind == BrokerKind::kraft ? " (KRaft)" : "");
}

std::string brokers_table(const ClusterFacts& cluster) {
  std::vector<std::vector<std::string>> rows;
  for (const BrokerFacts& broker : cluster.brokers) {
    const bool controls = is_controller(broker, cluster);
    rows.push_back({std::to_string(broker.id.value) + (controls ? " (controller)" : ""),
                    broker.address.str(), software_of(broker),
                    broker.protocol ? broker.protocol->str() : "unknown"});
  }
  return "Cluster " + escape_controls(cluster.id) + "\n" +
         text_of_table({"BROKER", "ADDRESS", "RUNS", "PROTOCOL"}, rows);
}

std::string verdict_text(const Facts& facts, const Intent& intent, const Assessment& assessment) {
  const Route& route = assessment.route;
  const std::string move =
      intent.is_back ? "The way back to Kafka" + (route.target ? " " + route.target->str() : "")
                     : "The take-over";
  if (assessment.verdict == Verdict::blocked) return move + " will not work as things are.";
  if (assessment.verdict == Verdict::incomplete)
    return move + " may work, but not everything could be checked.";
  if (!facts.cluster) return move + " will work, as far as this file and its directories show.";
  if (route.way == Way::none)
    return fmt::format("All brokers already run {}.", intent.is_back ? "Kafka" : "Quokka");
  return move + (route.way == Way::live ? " will work, one broker at a time."
                                        : " will work, with all brokers stopped.");
}

boost::json::value json_of(const std::optional<KafkaRelease>& release) {
  return release ? boost::json::value(release->str()) : nullptr;
}

}  // namespace

std::string text_report(const Facts& facts, const Intent& intent, const Assessment& assessment) {
  std::string text;
  if (facts.cluster) text += brokers_table(*facts.cluster) + "\n";
  if (facts.file) {
    text += "File " + escape_controls(facts.file->path) + "\n";
    for (const DirectoryFacts& each : facts.file->directories)
      text += escape_controls(
                  fmt::format("Log directory {}, checked for the user {}", each.path, each.user)) +
              "\n";
    text += "\n";
  }
  if (!assessment.problems.empty()) text += text_of(assessment.problems, WallTime()) + "\n";
  text += fmt::format("Verdict: {}. {}\n", kVerdictNames[static_cast<size_t>(assessment.verdict)],
                      verdict_text(facts, intent, assessment));
  if (assessment.steps.empty()) return text;
  text += "\nSteps\n";
  if (std::ranges::any_of(assessment.steps, [](const Step& step) { return !step.command.empty(); }))
    text += std::string(kVariablesText) + "\n";
  size_t number = 0;
  for (const Step& step : assessment.steps) {
    const std::string place = step.brokers.empty() ? "" : "On " + brokers_text(step.brokers) + ": ";
    text += fmt::format("{}. {}{}\n", ++number, place, escape_controls(step.text));
    if (!step.command.empty()) text += "       " + step.command + "\n";
  }
  return text;
}

std::string json_report(const Facts& facts, const Intent& intent, const Assessment& assessment) {
  namespace json = boost::json;
  json::array brokers, findings, steps;
  if (facts.cluster)
    for (const BrokerFacts& each : facts.cluster->brokers)
      brokers.push_back(json::object{
          {"id", each.id.value},
          {"address", unambiguous_utf8(each.address.str())},
          {"kind", kKindNames[static_cast<size_t>(each.kind)]},
          {"release", json_of(is_kafka(each) ? std::optional(each.release) : std::nullopt)},
          {"protocol_version", json_of(each.protocol)},
          {"is_controller", is_controller(each, *facts.cluster)}});
  for (const Problem& each : assessment.problems)
    findings.push_back(json::object{{"severity", std::string(name(each.severity))},
                                    {"kind", each.kind},
                                    {"subject", unambiguous_utf8(each.subject)},
                                    {"cause", unambiguous_utf8(each.cause)},
                                    {"advice", unambiguous_utf8(each.advice)}});
  for (const Step& each : assessment.steps) {
    json::array ids;
    for (const BrokerId id : each.brokers) ids.push_back(id.value);
    json::object step{{"text", unambiguous_utf8(each.text)}, {"command", nullptr}};
    step["brokers"] = std::move(ids);
    if (!each.command.empty()) step["command"] = each.command;
    steps.push_back(std::move(step));
  }
  json::object report{{"verdict", kVerdictNames[static_cast<size_t>(assessment.verdict)]},
                      {"direction", intent.is_back ? "back" : "take-over"},
                      {"way", kWayNames[static_cast<size_t>(assessment.route.way)]},
                      {"protocol_version", json_of(assessment.route.protocol)},
                      {"target_release", json_of(assessment.route.target)}};
  report["brokers"] = std::move(brokers);
  report["findings"] = std::move(findings);
  report["steps"] = std::move(steps);
  return json::serialize(report) + "\n";
}

}  // namespace quokka::preflight_tool
