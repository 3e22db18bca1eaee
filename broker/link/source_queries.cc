#include "broker/link/source_queries.h"

#include <utility>

#include "coord/link/link_json.h"
#include "coord/link/topic_selection.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/describe_acls.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/offset_fetch.h"

namespace quokka::links {
namespace {

constexpr size_t kOffsetFetchesInFlight = 100;

ConfigsByTopic configs_in(const Result<Answer<DescribeConfigsResponse>>& response,
                          const std::vector<std::string>& topics) {
  constexpr int8_t kDefaultConfigSource = 5;
  ConfigsByTopic all;
  if (response) {
    for (const auto& result : response->message.results) {
      const std::string topic(result.resource_name);
      SourceConfigs configs;
      for (const auto& each : result.configs)
        if (each.value)
          configs[std::string(each.name)] = {std::string(*each.value),
                                             each.config_source == kDefaultConfigSource};
      if (result.error_code != ErrorCode::NONE)
        all.emplace(topic, source_error(result.error_code, "the configs of topic " + topic));
      else if (!configs.empty())
        all.emplace(topic, std::move(configs));
    }
  }
  for (const std::string& topic : topics)
    if (!all.contains(topic))
      all.emplace(topic, response ? source_error(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
                                                 "the configs of topic " + topic)
                                  : response.error());
  return all;
}

// The requests of one read_source_groups(). Its callbacks keep it alive.
struct GroupReading : std::enable_shared_from_this<GroupReading> {
  using Queue = std::shared_ptr<std::vector<std::string>>;

  GroupReading(SourceClient& from, Function<void(SourceGroups)> called)
      : source(from), done(std::move(called)) {}

  void fail(const Error& error) {
    if (result.status) result.status = error;
  }
  void settle() {
    if (--pending == 0) done(std::move(result));
  }

  void list(const HostPort& broker) {
    ++pending;
    source.send<ListGroupsResponse>(
        broker, ListGroupsRequest(), kListGroupsVersion,
        [self = shared_from_this(), broker](const Result<Answer<ListGroupsResponse>>& response) {
          if (!response)
            self->fail(response.error());
          else if (response->message.error_code != ErrorCode::NONE)
            self->fail(source_error(response->message.error_code, "the list of groups"));
          else
            self->on_listed(broker, response->message);
          self->settle();
        });
  }

  void on_listed(const HostPort& broker, const ListGroupsResponse& response) {
    const Queue queue = std::make_shared<std::vector<std::string>>();
    for (const auto& group : response.groups) {
      if (group.protocol_type == "share" || (patterns && !patterns->matches(group.group_id)))
        continue;
      const std::string& id = queue->emplace_back(group.group_id);
      result.groups[id].has_members = group.group_state != "Empty" && group.group_state != "Dead";
    }
    for (size_t i = 0; i < kOffsetFetchesInFlight; ++i) fetch_next(broker, queue);
  }

  void fetch_next(const HostPort& broker, const Queue& queue) {
    if (queue->empty()) return;
    const std::string group = std::move(queue->back());
    queue->pop_back();
    OffsetFetchRequest request;
    request.group_id = group;
    request.topics = std::nullopt;
    request.require_stable = !stable_topics.empty();
    ++pending;
    source.send<OffsetFetchResponse>(broker, request, kOffsetFetchVersion,
                                     [self = shared_from_this(), broker, queue,
                                      group](const Result<Answer<OffsetFetchResponse>>& response) {
                                       if (response) {
                                         self->on_offsets(group, response->message);
                                         self->fetch_next(broker, queue);
                                       } else {
                                         self->fail(response.error());
                                       }
                                       self->settle();
                                     });
  }

  void on_offsets(const std::string& group, const OffsetFetchResponse& response) {
    if (response.error_code == ErrorCode::GROUP_ID_NOT_FOUND) return;
    if (response.error_code != ErrorCode::NONE)
      return fail(source_error(response.error_code, "group " + group));
    for (const auto& topic : response.topics) {
      if (!stable_topics.empty() && !stable_topics.contains(std::string(topic.name))) continue;
      for (const auto& each : topic.partitions) {
        if (each.error_code != ErrorCode::NONE)
          fail(source_error(each.error_code, "group " + group));
        else if (each.committed_offset.value >= 0)
          result.groups[group].offsets[{std::string(topic.name), each.partition_index}] = {
              each.committed_offset.value, std::string(each.metadata.value_or(""))};
      }
    }
  }

  SourceClient& source;
  Function<void(SourceGroups)> done;
  std::optional<NamePatterns> patterns;
  std::set<std::string> stable_topics;
  size_t pending = 0;
  SourceGroups result;
};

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
  if (!answer) return answer.error();
  const DescribeClusterResponse& response = answer->message;
  if (response.error_code != ErrorCode::NONE) return source_error(response.error_code, "its links");
  if (response.link_report.empty()) return std::vector<LinkReport>();
  Result<LinksReport> report = parse_links_report(text_of(response.link_report));
  if (!report) return report.error();
  return std::move(report->links);
}

}  // namespace

void read_source_configs(SourceClient& source, const std::vector<std::string>& topics,
                         Function<void(ConfigsByTopic)> done) {
  constexpr int8_t kTopicResource = 2;
  const std::vector<std::string_view> keys(copied_config_keys().begin(),
                                           copied_config_keys().end());
  std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources;
  for (const std::string& topic : topics) resources.push_back({kTopicResource, topic, keys});
  source.send<DescribeConfigsResponse>(
      source.responsive_broker(), DescribeConfigsRequest{resources}, kDescribeConfigsVersion,
      [topics, done = std::move(done)](const Result<Answer<DescribeConfigsResponse>>& got) mutable {
        done(configs_in(got, topics));
      });
}

void read_source_groups(SourceClient& source, const SourceCluster& cluster,
                        const LinkOptions& options, std::set<std::string> stable_topics,
                        Function<void(SourceGroups)> done) {
  const auto reading = std::make_shared<GroupReading>(source, std::move(done));
  reading->stable_topics = std::move(stable_topics);
  if (!options.groups.empty()) {
    Result<NamePatterns> patterns = NamePatterns::compile(options.groups, "--group");
    if (!patterns) reading->fail(patterns.error());
    reading->patterns = patterns ? *std::move(patterns) : NamePatterns();
  }
  for (const auto& [id, address] : cluster.brokers) reading->list(address);
}

void read_source_acls(SourceClient& source, Function<void(Result<std::vector<LinkedAcl>>)> done) {
  constexpr int8_t kAny = 1;
  const DescribeAclsRequest request{kAny,         std::nullopt, kAny, std::nullopt,
                                    std::nullopt, kAny,         kAny};
  source.send<DescribeAclsResponse>(
      source.responsive_broker(), request, kDescribeAclsVersion,
      [done = std::move(done)](const Result<Answer<DescribeAclsResponse>>& response) mutable {
        done(response ? acls_in(response->message) : response.error());
      });
}

void read_source_links(SourceClient& source, Function<void(Result<std::vector<LinkReport>>)> done) {
  // A broker closes the connection after a request that it does not know.
  auto on_versions = [&source, broker = source.responsive_broker(), done = std::move(done)](
                         const Result<Answer<ApiVersionsResponse>>& versions) mutable {
    if (!versions) return done(versions.error());
    if (std::ranges::count(versions->message.api_keys,
                           static_cast<int16_t>(ApiKey::DESCRIBE_CLUSTER),
                           &ApiVersionsResponse::ApiVersion::api_key) == 0)
      return done(std::vector<LinkReport>());
    const std::string query = json_of(LinkQuery{.detail = LinkQuery::Detail::stored});
    DescribeClusterRequest request;
    request.link_query = bytes_of(query);
    source.send<DescribeClusterResponse>(
        broker, request, 0,
        [done = std::move(done)](const Result<Answer<DescribeClusterResponse>>& answer) mutable {
          done(links_in(answer));
        });
  };
  source.send<ApiVersionsResponse>(source.responsive_broker(), ApiVersionsRequest(), 0,
                                   std::move(on_versions));
}

std::set<std::string> echoes_of(const std::vector<LinkReport>& links,
                                const std::string& cluster_id) {
  std::set<std::string> echoes;
  for (const LinkReport& link : links)
    for (const MirrorReport& mirror : link.mirrors)
      if (link.source_cluster_id == cluster_id && mirror.state != "promoted")
        echoes.insert(mirror.topic);
  return echoes;
}

}  // namespace quokka::links
