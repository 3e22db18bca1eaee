#include "broker/link/source_queries.h"

#include <fmt/core.h>
#include "coord/link/link_json.h"
#include "protocol/messages/describe_acls.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_configs.h"

namespace quokka::links {
namespace {

ConfigsByName configs_in(const Result<Answer<DescribeConfigsResponse>>& response, ConfigsOf type,
                         const std::vector<std::string>& names) {
  constexpr int8_t kDefaultConfigSource = 5, kGroupConfigSource = 8;
  const bool is_group = type == ConfigsOf::groups;
  const std::string subject = is_group ? "the configs of group " : "the configs of topic ";
  ConfigsByName all;
  if (response) {
    for (const auto& result : response->message.results) {
      const std::string resource(result.resource_name);
      SourceConfigs configs;
      for (const auto& each : result.configs)
        if (each.value && (is_group ? each.config_source == kGroupConfigSource
                                    : std::ranges::contains(copied_config_keys(), each.name)))
          configs[std::string(each.name)] = {std::string(*each.value),
                                             each.config_source == kDefaultConfigSource};
      if (result.error_code != ErrorCode::NONE)
        all.emplace(resource, source_error(result.error_code, subject + resource));
      else if (is_group || !result.configs.empty())
        all.emplace(resource, std::move(configs));
    }
  }
  for (const std::string& each : names) {
    if (response.code() == ErrorCode::UNSUPPORTED_VERSION) all.emplace(each, SourceConfigs());
    if (!all.contains(each))
      all.emplace(each, response
                            ? source_error(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, subject + each)
                            : response.error());
  }
  return all;
}

Result<std::vector<LinkedAcl>> acls_in(const DescribeAclsResponse& response) {
  if (response.error_code == ErrorCode::SECURITY_DISABLED)
    return invalid_request("The source has no authorizer, so it has no ACLs to copy.");
  if (response.error_code != ErrorCode::NONE) return source_error(response.error_code, "its ACLs");
  std::vector<LinkedAcl> acls;
  for (const auto& resource : response.resources) {
    const ResourcePattern pattern{static_cast<ResourceType>(resource.resource_type),
                                  static_cast<PatternKind>(resource.pattern_type),
                                  std::string(resource.resource_name)};
    if (pattern.kind != PatternKind::literal && pattern.kind != PatternKind::prefixed) continue;
    for (const auto& each : resource.acls) {
      const AccessRule rule{std::string(each.principal), std::string(each.host),
                            static_cast<Operation>(each.operation),
                            static_cast<Permission>(each.permission_type)};
      // Kafka 4 has operations that this cluster lacks, and that therefore allow nothing here.
      if (rule.operation >= Operation::all && rule.operation <= Operation::describe_tokens &&
          (rule.permission == Permission::allow || rule.permission == Permission::deny))
        acls.push_back({pattern, rule});
    }
  }
  return acls;
}

Result<std::vector<LinkReport>> links_in(const Result<Answer<DescribeClusterResponse>>& answer) {
  if (answer.code() == ErrorCode::UNSUPPORTED_VERSION) return std::vector<LinkReport>();
  if (!answer) return answer.error();
  const DescribeClusterResponse& response = answer->message;
  if (response.error_code != ErrorCode::NONE) return source_error(response.error_code, "its links");
  if (response.link_report.empty()) return std::vector<LinkReport>();
  Result<LinksReport> report = parse_links_report(text_of(response.link_report));
  if (!report) return report.error();
  return std::move(report->links);
}

Async<Status> check_broker(SourceClient& source, BrokerId broker, HostPort address) {
  Result<int16_t> version = co_await source.prepare(address, ApiKey::FETCH);
  if (version) version = co_await source.prepare(address, ApiKey::LIST_OFFSETS);
  if (version) co_return {};
  if (version.code() == ErrorCode::UNSUPPORTED_VERSION) co_return version.error();
  co_return Error{version.code(),
                  fmt::format("{} The source advertises that address for its broker {}. Every "
                              "broker here must reach all its advertised.listeners.",
                              version.error().message, broker.value)};
}

}  // namespace

Async<Status> check_connections(SourceClient& source) {
  const Result<SourceCluster> cluster = co_await source.describe_brokers();
  if (!cluster) co_return cluster.error();
  std::vector<Async<Status>> checks;
  for (const auto& [id, address] : cluster->brokers)
    checks.push_back(check_broker(source, id, address));
  co_return co_await first_error(checks);
}

Async<ConfigsByName> read_source_configs(SourceClient& source, ConfigsOf type,
                                         std::vector<std::string> names) {
  const std::vector<std::string_view> keys(copied_config_keys().begin(),
                                           copied_config_keys().end());
  std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources;
  for (const std::string& each : names) {
    resources.push_back({static_cast<int8_t>(type), each, std::nullopt});
    if (type == ConfigsOf::topics) resources.back().configuration_keys = keys;
  }
  const DescribeConfigsRequest request{resources};
  const auto response =
      co_await source.call<DescribeConfigsResponse>(source.responsive_broker(), request);
  co_return configs_in(response, type, names);
}

Async<Result<std::vector<LinkedAcl>>> read_source_acls(SourceClient& source) {
  constexpr int8_t kAny = 1;
  const DescribeAclsRequest request{kAny,         std::nullopt, kAny, std::nullopt,
                                    std::nullopt, kAny,         kAny};
  const auto response =
      co_await source.call<DescribeAclsResponse>(source.responsive_broker(), request);
  co_return response ? acls_in(response->message) : response.error();
}

Async<Result<std::vector<LinkReport>>> read_source_links(SourceClient& source,
                                                         LinkQuery::Detail detail) {
  const std::string query = json_of(LinkQuery{.detail = detail});
  DescribeClusterRequest request;
  request.link_query = bytes_of(query);
  const auto response =
      co_await source.call<DescribeClusterResponse>(source.responsive_broker(), request);
  co_return links_in(response);
}

}  // namespace quokka::links
