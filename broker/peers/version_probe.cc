#include "broker/peers/version_probe.h"

#include <utility>

#include "broker/config/protocol_version.h"
#include "protocol/client/kafka_release.h"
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
  peers_.clear();
  ClusterUpdate update;
  for (const auto& [id, broker] : brokers) {
    peers_.push_back({id, broker.version < kRegistrationVersionOf27});
    update.brokers.push_back({id, broker.endpoints, std::nullopt});
  }
  view_.apply(update);
  client_.emplace(loop_, streams_, view_, link_);
  const auto gathering = Gathering::begin(loop_, [this, done = std::move(done)]() mutable {
    client_.reset();
    done(std::move(peers_));
  });
  for (KafkaPeer& peer : peers_) ask_release(peer, *gathering);
  loop_.post([gathering] { gathering->all_are_asked(); });
}

void VersionProbe::ask_release(KafkaPeer& peer, Gathering& gathering) {
  if (!client_->has_route(peer.id)) {
    peer.silence = "it has no listener " + link_.listener;
    return;
  }
  auto on_response = [this, &peer, &gathering](const Result<Answer<ApiVersionsResponse>>& answer) {
    if (answer) peer.release = kafka_release(answer->message.api_keys);
    if (!peer.release.empty()) return describe(peer, gathering);
    peer.silence = answer ? "its release is older than Kafka 2.1" : answer.error().message;
  };
  client_->send<ApiVersionsResponse>(peer.id, ApiVersionsRequest(), {kProbeApiVersions}, gathering,
                                     on_response);
}

void VersionProbe::describe(KafkaPeer& peer, Gathering& gathering) {
  const std::string id = std::to_string(peer.id.value);
  const std::vector<std::string_view> keys{kProtocolVersionKey};
  std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources(1);
  resources[0].resource_type = kProbedResourceType;
  resources[0].resource_name = id;
  resources[0].configuration_keys = keys;
  DescribeConfigsRequest request;
  request.resources = resources;
  auto on_response = [&peer](const Result<Answer<DescribeConfigsResponse>>& answer) {
    if (answer) {
      peer.protocol_version = protocol_version_in(answer->message);
    } else {
      // A Kafka broker that does not respond to DescribeConfigs counts as unreachable.
      // Its release is not used as a fallback, because its protocol version may be pinned lower.
      peer.release.clear();
      peer.silence = answer.error().message;
    }
  };
  client_->send<DescribeConfigsResponse>(peer.id, request, {kProbeDescribeConfigs}, gathering,
                                         on_response);
}

}  // namespace quokka
