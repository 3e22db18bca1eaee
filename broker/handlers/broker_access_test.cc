// The requests that brokers send to each other need no ACL but ClusterAction, and other clients
// gain nothing from that.
#include <gtest/gtest.h>

#include "broker/handlers/handled_apis.h"
#include "broker/handlers/testing/broker_for_test.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/messages/every_message.h"
#include "protocol/records/batch_builder.h"

namespace quokka {
namespace {

class BrokerAccessTest : public testing::Test {
 protected:
  // Brokers without ACLs on the cluster work too, if everything without ACLs is allowed.
  BrokerAccessTest()
      : broker_(cluster_, cluster_.start(1),
                {{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                 {"allow.everyone.if.no.acl.found", "true"}}) {
    broker_.rules->start([](const Status& status) { EXPECT_TRUE(status); });
    cluster_.loop.run_ready();
    broker_.broker_epoch = cluster_.epoch(1).value;
    ReplicaTable::RoleChange change;
    change.partition = {"orders", PartitionIndex(0)};
    change.topic_id = broker_.create_topic("orders", 1);
    change.role.leader = BrokerId(1);
    change.role.leader_epoch = LeaderEpoch(0);
    change.role.isr = change.role.replicas = {BrokerId(1)};
    EXPECT_EQ(broker_.replicas->become({change}), std::vector{ErrorCode::NONE});
    set_acl(ResourceType::topic, "orders", {"User:app", "*", Operation::all, Permission::allow});
  }

  void set_acl(ResourceType type, std::string_view name, AccessRule acl) {
    broker_.authorizer->change(
        {{{type, PatternKind::literal, std::string(name)}, {std::move(acl)}}});
  }
  void allow_cluster_action(const std::string& principal = "User:ANONYMOUS") {
    set_acl(ResourceType::cluster, kClusterResource,
            {principal, "*", Operation::cluster_action, Permission::allow});
  }
  template <class Request>
  bool is_allowed(const std::string& client_id, const Request& request, int16_t version) {
    log_.drain();
    CallUnderTest call(cluster_.loop, request, version);
    call.outcome().client_id = client_id;
    find_handled_api(static_cast<int16_t>(Request::kApiKey))
        ->handle(*broker_.services, call.take());
    cluster_.loop.run_ready();
    return !log_.contains("is Denied");
  }
  bool lists_offsets(const std::string& client_id, int32_t replica = -1) {
    const std::vector<ListOffsetsRequest::ListOffsetsTopic::ListOffsetsPartition> partitions{
        {PartitionIndex(0), LeaderEpoch(), -1}};
    const std::vector<ListOffsetsRequest::ListOffsetsTopic> topics{{"orders", partitions}};
    ListOffsetsRequest request;
    request.replica_id = BrokerId(replica);
    request.topics = topics;
    return is_allowed(client_id, request, 8);
  }

  LogCapture log_;
  RunnerCluster cluster_;
  BrokerForTest broker_;
};

TEST_F(BrokerAccessTest, AFollowerListsOffsetsWheneverItMayFetch) {
  EXPECT_TRUE(lists_offsets("broker-2-fetcher", 2));
  allow_cluster_action("User:broker");
  EXPECT_FALSE(lists_offsets("broker-2-fetcher", 2));
  allow_cluster_action();
  EXPECT_TRUE(lists_offsets("broker-2-fetcher", 2));
}

TEST_F(BrokerAccessTest, BrokerAccessNeedsAnExplicitAclAndDenyAclsStillApply) {
  EXPECT_FALSE(lists_offsets("broker-2-share-lag")) << "the default allows ClusterAction to all";
  allow_cluster_action("User:broker");
  EXPECT_FALSE(lists_offsets("broker-2-share-lag"));
  allow_cluster_action();
  EXPECT_TRUE(lists_offsets("broker-2-share-lag"));
  EXPECT_FALSE(lists_offsets("kafka-get-offsets"));
  set_acl(ResourceType::topic, "orders",
          {"User:ANONYMOUS", "*", Operation::describe, Permission::deny});
  EXPECT_FALSE(lists_offsets("broker-2-share-lag"));
}

TEST_F(BrokerAccessTest, TheRecordViewerStillNeedsRead) {
  allow_cluster_action();
  std::vector<FetchRequest::FetchTopic::FetchPartition> partitions(1);
  std::vector<FetchRequest::FetchTopic> topics(1);
  topics[0].topic = "orders";
  topics[0].partitions = partitions;
  FetchRequest request;
  request.topics = topics;
  EXPECT_TRUE(is_allowed("broker-2-insight", request, 11));
  EXPECT_FALSE(is_allowed("broker-2-dashboard", request, 11));
}

TEST_F(BrokerAccessTest, AnInspectionNeedsClusterActionButNeitherReadNorARole) {
  FetchRequest::FetchTopic::FetchPartition partition{.partition = PartitionIndex(0),
                                                     .fetch_offset = Offset(0)};
  FetchRequest::FetchTopic topic{"orders", {}, {&partition, 1}};
  const auto inspect = [&](int32_t replica) {
    FetchRequest request;
    request.replica_id = BrokerId(replica);
    request.topics = {&topic, 1};
    request.is_inspection = true;
    CallUnderTest call(cluster_.loop, request, 12);
    find_handled_api(static_cast<int16_t>(ApiKey::FETCH))->handle(*broker_.services, call.take());
    cluster_.loop.run_ready();
    return call.answer<FetchResponse>()->response.responses[0].partitions[0].error_code;
  };
  allow_cluster_action("User:broker");
  EXPECT_EQ(inspect(-2), ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  allow_cluster_action();
  EXPECT_EQ(inspect(-1), ErrorCode::INVALID_REQUEST);
  broker_.replicas->find("orders", PartitionIndex(0))
      ->control()
      .stop(ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(inspect(-2), ErrorCode::NONE);
}

TEST_F(BrokerAccessTest, ABrokerWritesOnlyToTopicsThatAcceptDeadLetters) {
  BatchBuilder builder({});
  builder.add(1, bytes_of("key"), bytes_of("value"));
  const std::vector<uint8_t> batch = builder.build();
  ProduceRequest::TopicProduceData::PartitionProduceData partition{PartitionIndex(0),
                                                                   {Bytes(batch), 0}};
  ProduceRequest::TopicProduceData topic{"orders", {&partition, 1}};
  const ProduceRequest request{std::nullopt, 1, 1000, {&topic, 1}};
  allow_cluster_action();
  EXPECT_FALSE(is_allowed("broker-2-dead-letters", request, 9));
  const PartitionPtr replica = broker_.replicas->find("orders", PartitionIndex(0));
  const auto config = std::make_shared<LogConfig>(*replica->config());
  config->errors_deadletterqueue_group_enable = true;
  replica->control().set_config(config);
  EXPECT_TRUE(is_allowed("broker-2-dead-letters", request, 9));
  allow_cluster_action("User:broker");
  EXPECT_FALSE(is_allowed("broker-2-dead-letters", request, 9));
}

TEST_F(BrokerAccessTest, ABrokerDescribesTheConfigsOfBrokersButNotOfTopics) {
  allow_cluster_action();
  std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources{{4, "1", {}}};
  DescribeConfigsRequest request;
  request.resources = resources;
  EXPECT_TRUE(is_allowed("broker-2-recognition", request, 1));
  resources[0] = {2, "orders", {}};
  EXPECT_FALSE(is_allowed("broker-2-recognition", request, 1));
}

}  // namespace
}  // namespace quokka
