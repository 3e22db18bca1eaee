// kafka-broker-api-versions: lists the versions of each API that the brokers support.
#include <algorithm>
#include <iostream>
#include <map>

#include "protocol/messages/api_table.h"
#include "protocol/messages/api_versions.h"
#include "tools/cli/client_tool.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_broker_api_versions_tool {
namespace {

ToolUsage usage() {
  return {"kafka-broker-api-versions",
          "Lists the API versions that each broker supports.",
          {bootstrap_server_option(), command_config_option()}};
}

// The APIs that Kafka 3.9 clients know and Quokka does not implement.
struct OtherApi {
  int16_t key;
  std::string_view name;
  int16_t version_max;
};
constexpr OtherApi kOthers[] = {
    {55, "DescribeQuorum", 2}, {64, "UnregisterBroker", 0}, {71, "GetTelemetrySubscriptions", 0},
    {72, "PushTelemetry", 0},  {80, "AddRaftVoter", 0},     {81, "RemoveRaftVoter", 0}};

struct KnownApi {
  std::string name;
  int16_t version_min = 0, version_max = 0;
};

std::map<int16_t, KnownApi> known_apis() {
  std::map<int16_t, KnownApi> known;
  for (const OtherApi& each : kOthers)
    known[each.key] = {std::string(each.name), 0, each.version_max};
  for (int16_t key = 0; key < 100; ++key)
    if (const ApiEntry* api = api_entry(key))
      known[key] = {std::string(api->name), api->version_min, api->version_max};
  return known;
}

std::string text(const ApiVersionsResponse::ApiVersion& served, const KnownApi* known) {
  std::string line = (known != nullptr ? known->name : "UNKNOWN") + "(" +
                     std::to_string(served.api_key) + "): " + std::to_string(served.min_version);
  if (served.max_version != served.min_version) line += " to " + std::to_string(served.max_version);
  if (known == nullptr) return line;
  if (known->version_max < served.min_version) return line + " [unusable: node too new]";
  if (served.max_version < known->version_min) return line + " [unusable: node too old]";
  return line + " [usable: " + std::to_string(std::min(known->version_max, served.max_version)) +
         "]";
}

Status run(const Options&, BlockingClient& client) {
  const auto metadata = client.await_metadata();
  if (!metadata) return metadata.error();
  const std::map<int16_t, KnownApi> known = known_apis();
  size_t failed = 0;
  for (const auto& node : metadata->message.brokers) {
    std::cout << node.host << ":" << node.port << " (id: " << node.node_id.value
              << " rack: " << node.rack.value_or("null") << ") -> ";
    ApiVersionsRequest request;
    request.client_software_name = "quokka-tools";
    request.client_software_version = "3.9.0";
    const auto answer = client.call<ApiVersionsResponse>(client.broker(node.node_id), request);
    if (!answer) {
      std::cout << "ERROR: " << answer.error().message << "\n";
      ++failed;
      continue;
    }
    std::map<int16_t, std::string> lines;
    for (const auto& [key, api] : known)
      lines[key] = api.name + "(" + std::to_string(key) + "): UNSUPPORTED";
    for (const auto& served : answer->message.api_keys) {
      const auto api = known.find(served.api_key);
      lines[served.api_key] = text(served, api == known.end() ? nullptr : &api->second);
    }
    std::cout << "(\n";
    for (const auto& [key, line] : lines)
      std::cout << "\t" << line << (key == lines.rbegin()->first ? "\n" : ",\n");
    std::cout << ")\n";
  }
  return failed == 0 ? Status()
                     : invalid_request(std::to_string(failed) + " brokers did not answer");
}

}  // namespace
}  // namespace kafka_broker_api_versions_tool

int kafka_broker_api_versions(const std::vector<std::string>& arguments) {
  namespace tool = kafka_broker_api_versions_tool;
  return run_client_tool({tool::usage(), no_mistake, tool::run}, arguments);
}

}  // namespace quokka
