#include "tools/commands/own_configs.h"

#include <utility>
#include <vector>

#include "protocol/base/text_parts.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "tools/cli/client_tool.h"

namespace quokka {
namespace own_config_requests {
namespace {

// Returns nullptr for a broker that is not registered.
Result<BlockingConnection*> connection_for(BlockingClient& client, const ConfigOwner& owner) {
  if (owner.type == ConfigOwner::Type::topic) return client.any_broker();
  const BrokerId id(number_in<int32_t>(owner.name).value_or(-1));
  const auto metadata = client.metadata(std::vector<std::string>(), false);
  if (!metadata) return metadata.error();
  for (const auto& broker : metadata->message.brokers)
    if (broker.node_id == id) return client.broker(id);
  return static_cast<BlockingConnection*>(nullptr);
}

// Returns nullopt for a broker that is not registered.
template <class Response, class Request>
Result<std::optional<Answer<Response>>> call(BlockingClient& client, const ConfigOwner& owner,
                                             const Request& request) {
  using Outcome = std::optional<Answer<Response>>;
  return client.persist([&]() -> Result<Outcome> {
    const Result<BlockingConnection*> connection = connection_for(client, owner);
    if (!connection) return connection.error();
    if (*connection == nullptr) return Outcome();
    auto answer = (*connection)->call<Response>(request, client.settings().request_timeout);
    if (!answer) return answer.error();
    return Outcome(*std::move(answer));
  });
}

Error no_result(const ConfigOwner& owner) {
  return {ErrorCode::UNKNOWN_SERVER_ERROR, "The response has no result for " + owner.str()};
}

}  // namespace
}  // namespace own_config_requests

Result<ConfigValues> own_configs(BlockingClient& client, const ConfigOwner& owner) {
  constexpr int8_t kDynamicTopicConfig = 1, kDynamicBrokerConfig = 2;
  DescribeConfigsRequest::DescribeConfigsResource resource{static_cast<int8_t>(owner.type),
                                                           owner.name, std::nullopt};
  DescribeConfigsRequest request;
  request.resources = {&resource, 1};
  const auto answer = own_config_requests::call<DescribeConfigsResponse>(client, owner, request);
  if (!answer) return answer.error();
  ConfigValues values;
  if (!answer->has_value()) return values;
  if ((*answer)->message.results.empty()) return own_config_requests::no_result(owner);
  const auto& result = (*answer)->message.results.front();
  if (const Status described = outcome_of(result.error_code, result.error_message, owner.str());
      !described)
    return described.error();
  const int8_t source =
      owner.type == ConfigOwner::Type::topic ? kDynamicTopicConfig : kDynamicBrokerConfig;
  for (const auto& config : result.configs)
    if (config.config_source == source) values[std::string(config.name)] = config.value;
  return values;
}

Result<bool> change_own_configs(BlockingClient& client, const ConfigOwner& owner,
                                const ConfigValues& changes) {
  constexpr int8_t kSet = 0, kDelete = 1;
  std::vector<IncrementalAlterConfigsRequest::AlterConfigsResource::AlterableConfig> entries;
  for (const auto& [key, value] : changes)
    entries.push_back({key, value ? kSet : kDelete,
                       value ? std::optional<std::string_view>(*value) : std::nullopt});
  IncrementalAlterConfigsRequest::AlterConfigsResource resource{static_cast<int8_t>(owner.type),
                                                                owner.name, entries};
  IncrementalAlterConfigsRequest request;
  request.resources = {&resource, 1};
  const auto answer =
      own_config_requests::call<IncrementalAlterConfigsResponse>(client, owner, request);
  if (!answer) return answer.error();
  if (!answer->has_value()) return false;
  if ((*answer)->message.responses.empty()) return own_config_requests::no_result(owner);
  const auto& result = (*answer)->message.responses.front();
  const Status changed = outcome_of(result.error_code, result.error_message, owner.str());
  if (!changed) return changed.error();
  return true;
}

Result<bool> ReversibleConfigChanges::change(const ConfigOwner& owner,
                                             const ConfigValues& changes) {
  const Result<ConfigValues> before = own_configs(client_, owner);
  if (!before) return before.error();
  Result<bool> changed = change_own_configs(client_, owner, changes);
  // After a timeout or a lost connection, the change may have been made.
  if (changed ? !*changed : !is_retriable(changed.code())) return changed;
  for (const auto& [key, value] : changes) {
    const auto found = before->find(key);
    // Kafka before 3.9 hides the rates of throttles, so these cannot be put back.
    if (found == before->end())
      earlier_[owner].emplace(key, std::nullopt);
    else if (found->second)
      earlier_[owner].emplace(key, found->second);
  }
  return changed;
}

Status ReversibleConfigChanges::revert() {
  Status outcome;
  for (const auto& [owner, values] : std::exchange(earlier_, {})) {
    const Result<bool> changed = change_own_configs(client_, owner, values);
    if (!outcome || (changed && *changed)) continue;
    outcome = changed ? Error{ErrorCode::BROKER_NOT_AVAILABLE, owner.str() + " is not running"}
                      : changed.error();
  }
  return outcome;
}

}  // namespace quokka
