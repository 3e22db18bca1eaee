#include "broker/peers/version_probe.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/config/protocol_version.h"
#include "protocol/client/kafka_release.h"
#include "protocol/client/typed_call.h"
#include "protocol/messages/describe_configs.h"

namespace quokka {
namespace {

constexpr int16_t kProbeApiVersions = 0, kProbeDescribeConfigs = 1;
constexpr int8_t kProbedResourceType = 4;  // BROKER
constexpr int32_t kRegistrationVersionOf27 = 5;
constexpr std::string_view kProtocolVersionKey = "inter.broker.protocol.version";

std::string protocol_version_in(const DescribeConfigsResponse& response) {
  for (const auto& result : response.results)
    for (const auto& config : result.configs)
      if (config.name == kProtocolVersionKey && config.value)
        return std::string(full_protocol_version(*config.value).value_or(""));
  return {};
}

}  // namespace

void VersionProbe::ask(const KafkaBrokers& brokers, Done done) {
  done_ = std::move(done);
  peers_.clear();
  for (const auto& [id, broker] : brokers)
    peers_.push_back({id, broker.version < kRegistrationVersionOf27});
  pending_ = peers_.size() + 1;
  for (KafkaPeer& peer : peers_) connect(peer, brokers.at(peer.id));
  finish_one();
}

void VersionProbe::connect(KafkaPeer& peer, const znodes::Broker& broker) {
  const auto endpoint = std::ranges::find(broker.endpoints, link_.listener, &Endpoint::listener);
  if (endpoint == broker.endpoints.end()) {
    peer.silence = "it has no listener " + link_.listener;
    return finish_one();
  }
  ClientConnection& connection = connections_.emplace_back(
      loop_, streams_, connection_settings(link_, endpoint->host, endpoint->port));
  auto on_response = [this, &peer, &connection](const Result<Answer<ApiVersionsResponse>>& answer) {
    if (answer) peer.release = kafka_release(answer->message.api_keys);
    if (!peer.release.empty()) return describe(peer, connection);
    peer.silence = answer ? "its release is older than Kafka 2.1" : answer.error().message;
    finish_one();
  };
  send<ApiVersionsResponse>(connection, ApiVersionsRequest(), kProbeApiVersions, on_response);
}

void VersionProbe::describe(KafkaPeer& peer, ClientConnection& connection) {
  const std::string id = std::to_string(peer.id.value);
  const std::vector<std::string_view> keys{kProtocolVersionKey};
  std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources(1);
  resources[0].resource_type = kProbedResourceType;
  resources[0].resource_name = id;
  resources[0].configuration_keys = keys;
  DescribeConfigsRequest request;
  request.resources = resources;
  auto on_response = [this, &peer](const Result<Answer<DescribeConfigsResponse>>& answer) {
    if (answer) {
      peer.protocol_version = protocol_version_in(answer->message);
    } else {
      // A Kafka broker that does not respond to DescribeConfigs counts as unreachable.
      // Its release is not used as a fallback, because its protocol version may be pinned lower.
      peer.release.clear();
      peer.silence = answer.error().message;
    }
    finish_one();
  };
  send<DescribeConfigsResponse>(connection, request, kProbeDescribeConfigs, on_response);
}

void VersionProbe::finish_one() {
  if (--pending_ > 0) return;
  // A connection must not be destroyed inside its own callback.
  loop_.post([this] {
    connections_.clear();
    std::exchange(done_, nullptr)(std::move(peers_));
  });
}

}  // namespace quokka
