// kafka-topics: creates, lists, describes, alters and deletes topics.
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <set>

#include "protocol/base/topic_name.h"
#include "protocol/client/blocking_client.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/describe_topic_partitions.h"
#include "protocol/messages/list_partition_reassignments.h"
#include "tools/cli/client_settings.h"
#include "tools/cli/old_zookeeper.h"
#include "tools/cli/options.h"
#include "tools/cli/tool_properties.h"
#include "tools/cli/topic_filter.h"
#include "tools/commands/tools.h"
#include "tools/commands/topic_error.h"
#include "tools/commands/topic_text.h"

namespace quokka {
namespace kafka_topics_tool {
namespace {

constexpr int8_t kTopicResource = 2;
constexpr int8_t kDefaultConfigSource = 5;

ToolUsage usage() {
  return {"kafka-topics",
          "Creates, alters, deletes, lists and describes topics.",
          {{"bootstrap-server", Argument::TEXT, "REQUIRED: The brokers to connect to, as a comma-separated list of host:port."},
           {"command-config", Argument::TEXT, "Properties file with client configs, such as those for TLS and SASL."},
           {"list", Argument::NONE, "List all available topics."},
           {"create", Argument::NONE, "Create a new topic."},
           {"delete", Argument::NONE, "Delete a topic."},
           {"alter", Argument::NONE, "Increase the number of partitions. Use kafka-configs to alter configs."},
           {"describe", Argument::NONE, "List details for the given topics."},
           {"topic", Argument::TEXT, "The topic. Except with --create, it may be a regular expression."},
           {"topic-id", Argument::TEXT, "The id of the topic to describe."},
           {"config", Argument::TEXTS, "A config of the new topic, as name=value. May be repeated."},
           {"delete-config", Argument::TEXTS, "Not supported with --bootstrap-server: use kafka-configs."},
           {"partitions", Argument::INTEGER, "The number of partitions. Default for --create: the broker's num.partitions."},
           {"replication-factor", Argument::INTEGER, "The number of replicas of each partition. Default: the broker's default.replication.factor."},
           {"replica-assignment", Argument::TEXT, "The brokers of each partition: 1:2,2:3 puts partition 0 on brokers 1 and 2, and partition 1 on brokers 2 and 3."},
           {"under-replicated-partitions", Argument::NONE, "Describe only partitions with a replica that is not in the ISR."},
           {"unavailable-partitions", Argument::NONE, "Describe only partitions whose leader is not available."},
           {"under-min-isr-partitions", Argument::NONE, "Describe only partitions whose ISR is smaller than min.insync.replicas."},
           {"at-min-isr-partitions", Argument::NONE, "Describe only partitions whose ISR has exactly min.insync.replicas members."},
           {"topics-with-overrides", Argument::NONE, "Describe only topics that override a config."},
           {"if-exists", Argument::NONE, "Alter, delete or describe only if the topic exists."},
           {"if-not-exists", Argument::NONE, "Create only if the topic does not exist."},
           {"exclude-internal", Argument::NONE, "Exclude internal topics from --list and --describe."},
           {"partition-size-limit-per-response", Argument::INTEGER, "Accepted for compatibility, and ignored."},
           {"zookeeper", Argument::TEXT, "DEPRECATED: use --bootstrap-server. The ZooKeeper ensemble in which the brokers are looked up."},
           {"force", Argument::NONE, "Accepted for compatibility, and ignored."},
           {"disable-rack-aware", Argument::NONE, "Accepted for compatibility, and ignored."}}};
}

// An error a broker answered, with the broker's words if it has any.
Error answered(ErrorCode code, std::optional<std::string_view> message, const std::string& about) {
  std::string text = message && !message->empty() ? std::string(*message) : about + ": " + std::string(name(code));
  return Error{code, std::move(text)};
}

using Assignment = std::vector<std::vector<BrokerId>>;

Result<Assignment> parse_assignment(const std::string& text) {
  Assignment assignment;
  size_t at = 0;
  while (at <= text.size()) {
    const size_t comma = std::min(text.find(',', at), text.size());
    std::vector<BrokerId> brokers;
    for (size_t from = at; from <= comma;) {
      const size_t colon = std::min(text.find(':', from), comma);
      const std::string word = text.substr(from, colon - from);
      char* end = nullptr;
      const long id = std::strtol(word.c_str(), &end, 10);
      if (word.empty() || (*end != '\0' && *end != ' ')) return invalid_request("'" + word + "' in --replica-assignment is not a broker's id");
      const BrokerId broker(static_cast<int32_t>(id));
      if (std::ranges::count(brokers, broker) > 0) {
        return invalid_request("Partition replica lists may not contain duplicate entries: " + word);
      }
      brokers.push_back(broker);
      from = colon + 1;
    }
    if (!assignment.empty() && brokers.size() != assignment.front().size()) {
      std::string ids;
      for (const BrokerId broker : brokers) ids += (ids.empty() ? "" : ", ") + std::to_string(broker.value);
      return invalid_request("Partition " + std::to_string(assignment.size()) + " has different replication factor: [" + ids + "]");
    }
    assignment.push_back(std::move(brokers));
    at = comma + 1;
  }
  return assignment;
}

class TopicsTool {
 public:
  TopicsTool(const Options& options, BlockingClient& client) : options_(options), client_(client) {}

  Status run() {
    if (options_.has("create")) return create();
    if (options_.has("alter")) return alter();
    if (options_.has("delete")) return remove();
    if (options_.has("list")) return list();
    return describe_topics();
  }

 private:
  Status create() {
    const std::string topic = *options_.text("topic");
    const auto assignment = assignment_asked();
    if (!assignment.ok()) return assignment.error();
    std::vector<std::pair<std::string, std::string>> pairs;
    if (Status status = parse_configs(pairs); !status.ok()) return status;
    if (has_collision_characters(topic)) {
      std::cout << "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. To avoid "
                   "issues it is best to use either, but not both.\n";
    }
    const int64_t partitions = options_.number("partitions").value_or(-1);
    const int64_t replicas = options_.number("replication-factor").value_or(-1);
    if (options_.has("replication-factor") && (replicas < 1 || replicas > INT16_MAX)) {
      return invalid_request("The replication factor must be between 1 and 32767 inclusive");
    }
    if (options_.has("partitions") && partitions < 1) return invalid_request("The partitions must be greater than 0");

    CreateTopicsRequest::CreatableTopic wanted;
    wanted.name = topic;
    wanted.num_partitions = static_cast<int32_t>(partitions);
    wanted.replication_factor = static_cast<int16_t>(replicas);
    std::vector<CreateTopicsRequest::CreatableTopic::CreatableTopicConfig> configs;
    for (const auto& [key, value] : pairs) configs.push_back({key, value});
    wanted.configs = configs;
    std::vector<CreateTopicsRequest::CreatableTopic::CreatableReplicaAssignment> assigned;
    for (size_t i = 0; i < assignment->size(); ++i) assigned.push_back({PartitionIndex(static_cast<int32_t>(i)), (*assignment)[i]});
    wanted.assignments = assigned;
    std::vector<CreateTopicsRequest::CreatableTopic> topics{wanted};
    CreateTopicsRequest request;
    request.topics = topics;
    request.timeout_ms = client_.settings().request_timeout_ms();
    const auto answer = client_.call_controller<CreateTopicsResponse>(request, [](const auto& response) { return says_elsewhere(response.topics); });
    if (!answer.ok()) return answer.error();
    for (const auto& result : answer->message.topics) {
      if (result.error_code == ErrorCode::TOPIC_ALREADY_EXISTS && options_.has("if-not-exists")) return {};
      if (result.error_code == ErrorCode::TOPIC_ALREADY_EXISTS && !result.error_message) return Error{result.error_code, "Topic '" + topic + "' already exists."};
    }
    if (Status status = first_error(answer->message.topics); !status.ok()) return status;
    std::cout << "Created topic " << topic << ".\n";
    return {};
  }

  // Of a response that names what was done topic by topic.
  static bool says_elsewhere(const auto& results) {
    return std::ranges::any_of(results, [](const auto& result) { return result.error_code == ErrorCode::NOT_CONTROLLER; });
  }
  static Status first_error(const auto& results) {
    for (const auto& result : results) {
      if (result.error_code == ErrorCode::NONE) continue;
      const std::optional<std::string_view> topic(result.name);
      return answered(result.error_code, result.error_message, "topic " + std::string(topic.value_or("")));
    }
    return {};
  }

  // Empty without --replica-assignment.
  Result<Assignment> assignment_asked() const {
    const std::string text = options_.text_or("replica-assignment", "");
    return text.empty() ? Assignment() : parse_assignment(text);
  }

  Status parse_configs(std::vector<std::pair<std::string, std::string>>& pairs) const {
    const auto trimmed = [](const std::string& text) {
      const size_t begin = text.find_first_not_of(" \t");
      return begin == std::string::npos ? std::string() : text.substr(begin, text.find_last_not_of(" \t") + 1 - begin);
    };
    for (const std::string& word : options_.texts("config")) {
      const size_t equals = word.find('=');
      const std::string value = equals == std::string::npos ? "" : word.substr(equals + 1);
      if (equals == 0 || value.empty() || value.find('=') != std::string::npos) {
        return invalid_request("requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\".");
      }
      pairs.emplace_back(trimmed(word.substr(0, equals)), trimmed(value));
    }
    return {};
  }

  Result<Answer<MetadataResponse>> all_topics() {
    return client_.persist([this] { return client_.metadata(std::nullopt, false); });
  }

  // Names of the topics that --topic asks for, sorted; all without it.
  Result<std::vector<std::string>> chosen_topics(bool must_exist) {
    const auto answer = all_topics();
    if (!answer.ok()) return answer.error();
    const auto wanted = options_.text("topic");
    const auto filter = TopicFilter::of_list(wanted.value_or(".*"));
    if (!filter.ok()) return filter.error();
    const auto topics = filter->topics_in(answer->message, options_.has("exclude-internal"));
    if (!topics.ok()) return topics.error();
    if (topics->empty() && wanted && !wanted->empty() && must_exist) return invalid_request("Topic '" + *wanted + "' does not exist as expected");
    return std::vector<std::string>(topics->begin(), topics->end());
  }

  Status list() {
    const auto topics = chosen_topics(false);
    if (!topics.ok()) return topics.error();
    for (const std::string& topic : *topics) std::cout << topic << "\n";
    if (topics->empty()) std::cout << "\n";  // as Kafka's tool
    return {};
  }

  Status alter() {
    const auto assignment = assignment_asked();
    if (!assignment.ok()) return assignment.error();
    const auto topics = chosen_topics(!options_.has("if-exists"));
    if (!topics.ok()) return topics.error();
    if (topics->empty()) return {};
    const auto metadata = client_.metadata(*topics, false);
    if (!metadata.ok()) return metadata.error();
    using Topic = CreatePartitionsRequest::CreatePartitionsTopic;
    std::vector<std::vector<Topic::CreatePartitionsAssignment>> assigned(topics->size());
    std::vector<Topic> wanted;
    for (size_t i = 0; i < topics->size(); ++i) {
      Topic& topic = wanted.emplace_back();
      topic.name = (*topics)[i];
      topic.count = static_cast<int32_t>(*options_.number("partitions"));
      topic.assignments.reset();
      if (assignment->empty()) continue;
      // The brokers of the partitions there are stand first and are left out.
      for (size_t p = partitions_of(metadata->message, (*topics)[i]); p < assignment->size(); ++p) assigned[i].push_back({(*assignment)[p]});
      topic.assignments = assigned[i];
    }
    CreatePartitionsRequest request;
    request.topics = wanted;
    request.timeout_ms = client_.settings().request_timeout_ms();
    const auto answer = client_.call_controller<CreatePartitionsResponse>(request, [](const auto& response) { return says_elsewhere(response.results); });
    return answer.ok() ? first_error(answer->message.results) : Status(answer.error());
  }

  static size_t partitions_of(const MetadataResponse& metadata, const std::string& topic_name) {
    for (const auto& topic : metadata.topics) {
      if (topic.name == topic_name) return topic.partitions.size();
    }
    return 0;
  }

  Status remove() {
    const auto topics = chosen_topics(!options_.has("if-exists"));
    if (!topics.ok()) return topics.error();
    if (topics->empty()) return {};
    std::vector<std::string_view> names(topics->begin(), topics->end());
    std::vector<DeleteTopicsRequest::DeleteTopicState> states;
    for (const std::string& topic : *topics) states.push_back({topic, {}});
    // Version 6 names topics in another field; both cannot be filled.
    const auto version = client_.persist([this]() -> Result<int16_t> {
      const auto controller = client_.controller();
      if (!controller.ok()) return controller.error();
      return (*controller)->version_of(ApiKey::DELETE_TOPICS, 1, DeleteTopicsRequest::kVersionMax);
    });
    if (!version.ok()) return version.error();
    DeleteTopicsRequest request;
    request.timeout_ms = client_.settings().request_timeout_ms();
    if (*version >= 6) {
      request.topics = states;
    } else {
      request.topic_names = names;
    }
    const auto answer = client_.call_controller<DeleteTopicsResponse>(request, [](const auto& response) { return says_elsewhere(response.responses); });
    return answer.ok() ? first_error(answer->message.responses) : Status(answer.error());
  }

  // The id of --topic-id; nullopt without one, and for the id of no topic, which Kafka takes for none.
  Result<std::optional<Uuid>> id_asked() const {
    const auto text = options_.text("topic-id");
    if (!text) return std::optional<Uuid>();
    const auto id = Uuid::parse(*text);
    if (!id) {
      return invalid_request("Input string `" + *text + "` decoded as " + std::to_string(text->size() * 6 / 8) +
                             " bytes, which is not equal to the expected 16 bytes of a base64-encoded UUID");
    }
    return id->is_zero() ? std::optional<Uuid>() : id;
  }

  Status describe_topics() {
    const auto id = id_asked();
    if (!id.ok()) return id.error();
    std::optional<std::vector<std::string>> topics;  // nullopt: all, to find the one with the id
    if (!*id) {
      auto chosen = chosen_topics(!options_.has("if-exists"));
      if (!chosen.ok()) return chosen.error();
      if (chosen->empty()) return {};
      topics = std::move(*chosen);
    }
    const auto metadata = client_.persist([&] { return client_.metadata(topics, false); });
    if (!metadata.ok()) return metadata.error();
    std::vector<DescribedTopic> described;
    std::set<BrokerId> live;
    for (const auto& broker : metadata->message.brokers) live.insert(broker.node_id);
    for (const auto& topic : metadata->message.topics) {
      if (*id && topic.topic_id != **id) continue;
      if (topic.error_code != ErrorCode::NONE && topic.partitions.empty()) {
        return answered(topic.error_code, std::nullopt, "topic " + std::string(topic.name.value_or("")));
      }
      described.push_back(described_topic(topic));
    }
    if (*id && described.empty() && !options_.has("if-exists")) return invalid_request("TopicId '" + (*id)->str() + "' does not exist as expected");
    std::ranges::sort(described, {}, &DescribedTopic::name);
    if (Status status = add_configs(described); !status.ok()) return status;
    if (Status status = add_reassignments(described); !status.ok()) return status;
    if (Status status = add_eligibility(described); !status.ok()) return status;
    DescribeChoice choice;
    choice.under_replicated = options_.has("under-replicated-partitions");
    choice.unavailable = options_.has("unavailable-partitions");
    choice.under_min_isr = options_.has("under-min-isr-partitions");
    choice.at_min_isr = options_.has("at-min-isr-partitions");
    choice.topics_with_overrides = options_.has("topics-with-overrides");
    for (const DescribedTopic& topic : described) std::cout << describe(topic, choice, live);
    return {};
  }

  static DescribedTopic described_topic(const MetadataResponse::MetadataResponseTopic& topic) {
    DescribedTopic result{std::string(topic.name.value_or("")), topic.topic_id, {}, {}, 1};
    for (const auto& partition : topic.partitions) {
      DescribedPartition described;
      described.index = partition.partition_index;
      if (partition.leader_id.value >= 0) described.leader = partition.leader_id;
      described.replicas.assign(partition.replica_nodes.begin(), partition.replica_nodes.end());
      described.isr.assign(partition.isr_nodes.begin(), partition.isr_nodes.end());
      result.partitions.push_back(std::move(described));
    }
    std::ranges::sort(result.partitions, {}, &DescribedPartition::index);
    return result;
  }

  Status add_configs(std::vector<DescribedTopic>& topics) {
    const auto broker = client_.any_broker();
    if (!broker.ok()) return broker.error();
    if (!(*broker)->serves(ApiKey::DESCRIBE_CONFIGS) || topics.empty()) return {};
    std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources;
    for (const DescribedTopic& topic : topics) resources.push_back({kTopicResource, topic.name, std::nullopt});
    DescribeConfigsRequest request;
    request.resources = resources;
    const auto answer = (*broker)->call<DescribeConfigsResponse>(request, client_.settings().request_timeout, DescribeConfigsRequest::kVersionMax, 1);
    if (!answer.ok()) return answer.error();
    for (const auto& result : answer->message.results) {
      const auto topic = std::ranges::find(topics, result.resource_name, &DescribedTopic::name);
      if (topic == topics.end()) continue;
      if (result.error_code != ErrorCode::NONE) return answered(result.error_code, result.error_message, "configuration of topic " + topic->name);
      for (const auto& config : result.configs) {
        const std::string value(config.value.value_or("null"));
        if (config.config_source != kDefaultConfigSource) topic->overrides.emplace_back(config.name, value);
        if (config.name == "min.insync.replicas") topic->min_insync_replicas = static_cast<int32_t>(std::strtol(value.c_str(), nullptr, 10));
      }
    }
    return {};
  }

  // `topics` is sorted by name. Only an under-replicated partition can have eligible leader replicas.
  Status add_eligibility(std::vector<DescribedTopic>& topics) {
    std::vector<DescribeTopicPartitionsRequest::TopicRequest> wanted;
    for (const DescribedTopic& topic : topics) {
      const auto lacks_replica = [](const DescribedPartition& each) { return each.isr.size() < each.replicas.size(); };
      if (std::ranges::any_of(topic.partitions, lacks_replica)) wanted.push_back({topic.name});
    }
    if (wanted.empty()) return {};
    const auto broker = client_.any_broker();
    if (!broker.ok()) return broker.error();
    if (!(*broker)->serves(ApiKey::DESCRIBE_TOPIC_PARTITIONS)) return {};
    DescribeTopicPartitionsRequest request;
    request.topics = wanted;
    for (TopicPartition cursor;;) {
      const auto page = (*broker)->call<DescribeTopicPartitionsResponse>(request, client_.settings().request_timeout, 0, 0);
      if (!page.ok()) return page.error();
      for (const auto& listed : page->message.topics) {
        const auto topic = std::ranges::lower_bound(topics, listed.name.value_or(""), {}, &DescribedTopic::name);
        if (topic == topics.end() || topic->name != listed.name) continue;
        for (const auto& each : listed.partitions) {
          const auto partition = std::ranges::lower_bound(topic->partitions, each.partition_index, {}, &DescribedPartition::index);
          if (partition == topic->partitions.end() || partition->index != each.partition_index) continue;
          if (const auto& ids = each.eligible_leader_replicas) partition->eligibility.eligible.assign(ids->begin(), ids->end());
          if (const auto& ids = each.last_known_elr) partition->eligibility.last_known.assign(ids->begin(), ids->end());
        }
      }
      const auto& next = page->message.next_cursor;
      if (!next || TopicPartition{std::string(next->topic_name), next->partition_index} <= cursor) return {};
      cursor = {std::string(next->topic_name), next->partition_index};
      request.cursor = {cursor.topic, cursor.partition};
    }
  }

  Status add_reassignments(std::vector<DescribedTopic>& topics) {
    const auto controller = client_.controller();
    // An operator needs the partitions most during an outage, so they are described without the controller too.
    const auto go_on_without = [](const Error& error) {
      warn("Reassignments are not shown, so their new replicas count as ordinary ones: " + error.message);
      return Status();
    };
    if (!controller.ok()) return go_on_without(controller.error());
    if (!(*controller)->serves(ApiKey::LIST_PARTITION_REASSIGNMENTS)) return {};
    ListPartitionReassignmentsRequest request;
    request.timeout_ms = client_.settings().request_timeout_ms();
    const auto answer = (*controller)->call<ListPartitionReassignmentsResponse>(request, client_.settings().request_timeout);
    // A controller with too many connections closes this one only now.
    if (!answer.ok()) return answer.code() == ErrorCode::NETWORK_EXCEPTION ? go_on_without(answer.error()) : answer.error();
    for (const auto& under_way : answer->message.topics) {
      const auto topic = std::ranges::find(topics, under_way.name, &DescribedTopic::name);
      if (topic == topics.end()) continue;
      for (const auto& moving : under_way.partitions) {
        const auto partition = std::ranges::find(topic->partitions, moving.partition_index, &DescribedPartition::index);
        if (partition == topic->partitions.end()) continue;
        partition->reassignment = DescribedPartition::Reassignment{{moving.replicas.begin(), moving.replicas.end()},
                                                                   {moving.adding_replicas.begin(), moving.adding_replicas.end()},
                                                                   {moving.removing_replicas.begin(), moving.removing_replicas.end()}};
      }
    }
    return {};
  }

  const Options& options_;
  BlockingClient& client_;
};

constexpr const char* kActions[] = {"list", "describe", "create", "alter", "delete"};

// Which options a tool's action leaves no use for.
std::optional<std::string> conflict_in(const Options& options) {
  struct Rule {
    const char* option;
    std::vector<const char*> actions;  // it goes with these only
    std::vector<std::string> others;   // and not beside these options
  };
  const std::vector<std::string> filters{"under-replicated-partitions", "under-min-isr-partitions", "at-min-isr-partitions", "unavailable-partitions"};
  std::vector<Rule> rules{{"config", {"create", "alter"}, {}},
                          {"delete-config", {"alter"}, {"bootstrap-server"}},
                          {"partitions", {"create", "alter"}, {}},
                          {"replication-factor", {"create"}, {}},
                          {"replica-assignment", {"create", "alter"}, {}},
                          {"topic-id", {"describe"}, {}},
                          {"if-exists", {"alter", "delete", "describe"}, {}},
                          {"if-not-exists", {"create"}, {}},
                          {"exclude-internal", {"list", "describe"}, {}}};
  for (const std::string& filter : filters) rules.push_back({filter.c_str(), {"describe"}, {"topics-with-overrides"}});
  rules.push_back({"topics-with-overrides", {"describe"}, filters});
  if (options.has("create")) rules.push_back({"replica-assignment", {"create"}, {"partitions", "replication-factor"}});
  for (const auto& [option, actions, others] : rules) {
    std::vector<std::string> excluded = others;
    for (const char* action : kActions) {
      if (std::ranges::none_of(actions, [&](std::string_view allowed) { return allowed == action; })) excluded.insert(excluded.begin(), action);
    }
    if (auto conflict = options.conflict(option, excluded)) return conflict;
  }
  return std::nullopt;
}

// What is wrong with the combination of options, if anything.
std::optional<std::string> mistake_in(const Options& options) {
  if (std::ranges::count_if(kActions, [&](const char* action) { return options.has(action); }) != 1) {
    return "Command must include exactly one action: --list, --describe, --create, --alter or --delete";
  }
  if (!options.has("bootstrap-server") && !options.has("zookeeper")) return "--bootstrap-server must be specified";
  if (options.has("describe") && options.has("if-exists") && !options.has("topic") && !options.has("topic-id")) {
    return "--topic or --topic-id is required to describe a topic";
  }
  if (!options.has("list") && !options.has("describe") && !options.has("topic")) return "Missing required argument \"[topic]\"";
  if (options.has("alter") && options.has("config")) {
    return "Option combination \"[[bootstrap-server], [config]]\" can't be used with option \"[alter]\" (the kafka-configs CLI supports altering "
           "topic configs with a --bootstrap-server option)";
  }
  if (options.has("alter") && !options.has("partitions")) return "Missing required argument \"[partitions]\"";
  return conflict_in(options);
}

int failed(const Error& error) {
  const TopicErrorText text = topic_error_text(error, have_same_destination(STDOUT_FILENO, STDERR_FILENO));
  std::cout << text.out << std::flush;
  std::cerr << text.error;
  return 1;
}

Result<BlockingClientSettings> settings_of(const Options& options) {
  const auto properties = client_properties_of(options, "command-config", "");
  if (!properties.ok()) return properties.error();
  const auto servers = servers_of(options);
  if (!servers.ok()) return servers.error();
  return client_settings(*servers, *properties, "quokka-topics");
}

int run(const std::vector<std::string>& arguments) {
  Options options;
  if (const auto code = take_options(usage(), arguments, mistake_in, options)) return *code;
  auto settings = settings_of(options);
  if (!settings.ok()) return refuse(settings.error());
  if (options.has("describe") && options.has("if-exists") && options.has("topic") && options.has("topic-id")) {
    std::cout << "Only topic id will be used when both --topic and --topic-id are specified and topicId is not Uuid.ZERO_UUID\n";
  }
  BlockingClient client(std::move(*settings), warn);
  if (Status status = TopicsTool(options, client).run(); !status.ok()) return failed(status.error());
  std::cout << std::flush;
  return std::cout.good() ? 0 : 1;
}

}  // namespace
}  // namespace kafka_topics_tool

int kafka_topics(const std::vector<std::string>& arguments) { return kafka_topics_tool::run(arguments); }

}  // namespace quokka
