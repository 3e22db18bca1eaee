// ApiVersions (key 18), versions 0-5: what this broker serves.
//
// A version above ours is answered in version 0 with UNSUPPORTED_VERSION and only this API's range, so that the client asks again (KIP-511); its
// body is not looked at. Version 3 brought the client's software name and version, which are kept with the connection.
// In version 5 the client may name the cluster and the broker that it expects. If this is another
// one, the response is REBOOTSTRAP_REQUIRED (KIP-1242).
#include <algorithm>
#include <cctype>
#include <optional>
#include <vector>

#include "broker/handlers/dispatch.h"
#include "broker/handlers/handlers.h"
#include "broker/request/reply.h"
#include "broker/subsystem/services.h"
#include "protocol/messages/api_versions.h"

namespace quokka {

namespace {

// [a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?
bool is_software_word(std::string_view text) {
  const auto letter = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; };
  if (text.empty() || !letter(text.front()) || !letter(text.back())) return false;
  return std::all_of(text.begin(), text.end(), [&](char c) { return letter(c) || c == '-' || c == '.'; });
}

ErrorCode check_api_versions_request(const ApiVersionsRequest& request, int16_t version,
                                     const BrokerIdentity& identity) {
  if (version >= 3 && !(is_software_word(request.client_software_name) &&
                        is_software_word(request.client_software_version)))
    return ErrorCode::INVALID_REQUEST;
  if (request.cluster_id.has_value() != (request.node_id != BrokerId()))
    return ErrorCode::INVALID_REQUEST;
  if (request.cluster_id &&
      (*request.cluster_id != identity.cluster_id || request.node_id != identity.id))
    return ErrorCode::REBOOTSTRAP_REQUIRED;
  return ErrorCode::NONE;
}

// Returns the highest version that is listed while the features of Kafka 4 are not offered, or
// nullopt to omit the API. Connections that have negotiated a higher version may still use it.
// The APIs of share groups stay listed, so that their clients get an error that names the cause.
std::optional<int16_t> version_max_in_mixed_cluster(const HandledApi& api) {
  // Version 10 needs topic ids, which topics lack under a controller older than Kafka 2.8.
  if (api.key == ApiKey::OFFSET_COMMIT || api.key == ApiKey::OFFSET_FETCH) return 9;
  // The output of Kafka's kafka-topics.sh would depend on the broker that it happens to ask.
  if (api.key == ApiKey::DESCRIBE_TOPIC_PARTITIONS) return std::nullopt;
  return api.version_max();
}

void answer_unsupported(CallPtr call) {
  const ApiEntry& own = *api_entry(static_cast<int16_t>(ApiKey::API_VERSIONS));
  std::vector<ApiVersionsResponse::ApiVersion> ranges(1);
  ranges[0].api_key = static_cast<int16_t>(own.key);
  ranges[0].min_version = own.version_min;
  ranges[0].max_version = own.version_max;
  ApiVersionsResponse response;
  response.error_code = ErrorCode::UNSUPPORTED_VERSION;
  response.api_keys = ranges;
  Result<Encoded> encoded = encode(response, 0);
  call->answer({*std::move(encoded), {}});
}

}  // namespace

// Decodes for itself: the body of a version that is not known is not looked at.
void handle_api_versions(Services& services, CallPtr call) {
  const ApiEntry& own = *api_entry(static_cast<int16_t>(ApiKey::API_VERSIONS));
  if (call->version() < own.version_min || call->version() > own.version_max) return answer_unsupported(std::move(call));
  const auto decoded = decode_call<ApiVersionsRequest>(call);
  if (!decoded) return;

  ApiVersionsResponse response;
  std::vector<ApiVersionsResponse::ApiVersion> ranges;
  const ApiVersionsRequest& request = decoded->request;
  response.error_code =
      check_api_versions_request(request, call->version(), services.get<const BrokerIdentity>());
  if (response.error_code == ErrorCode::NONE) {
    const bool is_mixed = !services.get<const Kafka4Features>().offered.load();
    call->peer().sent_api_versions_0 = call->version() == 0;
    call->peer().software_name = request.client_software_name;
    call->peer().software_version = request.client_software_version;
    for (const HandledApi& api : handled_apis()) {
      const std::optional<int16_t> version_max =
          is_mixed ? version_max_in_mixed_cluster(api) : api.version_max();
      if (!version_max) continue;
      ApiVersionsResponse::ApiVersion range;
      range.api_key = static_cast<int16_t>(api.key);
      range.min_version = api.version_min();
      range.max_version = *version_max;
      ranges.push_back(range);
    }
    response.finalized_features_epoch = services.get<const FinalizedFeatures>().epoch.load();
  }
  response.api_keys = ranges;
  reply(std::move(call), response);
}

}  // namespace quokka
