#include "integration-tests/clients/broker_configs.h"

#include "protocol/client/blocking_client.h"
#include "protocol/messages/describe_configs.h"

namespace quokka {

std::ostream& operator<<(std::ostream& out, const DescribedConfig& described) {
  return out << described.value << " of source " << int{described.source};
}

DescribedConfig describe_config(const LocalCluster& cluster, int broker, std::string_view key) {
  constexpr int8_t kBrokerResource = 4;
  BlockingClient client({.servers = *parse_servers(cluster.address(broker))},
                        [](const std::string&) {});
  const std::string name = std::to_string(broker);
  DescribeConfigsRequest::DescribeConfigsResource resource{kBrokerResource, name, std::nullopt};
  DescribeConfigsRequest request;
  request.resources = {&resource, 1};
  const Result<BlockingConnection*> connection = client.any_broker();
  if (!connection) return {connection.error().message};
  const auto response =
      (*connection)->call<DescribeConfigsResponse>(request, Duration::seconds(30));
  if (!response) return {response.error().message};
  for (const auto& result : response->message.results)
    for (const auto& config : result.configs)
      if (config.name == key) return {std::string(config.value.value_or("")), config.config_source};
  return {"not described"};
}

}  // namespace quokka
