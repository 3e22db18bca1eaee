// kafka-features: shows the supported and finalized features of the cluster.
#include <iostream>
#include <map>

#include "protocol/base/text_parts.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/update_features.h"
#include "tools/cli/client_tool.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_features_tool {
namespace {

ToolUsage usage() {
  return {"kafka-features",
          "Describes and changes the feature flags of a cluster.",
          {{"bootstrap-server", Argument::TEXT,
            "REQUIRED: The brokers to connect to, as a comma-separated list of host:port."},
           {"command-config", Argument::TEXT,
            "Properties file with client configs, such as those for TLS and SASL."},
           {"feature", Argument::TEXTS,
            "feature=level, or only the feature's name for disable. May be repeated."},
           {"node-id", Argument::INTEGER, "For describe: the broker to ask. Default: any."},
           {"metadata", Argument::TEXT, "The metadata version of a KRaft cluster."},
           {"unsafe", Argument::NONE, "Downgrade or disable even if that may destroy metadata."},
           {"dry-run", Argument::NONE, "Validate the change without applying it."}},
          {"describe", "upgrade", "downgrade", "disable"},
          true};
}

std::optional<std::string> no_mistake(const Options&) { return std::nullopt; }

Result<BlockingConnection*> chosen_broker(const Options& options, BlockingClient& client) {
  const auto id = options.number("node-id");
  if (!id) return client.any_broker();
  if (const auto metadata = client.metadata(std::vector<std::string>(), false); !metadata)
    return metadata.error();
  Result<BlockingConnection*> broker = client.broker(BrokerId(static_cast<int32_t>(*id)));
  if (broker.code() != ErrorCode::BROKER_NOT_AVAILABLE) return broker;
  return invalid_request("--node-id: " + broker.error().message);
}

Status describe(const Options& options, BlockingClient& client) {
  const auto answer = client.persist([&]() -> Result<Answer<ApiVersionsResponse>> {
    ApiVersionsRequest request;
    request.client_software_name = "quokka-tools";
    request.client_software_version = "3.9.0";
    const Result<BlockingConnection*> broker = chosen_broker(options, client);
    if (!broker) return broker.error();
    return (*broker)->call<ApiVersionsResponse>(request, client.settings().request_timeout);
  });
  if (!answer) return answer.error();
  std::map<std::string_view, std::string> lines;
  const std::string epoch = answer->message.finalized_features_epoch < 0
                                ? "-"
                                : std::to_string(answer->message.finalized_features_epoch);
  for (const auto& feature : answer->message.supported_features) {
    int16_t level = 0;
    for (const auto& finalized : answer->message.finalized_features)
      if (finalized.name == feature.name) level = finalized.max_version_level;
    lines[feature.name] = "\tSupportedMinVersion: " + std::to_string(feature.min_version) +
                          "\tSupportedMaxVersion: " + std::to_string(feature.max_version) +
                          "\tFinalizedVersionLevel: " + std::to_string(level) + "\tEpoch: " + epoch;
  }
  for (const auto& [feature, line] : lines) std::cout << "Feature: " << feature << line << "\n";
  return {};
}

constexpr int8_t kUpgrade = 1, kSafeDowngrade = 2, kUnsafeDowngrade = 3;

// Version 1 is the last one that has a result for each feature.
Result<Answer<UpdateFeaturesResponse>> send_update(BlockingClient& client,
                                                   const UpdateFeaturesRequest& request) {
  return client.persist([&]() -> Result<Answer<UpdateFeaturesResponse>> {
    const Result<BlockingConnection*> controller = client.controller();
    if (!controller) return controller.error();
    auto answer =
        (*controller)->call<UpdateFeaturesResponse>(request, client.settings().request_timeout, 1);
    if (!answer || answer->message.error_code != ErrorCode::NOT_CONTROLLER) return answer;
    return Error{ErrorCode::NOT_CONTROLLER,
                 (*controller)->address().str() + " is not the controller"};
  });
}

Status update(const Options& options, BlockingClient& client, const std::string& verb) {
  if (options.has("metadata"))
    return invalid_request(
        "--metadata: this cluster has no metadata.version, since it keeps its metadata in "
        "ZooKeeper");
  std::map<std::string, int16_t> levels;
  for (const std::string& each : options.texts("feature")) {
    const size_t equals = each.find('=');
    const std::string feature(trimmed(each.substr(0, equals)));
    const std::optional<int16_t> level =
        verb == "disable" ? 0
        : equals == std::string::npos
            ? std::nullopt
            : number_in<int16_t>(trimmed(std::string_view(each).substr(equals + 1)));
    if (!level) return invalid_request("Can't parse feature=level string " + each);
    if (!levels.emplace(feature, *level).second)
      return invalid_request("Feature " + feature + " was specified more than once.");
  }
  if (levels.empty()) return invalid_request("You must specify at least one feature to " + verb);
  std::vector<UpdateFeaturesRequest::FeatureUpdateKey> updates;
  const int8_t type = verb == "upgrade"       ? kUpgrade
                      : options.has("unsafe") ? kUnsafeDowngrade
                                              : kSafeDowngrade;
  for (const auto& [feature, level] : levels)
    updates.push_back({feature, level, type != kUpgrade, type});
  UpdateFeaturesRequest request;
  request.feature_updates = updates;
  request.validate_only = options.has("dry-run");
  const auto answer = send_update(client, request);
  if (!answer) return answer.error();
  std::map<std::string, Status> outcomes;
  for (const auto& [feature, level] : levels)
    outcomes[feature] = outcome_of(answer->message.error_code, answer->message.error_message, "");
  for (const auto& result : answer->message.results)
    outcomes[std::string(result.feature)] = outcome_of(result.error_code, result.error_message, "");
  size_t failed = 0;
  for (const auto& [feature, outcome] : outcomes) {
    const std::string to = verb == "disable" ? "" : " to " + std::to_string(levels[feature]);
    if (outcome) {
      std::cout << feature << (request.validate_only ? " can be " : " was ") << verb << "d" << to
                << ".\n";
    } else {
      std::cout << (request.validate_only ? "Can not " : "Could not ") << verb << " " << feature
                << to << ". " << outcome.error().message << "\n";
      ++failed;
    }
  }
  if (failed > 0)
    return invalid_request(std::to_string(failed) + " out of " + std::to_string(levels.size()) +
                           " operation(s) failed.");
  return {};
}

int start(const std::vector<std::string>& given) {
  std::vector<std::string> arguments = given;
  const std::string command = take_command(arguments, usage());
  if (command == "upgrade")
    return run_client_tool({usage(), no_mistake,
                            [](const Options& options, BlockingClient& client) {
                              return update(options, client, "upgrade");
                            }},
                           arguments);
  if (command == "downgrade")
    return run_client_tool({usage(), no_mistake,
                            [](const Options& options, BlockingClient& client) {
                              return update(options, client, "downgrade");
                            }},
                           arguments);
  if (command == "disable")
    return run_client_tool({usage(), no_mistake,
                            [](const Options& options, BlockingClient& client) {
                              return update(options, client, "disable");
                            }},
                           arguments);
  if (command.empty() && !arguments.empty() && arguments.front() != "--help" &&
      arguments.front() != "--version")
    return refuse_usage(usage(), "A command is missing: describe, upgrade, downgrade or disable");
  return run_client_tool({usage(), no_mistake, describe}, arguments);
}

}  // namespace
}  // namespace kafka_features_tool

int kafka_features(const std::vector<std::string>& arguments) {
  return kafka_features_tool::start(arguments);
}

}  // namespace quokka
