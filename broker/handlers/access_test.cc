// With an authorizer and no ACLs, only super users may do anything: every API rejects requests with
// its own error code, and listings are empty. Granting the ACL that an API needs allows its
// requests.
#include <gtest/gtest.h>

#include <cstdlib>
#include <cstring>
#include <fstream>
#include <functional>
#include <set>
#include <sstream>

#include "broker/handlers/dispatch.h"
#include "broker/handlers/testing/broker_for_test.h"
#include "broker/peers/heartbeat_responder.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/messages/every_message.h"
#include "protocol/records/batch_builder.h"
#include "protocol/wire/printer.h"

namespace quokka {
namespace {

constexpr std::string_view kTopicName = "orders", kGroupName = "billing", kTransaction = "payments";

class AccessTest : public testing::Test {
 protected:
  void SetUp() override {
    RunnerCluster::Node& node = cluster_.start(1);
    broker_ = std::make_unique<BrokerForTest>(
        cluster_, node,
        Properties{{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                   {"super.users", "User:admin"},
                   {"offsets.topic.replication.factor", "1"}});
    broker_->rules->start([](const Status& status) { EXPECT_TRUE(status); });
    cluster_.loop.run_ready();
    broker_->broker_epoch = cluster_.epoch(1).value;
  }

  template <class Response, class Request>
  std::unique_ptr<Answered<Response>> ask(void (*handle)(Services&, CallPtr),
                                          const Request& request,
                                          int16_t version = Request::kVersionMax) {
    return broker_->ask<Response>(handle, request, version);
  }
  // Returns the top-level error code of the response.
  template <class Response, class Request>
  ErrorCode whole(void (*handle)(Services&, CallPtr), const Request& request,
                  int16_t version = Request::kVersionMax) {
    return ask<Response>(handle, request, version)->response.error_code;
  }
  void allow(Operation operation, ResourceType type, std::string_view name) {
    const ResourcePattern resource{type, PatternKind::literal, std::string(name)};
    std::vector<AccessRule> rules = broker_->authorizer->rules()->of(resource);
    rules.push_back({"User:ANONYMOUS", "*", operation, Permission::allow});
    broker_->authorizer->change({{resource, rules}});
  }

  LogCapture log_;
  RunnerCluster cluster_;
  std::unique_ptr<BrokerForTest> broker_;
};

// Returns, by version, the body of a request in which every field and array has a value.
std::map<int16_t, std::string> full_requests(ApiKey key) {
  std::map<int16_t, std::string> bodies;
  std::ifstream file("protocol/messages/testdata/message_vectors.tsv");
  for (std::string line; std::getline(file, line);) {
    std::istringstream columns(line);
    std::string message, version, variant, digits;
    if (!(columns >> message >> version >> variant >> digits) ||
        message != std::string(name(key)) + "Request" || variant != "full")
      continue;
    std::string& body = bodies[static_cast<int16_t>(std::stoi(version))];
    for (size_t i = 0; i < digits.size(); i += 2)
      body += static_cast<char>(std::stoi(digits.substr(i, 2), nullptr, 16));
  }
  return bodies;
}

struct SampleRequest {
  std::string label;
  int16_t version;
  std::string body;
};

template <class Request>
void add_sample(std::multimap<ApiKey, SampleRequest>& samples, std::string label,
                const Request& request, int16_t version) {
  samples.insert(
      {Request::kApiKey, {std::move(label), version, flatten(*encode(request, version))}});
}

void add_config_samples(std::multimap<ApiKey, SampleRequest>& samples) {
  const auto add = [&](auto request) {
    std::vector<std::remove_cvref_t<decltype(request.resources[0])>> resources(2);
    resources[0].resource_type = 2;
    resources[0].resource_name = kTopicName;
    resources[1].resource_type = 4;
    request.resources = resources;
    add_sample(samples, " of a topic and all brokers", request, 1);
    resources[0].resource_type = 32;
    resources[0].resource_name = "workers";
    request.resources = {resources.data(), 1};
    add_sample(samples, " of a group", request, 1);
  };
  add(DescribeConfigsRequest());
  add(AlterConfigsRequest());
  add(IncrementalAlterConfigsRequest());
}

void add_topic_id_samples(std::multimap<ApiKey, SampleRequest>& samples, const TopicId& topic_id) {
  // Adds a request for partition 0 of the topic.
  const auto add = [&](auto request, int16_t version) {
    std::vector<std::remove_cvref_t<decltype(request.topics[0])>> topics(1);
    std::vector<std::remove_cvref_t<decltype(topics[0].partitions[0])>> partitions(1);
    topics[0].topic_id = topic_id;
    topics[0].partitions = partitions;
    request.group_id = kGroupName;
    request.member_id = "member";
    request.topics = topics;
    add_sample(samples, " of a known topic", request, version);
  };
  add(OffsetCommitRequest(), 10);
  add(ShareFetchRequest(), 2);

  using Acknowledged = ShareAcknowledgeRequest::AcknowledgeTopic;
  const std::vector<int8_t> accept{1};
  const std::vector<Acknowledged::AcknowledgePartition::AcknowledgementBatch> batches{
      {Offset(0), Offset(0), accept}};
  const std::vector<Acknowledged::AcknowledgePartition> partitions{{PartitionIndex(0), batches}};
  const std::vector<Acknowledged> acknowledged{{topic_id, partitions}};
  add_sample(samples, " of a known topic",
             ShareAcknowledgeRequest{kGroupName, "member", 1, false, acknowledged}, 2);

  using Group = OffsetFetchRequest::OffsetFetchRequestGroup;
  const std::vector<PartitionIndex> indexes(1);
  const std::vector<Group::OffsetFetchRequestTopics> topics{{"", indexes, topic_id}};
  const std::vector<Group> groups{{kGroupName, std::nullopt, -1, Array(topics)}};
  OffsetFetchRequest fetch;
  fetch.groups = groups;
  add_sample(samples, " of a known topic", fetch, 10);
}

// Requests that reach checks which the values of the message vectors do not reach.
std::multimap<ApiKey, SampleRequest> handmade_samples(const TopicId& topic_id) {
  std::multimap<ApiKey, SampleRequest> samples;
  add_config_samples(samples);
  add_topic_id_samples(samples, topic_id);

  const std::vector<DescribeTopicPartitionsRequest::TopicRequest> described{{kTopicName}};
  add_sample(samples, " without a cursor", DescribeTopicPartitionsRequest{described, 1, {}}, 0);

  FindCoordinatorRequest find;
  find.key = kTransaction;
  find.key_type = 1;
  add_sample(samples, " of a transaction", find, 3);
  const std::vector<std::string_view> share_keys{"billing:AAAAAAAAAAAAAAAAAAAAAQ:0"};
  add_sample(samples, " of a share partition", FindCoordinatorRequest{"", 2, share_keys}, 6);

  InitProducerIdRequest init;
  init.transactional_id = std::nullopt;
  add_sample(samples, " without a transactional id", init, 4);

  std::vector<FetchRequest::FetchTopic::FetchPartition> partitions(1);
  std::vector<FetchRequest::FetchTopic> fetched(1);
  fetched[0].topic = kTopicName;
  fetched[0].partitions = partitions;
  FetchRequest fetch;
  fetch.topics = fetched;
  add_sample(samples, " of a consumer", fetch, 12);

  std::vector<uint8_t> batch = [] {
    BatchBuilder builder({});
    builder.add(1, bytes_of("key"), bytes_of("value"));
    return builder.build();
  }();
  batch[22] |= 0x10;  // the transactional bit of the attributes
  std::vector<ProduceRequest::TopicProduceData::PartitionProduceData> batches(1);
  batches[0].records.bytes = Bytes(batch);
  std::vector<ProduceRequest::TopicProduceData> produced{{kTopicName, batches}};
  ProduceRequest produce;
  produce.transactional_id = kTransaction;
  produce.acks = 1;
  produce.topic_data = produced;
  add_sample(samples, " in a transaction", produce, 9);

  std::vector<DeleteTopicsRequest::DeleteTopicState> doomed{{std::nullopt, topic_id}};
  DeleteTopicsRequest remove;
  remove.topics = doomed;
  add_sample(samples, " by id", remove, 6);

  std::vector<MetadataRequest::MetadataRequestTopic> named{{topic_id, std::nullopt}};
  MetadataRequest metadata;
  metadata.topics = named;
  add_sample(samples, " by id", metadata, 12);

  DescribeLogDirsRequest history;
  history.history_after_ms = 0;
  add_sample(samples, " for the dashboard", history, 4);

  AlterReplicaLogDirsRequest move;
  move.is_from_balancer = true;
  add_sample(samples, " of the balancer", move, 2);
  return samples;
}

// If this test fails for an API, anyone who reaches the broker can use that API, and its row in
// handled_apis.cc needs an authorization step. The exceptions return the same to every client, list
// only what the client may see, or check the owner of a delegation token. DescribeConfigs is an
// exception because its vectors name a resource type that does not exist.
TEST_F(AccessTest, EveryApiAsksForARight) {
  const std::set<ApiKey> exceptions = {
      ApiKey::API_VERSIONS,           ApiKey::SASL_HANDSHAKE,
      ApiKey::SASL_AUTHENTICATE,      ApiKey::ENVELOPE,
      ApiKey::DESCRIBE_CLUSTER,       ApiKey::LIST_GROUPS,
      ApiKey::LIST_TRANSACTIONS,      ApiKey::DESCRIBE_DELEGATION_TOKEN,
      ApiKey::RENEW_DELEGATION_TOKEN, ApiKey::EXPIRE_DELEGATION_TOKEN,
      ApiKey::DESCRIBE_CONFIGS};
  const std::multimap<ApiKey, SampleRequest> samples = handmade_samples(TopicId());
  for (const HandledApi& api : handled_apis()) {
    if (exceptions.contains(api.key)) continue;
    bool is_denied = false;
    std::map<int16_t, std::string> requests = full_requests(api.key);
    // The cursor of this API's vector is invalid, which is reported before any check.
    if (api.key == ApiKey::DESCRIBE_TOPIC_PARTITIONS)
      requests[0] = samples.find(api.key)->second.body;
    for (const auto& [version, body] : requests) {
      log_.drain();
      auto call = std::make_unique<CallForTest>(cluster_.loop, static_cast<int16_t>(api.key),
                                                version, body, std::make_shared<CallOutcome>());
      call->peer().principal = "User:nobody";
      api.handle(*broker_->services, std::move(call));
      cluster_.loop.run_ready();
      is_denied = is_denied || log_.contains("Principal = User:nobody is Denied");
    }
    EXPECT_TRUE(is_denied) << name(api.key) << " is served to a client without any right";
  }
}

// Returns the error codes of a response in wire order, each preceded by a space.
std::string error_codes_in(ApiKey key, int16_t version, const std::string& body) {
  static const std::map<std::string, std::pair<const MessageSchema*, const ElementType*>> kinds = {
#define X(message) {#message, {&kSchemaOf<message>, &type_of<message>()}},
      QUOKKA_EVERY_MESSAGE(X)
#undef X
  };
  const auto [schema, type] = kinds.at(std::string(name(key)) + "Response");
  Arena arena(1 << 20);
  void* response =
      std::memcpy(arena.allocate(type->size, type->alignment), type->defaults, type->size);
  EXPECT_TRUE(decode_object(response, *type, *schema, bytes_of(body), version, arena));
  const std::string text = print_object(response, *type, *schema, version);
  constexpr std::string_view kField = "error_code=";
  std::string codes;
  for (size_t at = text.find(kField); at != std::string::npos; at = text.find(kField, at)) {
    at += kField.size();
    codes += " " + text.substr(at, text.find_first_of(",}", at) - at);
  }
  return codes;
}

// One line of the audit log.
struct AuditedCheck {
  bool is_allowed;
  std::string operation, type, resource;
};

// Sends requests as a client that has no ACL at first, and grants what is denied step by step.
class AclLadder {
 public:
  AclLadder()
      : broker_(cluster_, cluster_.start(1),
                {{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                 {"super.users", "User:ANONYMOUS"},
                 {"offsets.topic.replication.factor", "1"},
                 {"transaction.state.log.replication.factor", "1"}}) {
    broker_.rules->start([](const Status& status) { EXPECT_TRUE(status); });
    cluster_.loop.run_ready();
    broker_.broker_epoch = cluster_.epoch(1).value;
    broker_.services->provide(heartbeats_);
    topic_id_ = broker_.create_topic(kTopicName, 1);
  }

  const TopicId& topic_id() const { return topic_id_; }
  // The operation and resource type of every check so far, as "Read Topic".
  const std::set<std::string>& seen() const { return seen_; }

  // Repeats the request, each time with the first denied permission granted, until none is denied.
  // Returns the checks of each attempt and the error codes of each attempt with a denial.
  std::string climb(ApiKey key, const SampleRequest& sample) {
    std::string steps;
    std::vector<Authorizer::Change> granted;
    while (granted.size() < 10) {
      broker_.authorizer->replace_all(granted);
      const auto outcome = std::make_shared<CallOutcome>();
      if (key == ApiKey::SHARE_ACKNOWLEDGE) open_share_session(outcome->connection);
      log_.drain();
      auto call = std::make_unique<CallForTest>(cluster_.loop, static_cast<int16_t>(key),
                                                sample.version, sample.body, outcome);
      call->peer().principal = "User:nobody";
      Dispatch(*broker_.services).on_call(std::move(call));
      cluster_.loop.run_ready();
      const std::vector<AuditedCheck> checks = audited_checks();
      steps += " ";
      for (const AuditedCheck& check : checks) {
        steps += (check.is_allowed ? " +" : " -") + check.operation + ":" + check.type + ":" +
                 check.resource;
        seen_.insert(check.operation + " " + check.type);
      }
      const auto denied = std::ranges::find(checks, false, &AuditedCheck::is_allowed);
      if (denied == checks.end()) {
        return steps + (checks.empty() ? " no check\n" : "\n");
      }
      steps += " =>";
      steps += outcome->body ? error_codes_in(key, sample.version, *outcome->body) : " no response";
      steps += "\n";
      grant(*denied, granted);
    }
    return steps + "  and more\n";
  }

 private:
  // ShareAcknowledge checks topics only within a session. A super user opens it.
  void open_share_session(const std::shared_ptr<ConnectionForTest>& connection) {
    ShareFetchRequest request;
    request.group_id = kGroupName;
    request.member_id = "member";
    CallUnderTest call(cluster_.loop, request, 2);
    call.outcome().connection = connection;
    handle_share_fetch(*broker_.services, call.take());
    cluster_.loop.run_ready();
  }

  std::vector<AuditedCheck> audited_checks() {
    std::vector<AuditedCheck> checks;
    for (const std::string& line : log_.drain()) {
      if (!line.contains("Principal = User:nobody is ")) continue;
      const auto between = [&](std::string_view before, std::string_view after) {
        const size_t begin = line.find(before) + before.size();
        return line.substr(begin, line.find(after, begin) - begin);
      };
      checks.push_back({between("nobody is ", " ") == "Allowed", between("operation = ", " "),
                        between("resource = ", ":"), between(":LITERAL:", " for request")});
    }
    return checks;
  }

  static void grant(const AuditedCheck& check, std::vector<Authorizer::Change>& granted) {
    const ResourcePattern resource{*parse_resource_type(check.type), PatternKind::literal,
                                   check.resource};
    std::vector<AccessRule> acls;
    for (const auto& [earlier, its_acls] : granted)
      if (earlier == resource) acls = its_acls;
    acls.push_back({"User:nobody", "*", *parse_operation(check.operation), Permission::allow});
    granted.emplace_back(resource, acls);
  }

  LogCapture log_;
  RunnerCluster cluster_;
  const ViewHolder no_view_;
  HeartbeatResponder heartbeats_{no_view_, {[](BrokerId) {}, [](BrokerId, BrokerEpoch) {}}};
  BrokerForTest broker_;
  TopicId topic_id_;
  std::set<std::string> seen_;
};

// The steps of every version of an API. Neighbouring versions with equal steps share an entry.
std::string climb_all_versions(AclLadder& ladder, ApiKey key) {
  std::vector<std::pair<std::string, std::string>> entries;
  for (const auto& [version, body] : full_requests(key)) {
    std::string steps = ladder.climb(key, {"", version, body});
    if (entries.empty() || entries.back().second != steps)
      entries.emplace_back(" from v" + std::to_string(version), std::move(steps));
  }
  for (const auto& [sample_key, sample] : handmade_samples(ladder.topic_id()))
    if (sample_key == key) entries.emplace_back(sample.label, ladder.climb(key, sample));
  std::string text;
  for (const auto& [label, steps] : entries) text += std::string(name(key)) + label + "\n" + steps;
  return text;
}

// Compares the checks that reached the audit log with the steps of the API's row.
void expect_checks_of_row(const HandledApi& api, const std::set<std::string>& seen) {
  std::set<std::string> declared;
  for (const AccessStep& step : api.access.steps()) {
    if (step.kind != AccessStep::Kind::before_handler && step.kind != AccessStep::Kind::in_handler)
      continue;
    const std::string check = fmt::format("{} {}", name(step.operation), name(step.type));
    declared.insert(check);
    EXPECT_TRUE(seen.contains(check))
        << name(api.key) << " declares " << check << " and never checks it. Check it in the "
        << "handler, or add a request that reaches the check to handmade_samples.";
  }
  if (api.access.find(AccessStep::Kind::special) == nullptr) {
    EXPECT_EQ(seen, declared) << name(api.key);
  }
}

TEST(ApiAuthorization, WhatThePolicyDoesNotDeclareIsDeniedEvenWithoutAnAuthorizer) {
  ManualLoop loop;
  const CallPtr call = CallUnderTest(loop, HeartbeatRequest(), 0).take();
  static constexpr AccessPolicy kPolicy{before_handler(Operation::read, ResourceType::group),
                                        in_handler(Operation::read, ResourceType::topic)};
  const Access access(Authorizer(), *call, kPolicy);
  EXPECT_TRUE(access.allows_topic(kTopicName));
  EXPECT_EQ(access.check_request({kGroupName, std::nullopt}), ErrorCode::NONE);
  EXPECT_EQ(access.check_request({}), ErrorCode::GROUP_AUTHORIZATION_FAILED);
  EXPECT_FALSE(access.allows_group(kGroupName));
  EXPECT_FALSE(access.allows_cluster());
  EXPECT_FALSE(access.has_shortcut());
  EXPECT_FALSE(access.shows(ResourceType::topic, kTopicName));
  EXPECT_FALSE(access.allows_special(Operation::read, ResourceType::topic, kTopicName));
  EXPECT_FALSE(access.allows_somewhere(Operation::read, ResourceType::topic));
}

// Pins which checks each API makes, their order, and the error codes of each denial. After an
// intended change, run this test with QUOKKA_RECORD=1 and review the difference of the file.
TEST(ApiAuthorization, ChecksAndDenialsAreAsRecorded) {
  constexpr const char* kPath = "broker/handlers/testdata/authorization.txt";
  std::string actual =
      "# Written by access_test.cc. Each line is one attempt: its checks in order (+ allowed,\n"
      "# - denied) and the error codes of the response. The next attempt has one more ACL.\n";
  for (const HandledApi& api : handled_apis()) {
    AclLadder ladder;
    actual += climb_all_versions(ladder, api.key);
    expect_checks_of_row(api, ladder.seen());
  }
  if (std::getenv("QUOKKA_RECORD") != nullptr) std::ofstream(kPath) << actual;
  std::ostringstream recorded;
  recorded << std::ifstream(kPath).rdbuf();
  EXPECT_EQ(recorded.str(), actual);
}

// A client needs either the shortcut or the other steps, and neither way leaves a denial.
TEST_F(AccessTest, AShortcutIsEnoughAndItsAbsenceIsNoDenial) {
  const std::multimap<ApiKey, SampleRequest> samples = handmade_samples(TopicId());
  for (const HandledApi& api : handled_apis()) {
    const AccessStep* step = api.access.find(AccessStep::Kind::shortcut, ResourceType::cluster);
    if (step == nullptr) continue;
    SampleRequest sample{"", 0, full_requests(api.key).at(0)};
    if (api.key != ApiKey::METADATA && samples.contains(api.key))
      sample = samples.find(api.key)->second;
    const auto send = [&] {
      log_.drain();
      api.handle(*broker_->services,
                 std::make_unique<CallForTest>(cluster_.loop, static_cast<int16_t>(api.key),
                                               sample.version, sample.body,
                                               std::make_shared<CallOutcome>()));
      cluster_.loop.run_ready();
    };
    const std::string operation = fmt::format(
        "operation = {} from host = 127.0.0.1 on resource = Cluster", name(step->operation));
    broker_->authorizer->replace_all({});
    if (api.key == ApiKey::METADATA) allow(Operation::describe, ResourceType::topic, "*");
    send();
    EXPECT_TRUE(log_.contains("is Denied")) << name(api.key);
    EXPECT_FALSE(log_.contains(operation)) << name(api.key);
    allow(step->operation, ResourceType::cluster, kClusterResource);
    send();
    EXPECT_FALSE(log_.contains("is Denied")) << name(api.key);
    EXPECT_TRUE(log_.contains("is Allowed " + operation)) << name(api.key);
  }
}

TEST_F(AccessTest, RequestsOfBrokersNeedClusterAction) {
  constexpr ErrorCode kDenied = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
  EXPECT_EQ(whole<LeaderAndIsrResponse>(handle_leader_and_isr, LeaderAndIsrRequest()), kDenied);
  EXPECT_EQ(whole<StopReplicaResponse>(handle_stop_replica, StopReplicaRequest()), kDenied);
  EXPECT_EQ(whole<UpdateMetadataResponse>(handle_update_metadata, UpdateMetadataRequest()),
            kDenied);
  EXPECT_EQ(
      whole<ControlledShutdownResponse>(handle_controlled_shutdown, ControlledShutdownRequest()),
      kDenied);
  EXPECT_EQ(whole<AlterPartitionResponse>(handle_alter_partition, AlterPartitionRequest()),
            kDenied);
  EXPECT_EQ(whole<AllocateProducerIdsResponse>(handle_allocate_producer_ids,
                                               AllocateProducerIdsRequest()),
            kDenied);
  EXPECT_EQ(
      whole<AddPartitionsToTxnResponse>(handle_add_partitions_to_txn, AddPartitionsToTxnRequest()),
      kDenied);
  allow(Operation::cluster_action, ResourceType::cluster, kClusterResource);
  EXPECT_NE(whole<AllocateProducerIdsResponse>(handle_allocate_producer_ids,
                                               AllocateProducerIdsRequest()),
            kDenied);
}

TEST_F(AccessTest, AdministrationNeedsRightsOnTheCluster) {
  constexpr ErrorCode kDenied = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
  EXPECT_EQ(whole<ElectLeadersResponse>(handle_elect_leaders, ElectLeadersRequest()), kDenied);
  EXPECT_EQ(whole<AlterPartitionReassignmentsResponse>(handle_alter_partition_reassignments,
                                                       AlterPartitionReassignmentsRequest()),
            kDenied);
  EXPECT_EQ(whole<ListPartitionReassignmentsResponse>(handle_list_partition_reassignments,
                                                      ListPartitionReassignmentsRequest()),
            kDenied);
  EXPECT_EQ(whole<UpdateFeaturesResponse>(handle_update_features, UpdateFeaturesRequest()),
            kDenied);
  EXPECT_EQ(whole<DescribeLogDirsResponse>(handle_describe_log_dirs, DescribeLogDirsRequest()),
            kDenied);
  EXPECT_EQ(whole<DescribeClientQuotasResponse>(handle_describe_client_quotas,
                                                DescribeClientQuotasRequest()),
            kDenied);
  EXPECT_EQ(whole<DescribeUserScramCredentialsResponse>(handle_describe_user_scram_credentials,
                                                        DescribeUserScramCredentialsRequest()),
            kDenied);
  DescribeAclsRequest acls;
  acls.resource_type_filter = acls.pattern_type_filter = acls.operation = acls.permission_type = 1;
  EXPECT_EQ(whole<DescribeAclsResponse>(handle_describe_acls, acls), kDenied);
  allow(Operation::alter, ResourceType::cluster, kClusterResource);
  EXPECT_EQ(whole<DescribeAclsResponse>(handle_describe_acls, acls), ErrorCode::NONE)
      << "who may alter may describe";
  EXPECT_EQ(whole<UpdateFeaturesResponse>(handle_update_features, UpdateFeaturesRequest()),
            ErrorCode::NONE);
}

// As in Kafka, a response with per-partition error codes has the error in each partition. Version 0
// of ElectLeaders has no top-level error code at all.
TEST_F(AccessTest, ARefusedRequestHasTheErrorInEachPartitionOfItsAnswer) {
  constexpr ErrorCode kDenied = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
  std::vector<PartitionIndex> indexes{PartitionIndex(3)};
  std::vector<ElectLeadersRequest::TopicPartitions> elected{{kTopicName, indexes}};
  ElectLeadersRequest elect;
  elect.topic_partitions = Array(elected);
  for (const int16_t version : {int16_t{0}, int16_t{2}}) {
    const auto answer = ask<ElectLeadersResponse>(handle_elect_leaders, elect, version);
    ASSERT_EQ(answer->response.replica_election_results.size(), 1u);
    EXPECT_EQ(answer->response.replica_election_results[0].partition_result[0].error_code, kDenied);
  }
  std::vector<AlterPartitionReassignmentsRequest::ReassignableTopic::ReassignablePartition>
      partitions(1);
  partitions[0].partition_index = PartitionIndex(3);
  std::vector<AlterPartitionReassignmentsRequest::ReassignableTopic> moved{
      {kTopicName, partitions}};
  AlterPartitionReassignmentsRequest move;
  move.topics = moved;
  const auto answer =
      ask<AlterPartitionReassignmentsResponse>(handle_alter_partition_reassignments, move);
  EXPECT_EQ(answer->response.error_code, kDenied);
  EXPECT_FALSE(answer->response.error_message) << "clients have a text of their own";
  ASSERT_EQ(answer->response.responses.size(), 1u);
  EXPECT_EQ(answer->response.responses[0].name, kTopicName);
  EXPECT_EQ(answer->response.responses[0].partitions[0].partition_index, PartitionIndex(3));
  EXPECT_EQ(answer->response.responses[0].partitions[0].error_code, kDenied);
}

TEST_F(AccessTest, GroupRequestsNeedReadOnTheGroup) {
  constexpr ErrorCode kDenied = ErrorCode::GROUP_AUTHORIZATION_FAILED;
  const auto denied = [&](auto request, auto response, void (*handle)(Services&, CallPtr)) {
    request.group_id = kGroupName;
    return whole<decltype(response)>(handle, request);
  };
  EXPECT_EQ(denied(JoinGroupRequest(), JoinGroupResponse(), handle_join_group), kDenied);
  EXPECT_FALSE(
      ask<JoinGroupResponse>(handle_join_group, JoinGroupRequest())->response.protocol_name);
  EXPECT_EQ(denied(SyncGroupRequest(), SyncGroupResponse(), handle_sync_group), kDenied);
  EXPECT_EQ(denied(HeartbeatRequest(), HeartbeatResponse(), handle_heartbeat), kDenied);
  EXPECT_EQ(denied(LeaveGroupRequest(), LeaveGroupResponse(), handle_leave_group), kDenied);
  EXPECT_EQ(denied(OffsetDeleteRequest(), OffsetDeleteResponse(), handle_offset_delete), kDenied);
  EXPECT_EQ(denied(ConsumerGroupHeartbeatRequest(), ConsumerGroupHeartbeatResponse(),
                   handle_consumer_group_heartbeat),
            kDenied);
  std::vector<std::string_view> names{kGroupName};
  DescribeGroupsRequest describe;
  describe.groups = names;
  EXPECT_EQ(
      ask<DescribeGroupsResponse>(handle_describe_groups, describe)->response.groups[0].error_code,
      kDenied);
  DeleteGroupsRequest remove;
  remove.groups_names = names;
  EXPECT_EQ(ask<DeleteGroupsResponse>(handle_delete_groups, remove)->response.results[0].error_code,
            kDenied);
  FindCoordinatorRequest find;
  find.coordinator_keys = names;
  EXPECT_EQ(ask<FindCoordinatorResponse>(handle_find_coordinator, find)
                ->response.coordinators[0]
                .error_code,
            kDenied);
  allow(Operation::read, ResourceType::group, kGroupName);
  EXPECT_NE(denied(HeartbeatRequest(), HeartbeatResponse(), handle_heartbeat), kDenied);
  EXPECT_NE(ask<FindCoordinatorResponse>(handle_find_coordinator, find)
                ->response.coordinators[0]
                .error_code,
            kDenied);
}

TEST_F(AccessTest, TransactionsNeedWriteOnTheirId) {
  constexpr ErrorCode kDenied = ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  EndTxnRequest end;
  end.transactional_id = kTransaction;
  EXPECT_EQ(whole<EndTxnResponse>(handle_end_txn, end), kDenied);
  InitProducerIdRequest init;
  init.transactional_id = kTransaction;
  EXPECT_EQ(whole<InitProducerIdResponse>(handle_init_producer_id, init), kDenied);
  AddOffsetsToTxnRequest offsets;
  offsets.transactional_id = kTransaction;
  offsets.group_id = kGroupName;
  EXPECT_EQ(whole<AddOffsetsToTxnResponse>(handle_add_offsets_to_txn, offsets), kDenied);
  allow(Operation::write, ResourceType::transactional_id, kTransaction);
  EXPECT_EQ(whole<AddOffsetsToTxnResponse>(handle_add_offsets_to_txn, offsets),
            ErrorCode::GROUP_AUTHORIZATION_FAILED);
}

TEST_F(AccessTest, IdempotentProducersNeedATopicToWriteTo) {
  InitProducerIdRequest request;
  request.transactional_id = std::nullopt;
  request.producer_id = ProducerId(-1);
  request.producer_epoch = ProducerEpoch(-1);
  EXPECT_EQ(whole<InitProducerIdResponse>(handle_init_producer_id, request),
            ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  allow(Operation::write, ResourceType::topic, kTopicName);
  EXPECT_EQ(whole<InitProducerIdResponse>(handle_init_producer_id, request), ErrorCode::NONE);
}

TEST_F(AccessTest, TopicsAreHiddenFromWhoMayNotDescribeThem) {
  allow(Operation::create, ResourceType::cluster, kClusterResource);
  broker_->create_topic(kTopicName, 1);
  std::vector<MetadataRequest::MetadataRequestTopic> named{{{}, kTopicName}, {{}, "not there"}};
  MetadataRequest request;
  request.topics = named;
  request.include_topic_authorized_operations = true;
  allow(Operation::alter_configs, ResourceType::topic, kTopicName);
  const auto denied = ask<MetadataResponse>(handle_metadata, request);
  for (const auto& topic : denied->response.topics) {
    EXPECT_EQ(topic.error_code, ErrorCode::TOPIC_AUTHORIZATION_FAILED) << *topic.name;
    EXPECT_EQ(topic.topic_authorized_operations, INT32_MIN) << *topic.name;
  }
  request.topics = std::nullopt;
  EXPECT_EQ(ask<MetadataResponse>(handle_metadata, request)->response.topics.size(), 0u);
  allow(Operation::write, ResourceType::topic, kTopicName);
  EXPECT_EQ(ask<MetadataResponse>(handle_metadata, request)->response.topics.size(), 1u);
}

TEST_F(AccessTest, RestoringATopicNeedsCreateOnTheCluster) {
  CreateTopicsRequest::CreatableTopic::CreatableTopicConfig config{"quokka.remote.restore", "bad"};
  CreateTopicsRequest::CreatableTopic topic{"payments", 1, 1, {}, {&config, 1}};
  const auto restore = [&] {
    const CreateTopicsRequest request{{&topic, 1}};
    return ask<CreateTopicsResponse>(handle_create_topics, request)->response.topics[0].error_code;
  };
  allow(Operation::create, ResourceType::topic, "payments");
  EXPECT_EQ(restore(), ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  allow(Operation::create, ResourceType::cluster, kClusterResource);
  EXPECT_EQ(restore(), ErrorCode::INVALID_REQUEST);
}

TEST_F(AccessTest, WhoCreatesATopicLearnsItsSettingsWithTheRightToDescribeThem) {
  const auto create = [&](std::string_view topic) {
    std::vector<CreateTopicsRequest::CreatableTopic> topics(1);
    topics[0].name = topic;
    topics[0].num_partitions = 1;
    topics[0].replication_factor = 1;
    CreateTopicsRequest request;
    request.topics = topics;
    request.timeout_ms = 10000;
    return ask<CreateTopicsResponse>(handle_create_topics, request);
  };
  const auto refused = create(kTopicName);
  EXPECT_EQ(refused->response.topics[0].error_code, ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  EXPECT_EQ(refused->response.topics[0].topic_config_error_code,
            ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  allow(Operation::create, ResourceType::cluster, kClusterResource);
  const auto created = create(kTopicName);
  EXPECT_EQ(created->response.topics[0].error_code, ErrorCode::NONE);
  EXPECT_EQ(created->response.topics[0].topic_config_error_code,
            ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  EXPECT_TRUE(created->response.topics[0].topic_id.is_zero());
  allow(Operation::describe_configs, ResourceType::topic, "payments");
  const auto described = create("payments");
  EXPECT_EQ(described->response.topics[0].topic_config_error_code, ErrorCode::NONE);
  EXPECT_FALSE(described->response.topics[0].topic_id.is_zero());
  EXPECT_GT(described->response.topics[0].configs->size(), 0u);
}

TEST_F(AccessTest, TopicsNeedTheRightOfEachRequest) {
  constexpr ErrorCode kDenied = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  const auto create = [&] {
    std::vector<CreateTopicsRequest::CreatableTopic> topics(1);
    topics[0].name = kTopicName;
    topics[0].num_partitions = 1;
    topics[0].replication_factor = 1;
    CreateTopicsRequest request;
    request.topics = topics;
    return ask<CreateTopicsResponse>(handle_create_topics, request)->response.topics[0].error_code;
  };
  EXPECT_EQ(create(), kDenied);
  allow(Operation::create, ResourceType::topic, kTopicName);
  EXPECT_NE(create(), kDenied);

  std::vector<DeleteTopicsRequest::DeleteTopicState> doomed{{kTopicName, {}}};
  DeleteTopicsRequest remove;
  remove.topics = doomed;
  EXPECT_EQ(
      ask<DeleteTopicsResponse>(handle_delete_topics, remove)->response.responses[0].error_code,
      kDenied);
  std::vector<CreatePartitionsRequest::CreatePartitionsTopic> grown(1);
  grown[0].name = kTopicName;
  grown[0].count = 2;
  CreatePartitionsRequest grow;
  grow.topics = grown;
  EXPECT_EQ(
      ask<CreatePartitionsResponse>(handle_create_partitions, grow)->response.results[0].error_code,
      kDenied);
  std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources(1);
  resources[0].resource_type = 2;
  resources[0].resource_name = kTopicName;
  DescribeConfigsRequest configs;
  configs.resources = resources;
  EXPECT_EQ(ask<DescribeConfigsResponse>(handle_describe_configs, configs)
                ->response.results[0]
                .error_code,
            kDenied);
}

TEST_F(AccessTest, RulesAreCreatedListedAndDeletedByWhoMayAlterTheCluster) {
  std::vector<CreateAclsRequest::AclCreation> creations = {
      {2, kTopicName, 3, "User:alice", "*", 3, 3}, {4, "wrong", 3, "User:alice", "*", 3, 3}};
  CreateAclsRequest create;
  create.creations = creations;
  EXPECT_EQ(ask<CreateAclsResponse>(handle_create_acls, create)->response.results[0].error_code,
            ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  allow(Operation::alter, ResourceType::cluster, kClusterResource);
  const auto created = ask<CreateAclsResponse>(handle_create_acls, create);
  EXPECT_EQ(created->response.results[0].error_code, ErrorCode::NONE);
  EXPECT_EQ(created->response.results[1].error_code, ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(broker_->authorizer->rules()->judge({"User:alice", "10.0.0.1"}, Operation::read,
                                                ResourceType::topic, kTopicName),
            Verdict::allowed);

  std::vector<DeleteAclsRequest::DeleteAclsFilter> filters = {
      {2, std::nullopt, 1, "User:alice", std::nullopt, 1, 1}};
  DeleteAclsRequest remove;
  remove.filters = filters;
  const auto removed = ask<DeleteAclsResponse>(handle_delete_acls, remove);
  ASSERT_EQ(removed->response.filter_results[0].matching_acls.size(), 1u);
  EXPECT_EQ(removed->response.filter_results[0].matching_acls[0].resource_name, kTopicName);
  EXPECT_EQ(broker_->authorizer->rules()->judge({"User:alice", "10.0.0.1"}, Operation::read,
                                                ResourceType::topic, kTopicName),
            Verdict::no_rules);
}

}  // namespace
}  // namespace quokka
