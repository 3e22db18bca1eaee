// Tests the requests that configure tiered storage or report its state.
#include <fmt/core.h>
#include <gmock/gmock.h>

#include "broker/control/tiered_topics.h"
#include "broker/handlers/testing/broker_for_test.h"
#include "broker/handlers/testing/one_batch_request.h"
#include "coord/remote/layout.h"
#include "coord/znodes/broker.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/list_offsets.h"

namespace quokka::tiering_handlers_test {
namespace {

using testing::HasSubstr;

constexpr int8_t kTopic = 2, kBroker = 4, kSet = 0, kDelete = 1;
constexpr const char* kEnable = "remote.storage.enable";

struct GivenTiering final : TieringStatus {
  StoreStatus store() const override { return of_store; }
  std::optional<PartitionTiering> find(const TopicPartition&) const override { return of_replica; }
  std::vector<PartitionTiering> partitions() const override { return {of_replica}; }
  Duration charge_append(const TopicPartition& /*partition*/, int64_t bytes,
                         MonoTime /*now*/) const override {
    return Duration::millis(1000 + bytes);
  }
  bool rejects_append(const TopicPartition& /*partition*/, MonoTime /*now*/) const override {
    return rejects;
  }

  bool rejects = false;
  StoreStatus of_store;
  PartitionTiering of_replica;
};

// Broker 1 has tiered storage, and leads the untiered partition t-0.
class TieringHandlersTest : public testing::Test {
 protected:
  using Resource = IncrementalAlterConfigsRequest::AlterConfigsResource;

  TieringHandlersTest() {
    broker_.services->provide(tiering_);
    ReplicaTable::RoleChange change;
    change.partition = {"t", PartitionIndex(0)};
    change.topic_id = broker_.create_topic("t", 1);
    change.role.leader = BrokerId(1);
    change.role.leader_epoch = LeaderEpoch(0);
    change.role.isr = change.role.replicas = {BrokerId(1)};
    EXPECT_EQ(broker_.replicas->become({change}), std::vector{ErrorCode::NONE});
  }

  void tier_replica() const {
    LogConfig config;
    config.remote_storage_enable = true;
    broker_.replicas->find("t", PartitionIndex(0))
        ->control()
        .set_config(std::make_shared<const LogConfig>(config));
  }
  // These two return the error message, or "".
  std::string alter(int8_t type, std::string_view name,
                    const std::vector<Resource::AlterableConfig>& changes) {
    const std::vector<Resource> resources{{type, name, changes}};
    IncrementalAlterConfigsRequest request;
    request.resources = resources;
    const auto answer =
        broker_.ask<IncrementalAlterConfigsResponse>(handle_incremental_alter_configs, request, 1);
    return std::string(answer->response.responses[0].error_message.value_or(""));
  }
  std::string create_tiered() {
    using Topic = CreateTopicsRequest::CreatableTopic;
    const std::vector<Topic::CreatableTopicConfig> configs{{kEnable, "true"}};
    std::vector<Topic> topics(1);
    topics[0].name = "archive";
    topics[0].num_partitions = topics[0].replication_factor = 1;
    topics[0].configs = configs;
    CreateTopicsRequest request;
    request.topics = topics;
    const auto answer = broker_.ask<CreateTopicsResponse>(handle_create_topics, request, 7);
    return std::string(answer->response.topics[0].error_message.value_or(""));
  }
  // Returns the offset, or the name of the error.
  std::string list(int64_t timestamp, int16_t version, bool wants_prefix = false,
                   int replica = -1) {
    using Topic = ListOffsetsRequest::ListOffsetsTopic;
    std::vector<Topic::ListOffsetsPartition> partitions(1);
    partitions[0].timestamp = timestamp;
    const std::vector<Topic> topics{{"t", partitions}};
    ListOffsetsRequest request;
    request.replica_id = BrokerId(replica);
    request.include_remote_prefix = wants_prefix;
    request.topics = topics;
    const auto answer = broker_.ask<ListOffsetsResponse>(handle_list_offsets, request, version);
    const auto& listed = answer->response.topics[0].partitions[0];
    if (listed.error_code == ErrorCode::NONE) return std::to_string(listed.offset.value);
    EXPECT_TRUE(listed.producer_snapshot.empty());
    return std::string(name(listed.error_code));
  }

  RunnerCluster cluster_;
  GivenTiering tiering_;
  BrokerForTest broker_{cluster_,
                        cluster_.start(1),
                        {{"remote.log.storage.system.enable", "true"},
                         {"quokka.remote.storage.url", "file:///unused"},
                         {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                         {"allow.everyone.if.no.acl.found", "true"}}};
};

TEST_F(TieringHandlersTest, AProducerThatOutrunsTheUploadsIsThrottledAndThenRejected) {
  const OneBatchRequest sent("t", 1);
  const auto produce = [&](int16_t version) {
    const auto answer = broker_.ask<ProduceResponse>(handle_produce, sent.request, version);
    return std::pair(answer->response.responses[0].partition_responses[0].error_code,
                     int64_t{answer->response.throttle_time_ms});
  };
  using Result = std::pair<ErrorCode, int64_t>;
  EXPECT_EQ(produce(9), Result(ErrorCode::NONE, 1000 + std::ssize(OneBatchRequest::one_record())));
  tiering_.rejects = true;
  EXPECT_EQ(produce(9), Result(ErrorCode::KAFKA_STORAGE_ERROR, 1000));
  EXPECT_EQ(produce(3), Result(ErrorCode::NOT_LEADER_OR_FOLLOWER, 1000));
}

TEST_F(TieringHandlersTest, EnablingNeedsAllBrokersAndAConfiguredStore) {
  znodes::Broker plain, tiered;
  plain.is_quokka = tiered.is_quokka = tiered.has_tiering = true;
  broker_.tiering_gate.on_registrations({{"1", tiered}, {"2", plain}, {"3", znodes::Broker()}});
  const auto names_both = testing::ContainsRegex(": broker 2 has .*; broker 3 runs Apache Kafka");
  EXPECT_THAT(create_tiered(), names_both);
  EXPECT_THAT(alter(kTopic, "t", {{kEnable, kSet, "true"}}), names_both);

  broker_.tiering_gate.on_registrations({{"1", tiered}});
  tiering_.of_store.error = Error{ErrorCode::NETWORK_EXCEPTION, "timeout"};
  EXPECT_EQ(alter(kTopic, "t", {{kEnable, kSet, "true"}}), "");
  tiering_.of_store.error = invalid_config("no such bucket");
  EXPECT_THAT(create_tiered(), HasSubstr("no such bucket"));
  EXPECT_EQ(alter(kTopic, "t", {{"remote.log.copy.disable", kSet, "true"}}), "");
}

TEST_F(TieringHandlersTest, EveryWayToDisableNeedsConsentToTheDeletion) {
  ASSERT_EQ(create_tiered(), "");
  for (const int8_t operation : {kSet, kDelete})
    EXPECT_THAT(alter(kTopic, "archive", {{kEnable, operation, "false"}}),
                HasSubstr("quokka remote recall"));
  const std::vector<AlterConfigsRequest::AlterConfigsResource> omitted{{kTopic, "archive", {}}};
  AlterConfigsRequest request;
  request.resources = omitted;
  const auto answer = broker_.ask<AlterConfigsResponse>(handle_alter_configs, request, 2);
  EXPECT_EQ(answer->response.responses[0].error_code, ErrorCode::INVALID_CONFIG);
  EXPECT_EQ(alter(kTopic, "archive",
                  {{kEnable, kDelete, ""}, {"remote.log.delete.on.disable", kSet, "true"}}),
            "");
}

TEST_F(TieringHandlersTest, TheRepairOfUnreadableConfigsMustStateWhetherTheTopicIsTiered) {
  cluster_.zookeeper.put("/config/topics/t", "{");
  using Replaced = AlterConfigsRequest::AlterConfigsResource;
  for (const bool states_it : {false, true}) {
    const std::vector<Replaced::AlterableConfig> configs{
        {states_it ? kEnable : "preallocate", "false"}};
    const std::vector<Replaced> resources{{kTopic, "t", configs}};
    AlterConfigsRequest request;
    request.resources = resources;
    const auto answer = broker_.ask<AlterConfigsResponse>(handle_alter_configs, request, 2);
    EXPECT_EQ(answer->response.responses[0].error_code == ErrorCode::NONE, states_it);
  }
}

TEST_F(TieringHandlersTest, ADefaultMustNotCompactATopicThatTheBrokerDoesNotHost) {
  ASSERT_EQ(create_tiered(), "");
  for (const char* broker : {"", "1"})
    EXPECT_THAT(alter(kBroker, broker, {{"log.cleanup.policy", kSet, "compact"}}),
                HasSubstr("tiered topic archive"));
  ASSERT_EQ(alter(kTopic, "archive", {{"cleanup.policy", kSet, "delete"}}), "");
  EXPECT_EQ(alter(kBroker, "", {{"log.cleanup.policy", kSet, "compact"}}), "");
}

TEST_F(TieringHandlersTest, ABrokerStartsOnlyIfItCanServeTheTieredTopics) {
  const auto refusal = [&](const ConfigSources& sources) {
    std::string message = "no result";
    check_can_serve({{"t", {}}}, sources, *broker_.node.session,
                    [&](const Status& status) { message = status ? "" : status.error().message; });
    cluster_.loop.run_ready();
    return message;
  };
  const ConfigSources enabled = broker_.configuration.get()->sources;
  EXPECT_EQ(refusal(enabled), "");
  EXPECT_THAT(refusal({}), HasSubstr("(t), but remote.log.storage.system.enable is false"));
  broker_.create_topic("__remote_log_metadata", 1);
  EXPECT_THAT(refusal(enabled), HasSubstr("plugin"));
  cluster_.zookeeper.put(std::string(remote_layout::kStoreZnode), "{}");
  EXPECT_EQ(refusal(enabled), "");
}

TEST_F(TieringHandlersTest, ListOffsetsReportsTheEndOfTheUploads) {
  EXPECT_EQ(list(-5, 9), "-1");
  EXPECT_EQ(list(-6, 11), "-1");
  tier_replica();
  EXPECT_EQ(list(-5, 9), "-1");
  EXPECT_EQ(list(-6, 11), "0");
  tiering_.of_replica.remote_end = Offset(40);
  EXPECT_EQ(list(-5, 9), "39");
  EXPECT_EQ(list(-6, 11), "40");
  EXPECT_EQ(list(-6, 10), "UNSUPPORTED_VERSION");
}

TEST_F(TieringHandlersTest, TheRemotePrefixNeedsClusterAction) {
  EXPECT_EQ(list(-4, 11, true, 2), "0");
  EXPECT_EQ(list(-4, 11, true), "CLUSTER_AUTHORIZATION_FAILED");
  const ResourcePattern cluster{.type = ResourceType::cluster,
                                .name = std::string(kClusterResource)};
  broker_.authorizer->change(
      {{cluster, {{"User:ANONYMOUS", "*", Operation::describe, Permission::allow}}}});
  EXPECT_EQ(list(-4, 11, true, 2), "CLUSTER_AUTHORIZATION_FAILED");
  EXPECT_EQ(list(-4, 11), "0");
}

TEST_F(TieringHandlersTest, DescribeLogDirsAddsTheRemoteStateOnRequest) {
  const auto describe = [&](bool include_tiering) {
    DescribeLogDirsRequest request;
    request.topics = std::nullopt;
    request.include_tiering = include_tiering;
    const auto answer = broker_.ask<DescribeLogDirsResponse>(handle_describe_log_dirs, request, 4);
    const auto& each = answer->response.results[0].topics[0].partitions[0];
    return fmt::format("{} {} {} {} {}", each.partition_size, each.remote_only_offsets,
                       each.remote_size, each.upload_lag_bytes, each.tiering_error);
  };
  tier_replica();
  PartitionTiering& state = tiering_.of_replica;
  state.log_start = Offset(10);
  state.local_start = Offset(40);
  state.remote_bytes = 900;
  state.lag_bytes = 70;
  state.error = invalid_config("denied");
  EXPECT_EQ(describe(false), "0 -1 -1 -1 ");
  EXPECT_EQ(describe(true), "0 30 -1 -1 denied");
  state.is_leader = true;
  EXPECT_EQ(describe(true), "0 30 900 70 denied");
  state.awaits_manifest = true;
  EXPECT_EQ(describe(true), "0 -1 900 70 denied");
}

}  // namespace
}  // namespace quokka::tiering_handlers_test
