// doctor: checks a whole cluster and its machines, and recommends fixes. It uses only the Kafka
// protocol, so it also works with Apache Kafka brokers. Quokka brokers report additional findings.
#include <algorithm>
#include <iostream>

#include "coord/causes/broker_causes.h"
#include "coord/causes/partition_causes.h"
#include "coord/causes/problem_text.h"
#include "coord/causes/setting_causes.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/describe_log_dirs.h"
#include "tools/cli/client_tool.h"
#include "tools/commands/doctor_balancer.h"
#include "tools/commands/explanations.h"
#include "tools/commands/metadata_view.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace doctor_tool {
namespace {

constexpr int8_t kTopicResource = 2, kBrokerResource = 4;
constexpr size_t kTopicsAtOnce = 500;

ToolUsage usage() {
  return {"doctor",
          "Checks a cluster for problems and risks, and suggests fixes. The exit status is 1 if it "
          "finds errors.",
          {bootstrap_server_option(), command_config_option()}};
}

using Settings = std::map<std::string, std::string>;  // by key

class Examination {
 public:
  explicit Examination(BlockingClient& client) : client_(client) {}

  Status run() {
    const auto metadata = client_.await_metadata(std::nullopt);
    if (!metadata) return metadata.error();
    view_ = view_of(metadata->message);
    if (!view_->is_live(view_->controller())) add(explain_missing_controller());
    if (const Status asked = ask_brokers(); !asked) return asked;
    look_at_addresses(metadata->message);
    look_at_settings();
    look_at_topics();
    if (std::ranges::contains(reachable_, view_->controller()))
      for (Problem& each : find_balancer_problems(client_)) add(std::move(each));
    // Leaderships stay away from these brokers on purpose, and balancing would not change that.
    if (has_finding("broker-suspected") || has_finding("disk-hangs") ||
        has_finding("broker-flapping"))
      std::erase_if(problems_, [](const Problem& each) { return each.kind == "lopsided"; });
    put_in_order(problems_);
    return {};
  }

  const Problems& problems() const { return problems_; }
  size_t brokers() const { return view_->brokers().size(); }

 private:
  void add(Problem problem) { problems_.push_back(std::move(problem)); }

  // An empty `subject` matches all.
  bool has_finding(std::string_view kind, std::string_view subject = {}) const {
    return std::ranges::any_of(problems_, [&](const Problem& each) {
      return each.kind == kind && (subject.empty() || each.subject == subject);
    });
  }

  // Clients connect to the address that a broker advertises (advertised.listeners), not to the
  // bootstrap address.
  void look_at_addresses(const MetadataResponse& metadata) {
    for (const auto& each : metadata.brokers) {
      // A suspect would only delay the doctor, and its address is not the problem.
      if (has_finding("broker-suspected", brokers_text({each.node_id}))) continue;
      const Result<BlockingConnection*> connection = client_.broker(each.node_id);
      if (!connection)
        add(explain_unreachable(each.node_id, each.host, each.port, connection.error()));
      else if (const Status served = look_at_disks(each.node_id, **connection); !served)
        add({"unreachable", Severity::error, brokers_text({each.node_id}), std::nullopt,
             "The broker accepts connections but served no request, so it was not checked: " +
                 served.error().message + ".",
             "If a client-refused finding names this broker, follow that. Otherwise read its "
             "log."});
      else
        reachable_.push_back(each.node_id);
    }
  }

  // Fails if the broker closes the connection. A broker does that when it has no room for clients.
  Status look_at_disks(BrokerId id, BlockingConnection& broker) {
    if (!broker.serves(ApiKey::DESCRIBE_LOG_DIRS)) return {};
    DescribeLogDirsRequest request;  // names no topics, so only directories are returned
    const auto answer =
        broker.call<DescribeLogDirsResponse>(request, client_.settings().request_timeout);
    if (!answer) return answer.code() == ErrorCode::NETWORK_EXCEPTION ? answer.error() : Status();
    for (const auto& each : answer->message.results) {
      const LogDirectoryFacts facts{id, std::string(each.log_dir),
                                    each.error_code != ErrorCode::NONE, each.total_bytes,
                                    each.usable_bytes};
      if (std::optional<Problem> problem = quokka::explain(facts)) add(*std::move(problem));
    }
    return {};
  }

  // Returns the configs of the resources, by resource name. The result is empty if the broker does
  // not return them. Passwords have an empty value.
  static std::map<std::string, Settings> settings_of(BlockingConnection& broker, int8_t type,
                                                     const std::vector<std::string>& names,
                                                     const std::vector<std::string>& keys,
                                                     Duration timeout) {
    const std::vector<std::string_view> wanted(keys.begin(), keys.end());
    std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources;
    for (const std::string& each : names) resources.push_back({type, each, wanted});
    DescribeConfigsRequest request;
    request.resources = resources;
    std::map<std::string, Settings> settings;
    const auto answer = broker.call<DescribeConfigsResponse>(request, timeout);
    if (!answer) return settings;
    for (const auto& resource : answer->message.results)
      for (const auto& each : resource.configs)
        if (each.value || each.is_sensitive)
          settings[std::string(resource.resource_name)][std::string(each.name)] =
              each.value.value_or("");
    return settings;
  }

  enum class Software { kafka, quokka, development_build };

  // Apache Kafka, which has no HTTP port, skips the tagged fields of this request.
  Software software_of(BlockingConnection& broker) const {
    DescribeClusterRequest request;
    request.explain_alone = true;
    request.question = "client=doctor";
    const auto answer =
        broker.call<DescribeClusterResponse>(request, client_.settings().request_timeout);
    if (!answer || answer->message.wall_ms < 0) return Software::kafka;
    return answer->message.is_development_build ? Software::development_build : Software::quokka;
  }

  void look_at_settings() {
    BrokerSettings brokers;
    std::vector<BrokerId> with_open_port, development_builds;
    for (const BrokerId id : reachable_) {
      const Result<BlockingConnection*> broker = client_.broker(id);
      const std::string name = std::to_string(id.value);
      if (!broker) continue;
      brokers[id] = settings_of(**broker, kBrokerResource, {name}, settings_with_risks(),
                                client_.settings().request_timeout)[name];
      const Software software = software_of(**broker);
      if (has_open_http_port(brokers[id]) && software != Software::kafka)
        with_open_port.push_back(id);
      if (software == Software::development_build) development_builds.push_back(id);
    }
    if (!development_builds.empty()) add(risk_of_development_build(development_builds));
    if (!with_open_port.empty()) add(risk_of_open_http_port(with_open_port));
    const bool has_offsets_topic = view_->topic(kGroupMetadataTopic) != nullptr;
    if (reachable_.size() == view_->brokers().size())
      for (Problem& each : risks_of_settings(brokers, has_offsets_topic)) add(std::move(each));
  }

  void look_at_topics() {
    std::vector<std::string> names;
    view_->for_each_topic([&](const TopicView& topic) { names.push_back(topic.name); });
    std::ranges::sort(names);
    std::vector<TopicSafety> topics;
    for (size_t at = 0; at < names.size(); at += kTopicsAtOnce) {
      const std::vector<std::string> some(
          names.begin() + static_cast<std::ptrdiff_t>(at),
          names.begin() + static_cast<std::ptrdiff_t>(std::min(names.size(), at + kTopicsAtOnce)));
      const Result<BlockingConnection*> broker = client_.any_broker();
      if (!broker) return;
      auto settings = settings_of(**broker, kTopicResource, some,
                                  {"min.insync.replicas", "unclean.leader.election.enable",
                                   "cleanup.policy", "retention.ms", "retention.bytes"},
                                  client_.settings().request_timeout);
      for (const std::string& name : some) {
        TopicSafety& topic = topics.emplace_back();
        topic.topic = name;
        topic.replicas = SIZE_MAX;
        for (const PartitionView& each : view_->topic(name)->partitions)
          topic.replicas = std::min(topic.replicas, each.replicas.size());
        topic.min_insync_replicas =
            number_in<int32_t>(settings[name]["min.insync.replicas"]).value_or(1);
        topic.has_unclean_elections = settings[name]["unclean.leader.election.enable"] == "true";
        // The values are empty if the user may not describe the topic's configs.
        const auto is_unlimited = [&](const char* key) {
          return number_in<int64_t>(settings[name][key]).value_or(-1) < 0;
        };
        topic.keeps_all_records =
            is_unlimited("retention.ms") && is_unlimited("retention.bytes") &&
            settings[name]["cleanup.policy"].find("compact") == std::string::npos;
      }
    }
    for (Problem& each : risks_of_topics(topics, view_->brokers().size())) add(std::move(each));
  }

  Status ask_brokers() {
    Result<Explanations> told = ask_why(client_, {});
    if (!told) return told.error();
    for (Problem& each : told->problems) add(std::move(each));
    if (told->are_told) return {};
    warn(
        "No broker tells the causes of troubles: all run Apache Kafka, or you may not describe the "
        "cluster. Only what the metadata show is "
        "reported.");
    view_->for_each_topic([this](const TopicView& topic) {
      for (const PartitionView& each : topic.partitions) {
        const TopicPartition name{topic.name, each.index};
        if (!view_->is_live(each.leader)) {
          add(explain_offline(name, each, *view_, std::nullopt));
        } else if (each.isr.size() < each.replicas.size()) {
          add(quokka::explain(UnderReplicated{
              name, each.leader, each.isr.size(), 0, false, {}, missing_replicas(*view_, each)}));
        }
      }
    });
    return {};
  }

  BlockingClient& client_;
  ClusterViewPtr view_;
  std::vector<BrokerId> reachable_;
  Problems problems_;
};

Status run(const Options&, BlockingClient& patient) {
  BlockingClient client(impatient(patient.settings()), warn);
  Examination examination(client);
  if (const Status done = examination.run(); !done) return done;
  const Problems& problems = examination.problems();
  std::cout << text_of(problems, client.wall_now());
  const auto errors = std::ranges::count(problems, Severity::error, &Problem::severity);
  std::cout << "Brokers: " << examination.brokers() << ". Findings: " << problems.size()
            << ", of which errors: " << errors << ".\n";
  if (errors > 0)
    return Error{ErrorCode::UNKNOWN_SERVER_ERROR, "The cluster has errors; see above."};
  return {};
}

}  // namespace
}  // namespace doctor_tool

int doctor(const std::vector<std::string>& arguments) {
  namespace tool = doctor_tool;
  return run_client_tool({tool::usage(), no_mistake, tool::run}, arguments);
}

}  // namespace quokka
