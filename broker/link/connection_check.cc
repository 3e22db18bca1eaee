#include "broker/link/connection_check.h"

#include <fmt/core.h>

#include <utility>

#include "protocol/messages/api_versions.h"

namespace quokka::links {
namespace {

Status check_versions(const Result<Answer<ApiVersionsResponse>>& response, BrokerId broker,
                      const HostPort& address) {
  if (!response)
    return Error{response.code(),
                 fmt::format("{} The source advertises that address for its broker {}. Every "
                             "broker here must reach all its advertised.listeners.",
                             response.error().message, broker.value)};
  for (const auto& [api, version] : {std::pair{ApiKey::FETCH, kFetchVersion},
                                     std::pair{ApiKey::LIST_OFFSETS, kListOffsetsVersion},
                                     std::pair{ApiKey::DESCRIBE_CONFIGS, kDescribeConfigsVersion},
                                     std::pair{ApiKey::LIST_GROUPS, kListGroupsVersion},
                                     std::pair{ApiKey::OFFSET_FETCH, kOffsetFetchVersion}}) {
    const auto key = static_cast<int16_t>(api);
    const auto has_it = [key, wanted = version](const ApiVersionsResponse::ApiVersion& each) {
      return each.api_key == key && each.min_version <= wanted && wanted <= each.max_version;
    };
    if (std::ranges::none_of(response->message.api_keys, has_it))
      return Error{ErrorCode::UNSUPPORTED_VERSION,
                   fmt::format("The source's broker {} lacks version {} of {}. A link needs Kafka "
                               "2.8 or later.",
                               address.str(), version, api_entry(key)->name)};
  }
  return {};
}

}  // namespace

void check_connections(SourceClient& source, Function<void(Status)> done) {
  source.describe({std::vector<std::string>()}, [&source, done = std::move(done)](
                                                    const Result<SourceCluster>& cluster) mutable {
    if (!cluster) return done(cluster.error());
    const auto status = std::make_shared<Status>();
    const auto gathering = Gathering::begin(
        source.loop(), [status, done = std::move(done)]() mutable { done(*status); });
    using Versions = Result<Answer<ApiVersionsResponse>>;
    for (const auto& [id, address] : cluster->brokers)
      source.send<ApiVersionsResponse>(
          address, ApiVersionsRequest(), 0,
          gathering->expect<Versions>([status, broker = id, at = address](const Versions& got) {
            if (*status) *status = check_versions(got, broker, at);
          }));
    gathering->all_are_asked();
  });
}

}  // namespace quokka::links
