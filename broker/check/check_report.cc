#include "broker/check/check_report.h"

#include <boost/json.hpp>

#include "protocol/base/text_encoding.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

namespace json = boost::json;

std::string counted(size_t count, const std::string& noun) {
  return (count == 0 ? "no" : std::to_string(count)) + " " + noun + (count == 1 ? "" : "s");
}

// An override or a path may contain any bytes, but JSON must be UTF-8.
json::value json_text(std::string_view bytes) { return json::string(readable_utf8(bytes)); }

json::array json_endpoints(const std::vector<ListenerEndpoint>& endpoints) {
  json::array all;
  for (const ListenerEndpoint& each : endpoints) all.push_back(json_text(each.str()));
  return all;
}

void add_facts(const ConfigDraft& draft, json::object& report) {
  const BrokerConfig& config = draft.config;
  if (!draft.rejected.contains("broker.id")) report["broker_id"] = config.broker_id.value;
  if (draft.has_log_dirs()) {
    json::array& directories = report["log_dirs"].emplace_array();
    for (const std::string& each : config.log_dirs) directories.push_back(json_text(each));
  }
  if (!config.zookeeper_connect.empty() && !draft.rejected.contains("zookeeper.connect"))
    report["zookeeper_connect"] = json_text(config.zookeeper_connect);
  const auto version = draft.sources.fixed.find("inter.broker.protocol.version");
  if (version != draft.sources.fixed.end())
    report["inter_broker_protocol_version"] = json_text(trimmed(version->second));
  if (!draft.has_listeners) return;
  report["listeners"] = json_endpoints(config.listeners.bound);
  report["advertised_listeners"] = json_endpoints(config.listeners.advertised);
  report["inter_broker_listener"] = json_text(config.listeners.inter_broker);
}

}  // namespace

std::string check_report(const CheckedConfig& checked, const std::string& path) {
  std::string text;
  size_t errors = 0, warnings = 0;
  for (const ConfigProblem& each : checked.problems()) {
    ++(each.is_error() ? errors : warnings);
    text += (each.is_error() ? "error: " : "warning: ") + each.message + "\n";
  }
  return text + path + " has " + counted(errors, "error") + " and " + counted(warnings, "warning") +
         ".\n";
}

std::string check_report_json(const CheckedConfig& checked) {
  json::array problems;
  for (const ConfigProblem& each : checked.problems())
    problems.push_back(json::object{{"severity", each.is_error() ? "error" : "warning"},
                                    {"key", json_text(each.key)},
                                    {"message", json_text(each.message)}});
  json::object report;
  report["problems"] = std::move(problems);
  for (const char* fact :
       {"broker_id", "log_dirs", "zookeeper_connect", "inter_broker_protocol_version", "listeners",
        "advertised_listeners", "inter_broker_listener"})
    report[fact] = nullptr;
  if (checked.was_read()) add_facts(checked.draft(), report);
  return json::serialize(report) + "\n";
}

}  // namespace quokka
