#include "tools/commands/preflight/cluster_survey.h"

#include <algorithm>
#include <set>

#include "protocol/base/text_parts.h"
#include "protocol/base/version.h"
#include "protocol/client/kafka_release.h"
#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/list_config_resources.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/list_partition_reassignments.h"
#include "tools/cli/client_tool.h"
#include "tools/commands/balance/balancer_client.h"
#include "tools/commands/explanations.h"
#include "tools/commands/link/link_client.h"
#include "tools/commands/metadata_view.h"
#include "tools/commands/preflight/findings.h"

namespace quokka::preflight_tool {
namespace {

constexpr int8_t kTopicResource = 2, kBrokerResource = 4, kGroupResource = 32;
constexpr int8_t kClassicMember = 0;  // in ConsumerGroupDescribe
// The sources of a config in DescribeConfigs.
constexpr int8_t kOfTopic = 1, kOfBroker = 2, kOfAllBrokers = 3, kOfFile = 4;
constexpr int16_t kProduceVersionOfKafka4 = 12;
constexpr size_t kTopicsPerRequestMax = 500;
constexpr const char* kDescribeCluster = "Describe on the cluster";

using DescribedConfigs = DescribeConfigsResponse::DescribeConfigsResult;

void take_broker_configs(const DescribedConfigs& described, BrokerFacts& broker) {
  const auto take = [&](std::string_view key, std::optional<std::string_view> value,
                        int8_t source) {
    if (!value) return;
    if (source == kOfFile) broker.static_configs.emplace(key, *value);
    if (source == kOfBroker || source == kOfAllBrokers) broker.dynamic_configs.emplace(key, *value);
  };
  for (const auto& config : described.configs) {
    if (config.name == kProtocolVersionKey && config.value && broker.kind != BrokerKind::kraft)
      broker.protocol = parse_release(*config.value);
    take(config.name, config.value, config.config_source);
    // The synonyms include a value in the file that a dynamic config overrides.
    for (const auto& synonym : config.synonyms) take(synonym.name, synonym.value, synonym.source);
  }
}

TopicFacts topic_facts_of(const DescribedConfigs& described) {
  TopicFacts topic;
  for (const auto& config : described.configs) {
    const std::string_view value = config.value.value_or("");
    if (config.config_source == kOfTopic) topic.own_configs.emplace(config.name, value);
    if (config.name == "min.insync.replicas")
      topic.min_insync_replicas = number_in<int32_t>(value).value_or(1);
    if (config.name == "message.format.version") topic.message_format = parse_release(value);
  }
  return topic;
}

class ClusterSurvey {
 public:
  ClusterSurvey(BlockingClient& client, ClusterFacts& cluster, std::vector<Gap>& gaps)
      : client_(client), cluster_(cluster), gaps_(gaps) {}

  void run(const Intent& intent) {
    for (BrokerFacts& broker : cluster_.brokers) {
      if (!identify(broker)) continue;
      read_broker_configs(broker);
      read_log_directories(broker);
      if (intent.is_back && broker.kind == BrokerKind::quokka) read_groups(broker.id);
    }
    read_topic_configs();
    read_reassignments();
    if (intent.is_back) {
      read_balancer();
      read_links();
      read_restore();
      read_group_configs();
    }
    find_hidden_topics();
  }

 private:
  // `permission` is the ACL that the request needs.
  void add_gap(std::string subject, const std::string& missing, const Error& failure,
               const std::string& permission) {
    const bool is_denied = failure.code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED ||
                           failure.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    gaps_.push_back(
        {std::move(subject),
         missing + " could not be checked: " + (is_denied ? "permission denied." : failure.message),
         is_denied ? "Use --command-config with a user that has " + permission + "." : ""});
  }

  bool identify(BrokerFacts& broker) {
    ApiVersionsRequest request;
    request.client_software_name = "quokka-tools";
    request.client_software_version = kVersion;
    const auto answer = client_.call<ApiVersionsResponse>(client_.broker(broker.id), request);
    const Status status = outcome_of(answer);
    if (!status) {
      add_gap(subject_of(broker.id), "The release and the configs", status.error(), "");
      return false;
    }
    const std::vector<ApiVersionsResponse::ApiVersion> apis(answer->message.api_keys.begin(),
                                                            answer->message.api_keys.end());
    const auto version_max = [&](ApiKey api) {
      const auto found = std::ranges::find(apis, static_cast<int16_t>(api),
                                           &ApiVersionsResponse::ApiVersion::api_key);
      return found == apis.end() ? -1 : found->max_version;
    };
    // A release below 2.1 or above 3.9 is reported as the nearest unsupported one.
    broker.release = version_max(ApiKey::PRODUCE) >= kProduceVersionOfKafka4
                         ? KafkaRelease{4, 0}
                         : parse_release(kafka_release(apis)).value_or(KafkaRelease{2, 0});
    // Only brokers that use ZooKeeper serve LeaderAndIsr. Among those, only Quokka has version 1 of
    // ConsumerGroupHeartbeat, and only Quokka responds to a query for explanations.
    if (version_max(ApiKey::LEADER_AND_ISR) < 0)
      broker.kind = BrokerKind::kraft;
    else if (version_max(ApiKey::CONSUMER_GROUP_HEARTBEAT) >= 1 || explains(broker.id))
      broker.kind = BrokerKind::quokka;
    else
      broker.kind = BrokerKind::kafka;
    return true;
  }

  bool explains(BrokerId id) {
    DescribeClusterRequest request;
    request.explain_alone = true;
    request.question = "client=preflight";
    const auto answer = client_.call<DescribeClusterResponse>(client_.broker(id), request);
    return answer && answer->message.wall_ms >= 0;
  }

  void read_broker_configs(BrokerFacts& broker) {
    const std::string id = std::to_string(broker.id.value);
    std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources = {
        {kBrokerResource, id, std::nullopt}};
    DescribeConfigsRequest request;
    request.resources = resources;
    request.include_synonyms = true;
    const auto answer = client_.call<DescribeConfigsResponse>(client_.broker(broker.id), request);
    Status status = answer ? Status() : answer.error();
    if (answer) {
      for (const DescribedConfigs& each : answer->message.results) {
        status = outcome_of(each.error_code, each.error_message, "");
        take_broker_configs(each, broker);
      }
    }
    if (status && !broker.protocol && broker.kind != BrokerKind::kraft)
      status = invalid_config(std::string("the broker does not report ") + kProtocolVersionKey);
    if (!status)
      add_gap(subject_of(broker.id), "The protocol version, plugins and other configs",
              status.error(), "DescribeConfigs on the cluster");
  }

  void read_log_directories(BrokerFacts& broker) {
    DescribeLogDirsRequest request;
    request.topics.reset();
    const auto answer = client_.call<DescribeLogDirsResponse>(client_.broker(broker.id), request);
    Status status = outcome_of(answer);
    // Before version 3, a denied request has no error code and lists no directory.
    if (status && answer->message.results.empty())
      status = Error{ErrorCode::CLUSTER_AUTHORIZATION_FAILED, ""};
    if (!status) {
      add_gap(subject_of(broker.id),
              "The state of the log directories, and whether ACLs hide topics or groups,",
              status.error(), kDescribeCluster);
      return;
    }
    for (const auto& directory : answer->message.results) {
      if (directory.error_code != ErrorCode::NONE)
        broker.offline_directories.emplace_back(directory.log_dir);
      for (const auto& topic : directory.topics)
        if (cluster_.view->topic(topic.name) == nullptr) unlisted_topics_.emplace(topic.name);
    }
  }

  void read_groups(BrokerId id) {
    const auto answer = client_.call<ListGroupsResponse>(client_.broker(id), ListGroupsRequest());
    const Status status = outcome_of(answer);
    if (!status) return add_gap(subject_of(id), "The groups", status.error(), kDescribeCluster);
    for (const auto& group : answer->message.groups) {
      const std::string name(group.group_id);
      const bool has_members = group.group_state != "Empty";
      if (group.group_type == "share") cluster_.share_groups.push_back({name, has_members});
      if (group.group_type != "consumer") continue;
      cluster_.consumer_protocol_groups.push_back({name, has_members});
      if (has_members) read_members(id, cluster_.consumer_protocol_groups.back());
    }
  }

  // The members only refine the advice, so a failure is no gap.
  void read_members(BrokerId coordinator, ConsumerProtocolGroup& group) {
    const std::vector<std::string_view> ids = {group.id};
    ConsumerGroupDescribeRequest request;
    request.group_ids = ids;
    const auto answer =
        client_.call<ConsumerGroupDescribeResponse>(client_.broker(coordinator), request);
    if (!answer) return;
    for (const auto& described : answer->message.groups) {
      for (const auto& member : described.members) {
        if (member.member_type == kClassicMember) group.has_classic_members = true;
        if (!member.subscribed_topic_regex.value_or("").empty())
          group.has_regular_expressions = true;
      }
    }
  }

  // Any broker of a release that has group configs knows all of them.
  void read_group_configs() {
    const std::vector<int8_t> types = {kGroupResource};
    ListConfigResourcesRequest request;
    request.resource_types = types;
    for (const BrokerFacts& broker : cluster_.brokers) {
      if (broker.kind != BrokerKind::quokka) continue;
      const auto answer =
          client_.call<ListConfigResourcesResponse>(client_.broker(broker.id), request);
      const Status status = outcome_of(answer);
      if (status.code() == ErrorCode::UNSUPPORTED_VERSION) continue;
      if (!status)
        return add_gap("cluster", "The group configs", status.error(),
                       "DescribeConfigs on the cluster");
      for (const auto& each : answer->message.config_resources)
        cluster_.groups_with_configs.emplace_back(each.resource_name);
      return;
    }
  }

  // Asks a Quokka broker if there is one, because it knows the topic configs of every release.
  void read_topic_configs() {
    const auto best = std::ranges::max_element(cluster_.brokers, {}, &BrokerFacts::kind);
    std::vector<std::string> names;
    cluster_.view->for_each_topic([&](const TopicView& topic) { names.push_back(topic.name); });
    for (size_t first = 0; first < names.size(); first += kTopicsPerRequestMax) {
      std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources;
      for (size_t i = first; i < std::min(names.size(), first + kTopicsPerRequestMax); ++i)
        resources.push_back({kTopicResource, names[i], std::nullopt});
      DescribeConfigsRequest request;
      request.resources = resources;
      const auto answer = client_.call<DescribeConfigsResponse>(client_.broker(best->id), request);
      if (!answer) return add_gap("cluster", "The topic configs", answer.error(), "");
      for (const DescribedConfigs& each : answer->message.results) {
        const std::string topic(each.resource_name);
        if (const Status status = outcome_of(each.error_code, each.error_message, ""); status)
          cluster_.topics[topic] = topic_facts_of(each);
        else if (each.error_code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)  // deleted meanwhile
          add_gap("topic " + topic, "The configs", status.error(), "DescribeConfigs on all topics");
      }
    }
  }

  // Before Kafka 2.4, a reassignment shows only as replicas that are not in sync.
  void read_reassignments() {
    const BrokerId controller = cluster_.view->controller();
    if (!cluster_.view->is_live(controller)) return;
    const auto answer = client_.call<ListPartitionReassignmentsResponse>(
        client_.broker(controller), ListPartitionReassignmentsRequest());
    if (answer.code() == ErrorCode::UNSUPPORTED_VERSION) return;
    const Status status = outcome_of(answer);
    if (!status) return add_gap("cluster", "Reassignments", status.error(), kDescribeCluster);
    for (const auto& topic : answer->message.topics)
      for (const auto& partition : topic.partitions)
        cluster_.reassignments.push_back({std::string(topic.name), partition.partition_index});
  }

  bool has_quokka_controller() const {
    const auto controller =
        std::ranges::find(cluster_.brokers, cluster_.view->controller(), &BrokerFacts::id);
    return controller != cluster_.brokers.end() && controller->kind == BrokerKind::quokka;
  }

  void read_links() {
    if (!has_quokka_controller()) return;
    Result<links::LinksReport> report =
        query_links(client_, {.detail = links::LinkQuery::Detail::stored});
    if (report)
      cluster_.links = std::move(report->links);
    else if (report.code() != ErrorCode::UNSUPPORTED_VERSION)
      add_gap("cluster", "The links", report.error(), kDescribeCluster);
  }

  void read_restore() {
    if (!std::ranges::contains(cluster_.brokers, BrokerKind::quokka, &BrokerFacts::kind)) return;
    Result<Explanations> report = ask_why(client_, {});
    if (report && !report->are_told)
      report = Error{ErrorCode::BROKER_NOT_AVAILABLE,
                     "no Quokka broker reported its state. That needs Describe on the cluster."};
    if (!report)
      return add_gap("cluster", "A restore of ZooKeeper", report.error(), kDescribeCluster);
    cluster_.has_unconfirmed_restore =
        std::ranges::contains(report->problems, "restore-unconfirmed", &Problem::kind);
  }

  void read_balancer() {
    if (!has_quokka_controller()) return;
    Result<BalanceReport> status = query_balancer(client_, BalanceQuery::status);
    if (status)
      cluster_.balancer = *std::move(status);
    else if (status.code() != ErrorCode::UNSUPPORTED_VERSION)
      add_gap("cluster", "The balancer", status.error(), kDescribeCluster);
  }

  // The metadata silently omit the topics that the user may not describe, but the log directories
  // list them. They may also list the remains of deleted topics, which do not matter.
  void find_hidden_topics() {
    if (unlisted_topics_.empty()) return;
    const auto answer = client_.metadata(
        std::vector<std::string>(unlisted_topics_.begin(), unlisted_topics_.end()), false);
    if (!answer) return add_gap("cluster", "Some topics", answer.error(), "");
    for (const auto& topic : answer->message.topics)
      if (topic.error_code == ErrorCode::TOPIC_AUTHORIZATION_FAILED)
        add_gap("topic " + std::string(topic.name.value_or("")), "The partitions and configs",
                {topic.error_code, ""}, "Describe and DescribeConfigs on all topics");
  }

  BlockingClient& client_;
  ClusterFacts& cluster_;
  std::vector<Gap>& gaps_;
  std::set<std::string> unlisted_topics_;  // in a log directory, but not in the metadata
};

}  // namespace

void survey_cluster(BlockingClient& client, const Intent& intent, Facts& facts) {
  const auto metadata = client.persist([&]() -> Result<Answer<MetadataResponse>> {
    auto answer = client.metadata(std::nullopt, false);
    if (answer && answer->message.brokers.empty())
      return Error{ErrorCode::LEADER_NOT_AVAILABLE, "the broker has no metadata yet"};
    return answer;
  });
  if (!metadata) {
    facts.gaps.push_back({"cluster",
                          "The cluster could not be checked: " + metadata.error().message,
                          "Check --bootstrap-server and --command-config."});
    return;
  }
  ClusterFacts& cluster = facts.cluster.emplace();
  cluster.id = metadata->message.cluster_id.value_or("");
  cluster.view = view_of(metadata->message);
  for (const auto& each : metadata->message.brokers)
    cluster.brokers.push_back(
        {each.node_id, {std::string(each.host), static_cast<uint16_t>(each.port)}});
  std::ranges::sort(cluster.brokers, {}, &BrokerFacts::id);
  ClusterSurvey(client, cluster, facts.gaps).run(intent);
}

}  // namespace quokka::preflight_tool
