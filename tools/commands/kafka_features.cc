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
          {bootstrap_server_option(),
           command_config_option(),
           {"feature", Argument::TEXTS,
            "feature=level, or only the feature's name for disable. May be repeated."},
           {"node-id", Argument::INTEGER, "For describe: the broker to ask. Default: any."},
           {"metadata", Argument::TEXT, "The metadata version of a KRaft cluster."},
           {"unsafe", Argument::NONE, "Downgrade or disable even if that may destroy metadata."},
           {"dry-run", Argument::NONE, "Validate the change without applying it."}},
          {"describe", "upgrade", "downgrade", "disable"},
          true};
}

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
    return client.call<ApiVersionsResponse>(chosen_broker(options, client), request);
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

}  // namespace
}  // namespace kafka_features_tool

int kafka_features(const std::vector<std::string>& given) {
  namespace tool = kafka_features_tool;
  std::vector<std::string> arguments = given;
  const std::string command = take_command(arguments, tool::usage());
  if (command.empty() && !arguments.empty() && arguments.front() != "--help" &&
      arguments.front() != "--version")
    return refuse_usage(tool::usage(),
                        "A command is missing: describe, upgrade, downgrade or disable");
  const auto run = [&command](const Options& options, BlockingClient& client) {
    return command.empty() || command == "describe" ? tool::describe(options, client)
                                                    : tool::update(options, client, command);
  };
  return run_client_tool({tool::usage(), no_mistake, run}, arguments);
}

}  // namespace quokka
