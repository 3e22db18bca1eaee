// Tests changes of configs, log levels and quotas against an in-memory ZooKeeper.
#include <gtest/gtest.h>

#include "broker/config/loggers.h"
#include "broker/handlers/dispatch.h"
#include "broker/handlers/testing/broker_for_test.h"
#include "coord/configs/group_entities.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/describe_client_quotas.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/list_config_resources.h"
#include "protocol/messages/produce.h"
#include "protocol/messages/update_features.h"
#include "protocol/security/password_encoder.h"

namespace quokka::config_handlers_test {
namespace {

using Errors = std::vector<ErrorCode>;
constexpr int8_t kTopic = 2, kBroker = 4, kLogger = 8, kGroup = 32;

class ConfigHandlersTest : public testing::Test {
 protected:
  using Change = IncrementalAlterConfigsRequest::AlterConfigsResource::AlterableConfig;
  struct Resource {
    int8_t type;
    std::string_view name;
    std::vector<Change> changes;
  };

  void SetUp() override {
    RunnerCluster::Node& node = cluster_.start(1);
    broker_ = std::make_unique<BrokerForTest>(cluster_, node, Properties());
    ASSERT_EQ(cluster_.controller(), 1);
    broker_->create_topic("t", 1);
  }
  Errors change(const std::vector<Resource>& resources, bool validate_only = false) {
    std::vector<IncrementalAlterConfigsRequest::AlterConfigsResource> asked;
    for (const Resource& resource : resources)
      asked.push_back({resource.type, resource.name, resource.changes});
    IncrementalAlterConfigsRequest request;
    request.resources = asked;
    request.validate_only = validate_only;
    return errors_of(
        broker_->ask<IncrementalAlterConfigsResponse>(handle_incremental_alter_configs, request, 1)
            ->response.responses);
  }
  ErrorCode replace(int8_t type, std::string_view name, std::string_view key,
                    std::string_view value) {
    std::vector<AlterConfigsRequest::AlterConfigsResource::AlterableConfig> configs{{key, value}};
    std::vector<AlterConfigsRequest::AlterConfigsResource> asked{{type, name, configs}};
    AlterConfigsRequest request;
    request.resources = asked;
    return errors_of(broker_->ask<AlterConfigsResponse>(handle_alter_configs, request, 2)
                         ->response.responses)[0];
  }
  template <class Responses>
  static Errors errors_of(const Responses& responses) {
    Errors errors;
    for (const auto& each : responses) errors.push_back(each.error_code);
    return errors;
  }
  std::optional<std::string> znode(const std::string& path) {
    return cluster_.zookeeper.data(path);
  }

  RunnerCluster cluster_;
  std::unique_ptr<BrokerForTest> broker_;
};

TEST_F(ConfigHandlersTest, SingleSettingsOfATopicChange) {
  EXPECT_EQ(
      change({{kTopic, "t", {{"retention.ms", 0, "1000"}, {"cleanup.policy", 2, "compact"}}}}),
      Errors{ErrorCode::NONE});
  EXPECT_EQ(znode("/config/topics/t"),
            R"({"version":1,"config":{"cleanup.policy":"delete,compact","retention.ms":"1000"}})");
  EXPECT_EQ(change({{kTopic, "t", {{"retention.ms", 1, std::nullopt}}}}), Errors{ErrorCode::NONE});
  EXPECT_EQ(znode("/config/topics/t"),
            R"({"version":1,"config":{"cleanup.policy":"delete,compact"}})");
  EXPECT_EQ(replace(kTopic, "t", "segment.ms", "5000"), ErrorCode::NONE);
  EXPECT_EQ(znode("/config/topics/t"), R"({"version":1,"config":{"segment.ms":"5000"}})")
      << "the others are gone";
}

TEST_F(ConfigHandlersTest, AWaitingChangeDoesNotReachARecreatedTopic) {
  std::vector<AlterConfigsRequest::AlterConfigsResource::AlterableConfig> configs{
      {"retention.ms", "1000"}};
  std::vector<AlterConfigsRequest::AlterConfigsResource> asked{{kTopic, "t", configs}};
  AlterConfigsRequest request;
  request.resources = asked;
  const auto before = znode("/config/topics/t");
  broker_->node.session->hold();
  CallUnderTest call(cluster_.loop, request, 2);
  handle_alter_configs(*broker_->services, call.take());
  cluster_.loop.run_ready();

  // The broker's view still has the deleted topic.
  znodes::Topic recreated =
      *znodes::parse_topic("t", *cluster_.zookeeper.data("/brokers/topics/t"));
  recreated.id = TopicId::from_random(1, 2);
  cluster_.zookeeper.put("/brokers/topics/t", znodes::encode(recreated));
  broker_->node.session->release();
  cluster_.loop.run_ready();
  EXPECT_EQ(errors_of(call.answer<AlterConfigsResponse>()->response.responses),
            Errors{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION});
  EXPECT_EQ(znode("/config/topics/t"), before);
}

TEST_F(ConfigHandlersTest, GroupsWithAnyIdHaveConfigsAndAreListed) {
  const Change earliest{"share.auto.offset.reset", 0, "earliest"};
  const std::string too_long(kConfiguredGroupIdBytesMax + 1, 'g');
  EXPECT_EQ(change({{kGroup, "..", {earliest}},
                    {kGroup, "a/b +", {earliest}},
                    {kGroup, "", {earliest}},
                    {kGroup, too_long, {earliest}},
                    {kGroup, "g", {{earliest.name, 0, "never"}}}}),
            (Errors{ErrorCode::NONE, ErrorCode::NONE, ErrorCode::INVALID_REQUEST,
                    ErrorCode::INVALID_REQUEST, ErrorCode::INVALID_CONFIG}));
  const auto listed = [&] {
    std::set<std::string> names;
    const auto answer = broker_->ask<ListConfigResourcesResponse>(handle_list_config_resources,
                                                                  ListConfigResourcesRequest(), 1);
    for (const auto& each : answer->response.config_resources)
      names.insert(std::to_string(each.resource_type) + " " + std::string(each.resource_name));
    return names;
  };
  EXPECT_EQ(listed(), (std::set<std::string>{"2 t", "32 ..", "32 a/b +", "4 1", "8 1"}));
  EXPECT_EQ(change({{kGroup, "..", {{earliest.name, 1, std::nullopt}}}}), Errors{ErrorCode::NONE});
  EXPECT_FALSE(listed().contains("32 .."));
}

TEST_F(ConfigHandlersTest, OneRequestCannotExceedTheLimitOfGroups) {
  const Change earliest{"share.auto.offset.reset", 0, "earliest"};
  cluster_.zookeeper.put("/config/groups/" + std::string(kConfiguredGroupNamesBytesMax - 1, 'g'),
                         "");
  EXPECT_EQ(change({{kGroup, "a", {earliest}}, {kGroup, "b", {earliest}}}),
            (Errors{ErrorCode::NONE, ErrorCode::POLICY_VIOLATION}));
  EXPECT_EQ(replace(kGroup, "a", "share.delivery.count.limit", "3"), ErrorCode::NONE);
}

TEST_F(ConfigHandlersTest, ConfigsOfKafka4CanOnlyBeDeletedWhileItsFeaturesAreNotOffered) {
  const Change limit{"share.delivery.count.limit", 0, "3"};
  const Change dead_letters{"errors.deadletterqueue.group.enable", 0, "true"};
  ASSERT_EQ(change({{kGroup, "g", {limit}}}), Errors{ErrorCode::NONE});
  broker_->kafka4_offered = false;
  EXPECT_EQ(change({{kGroup, "g", {limit}}, {kTopic, "t", {dead_letters}}}),
            (Errors{ErrorCode::INVALID_REQUEST, ErrorCode::INVALID_CONFIG}));
  EXPECT_EQ(change({{kGroup, "g", {{limit.name, 1, std::nullopt}}}}), Errors{ErrorCode::NONE});
  EXPECT_FALSE(znode("/config/groups/g").has_value());
}

TEST_F(ConfigHandlersTest, OfAResourceAllChangesCountOrNone) {
  const auto before = znode("/config/topics/t");
  EXPECT_EQ(
      change({{kTopic, "t", {{"retention.ms", 0, "1000"}, {"nope", 0, "1"}}},
              {kTopic, "gone", {}},
              {kBroker, "", {{"log.retention.ms", 0, "7"}}}}),
      (Errors{ErrorCode::INVALID_CONFIG, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, ErrorCode::NONE}));
  EXPECT_EQ(znode("/config/topics/t"), before);
  EXPECT_EQ(znode("/config/brokers/<default>"),
            R"({"version":1,"config":{"log.retention.ms":"7"}})");
  EXPECT_EQ(change({{kTopic, "t", {{"retention.ms", 0, "1000"}}}}, true), Errors{ErrorCode::NONE});
  EXPECT_EQ(znode("/config/topics/t"), before) << "it was only checked";
}

TEST_F(ConfigHandlersTest, WhatABrokerCannotDoIsNotStored) {
  broker_->configuration.on_trial([](const ConfigSnapshot& wanted, Function<void(Status)> done) {
    done(wanted.config.max_connections == 7 ? Status(invalid_config("seven are too many"))
                                            : Status());
  });
  EXPECT_EQ(change({{kBroker, "1", {{"max.connections", 0, "7"}}}}),
            Errors{ErrorCode::INVALID_REQUEST});
  EXPECT_FALSE(znode("/config/brokers/1").has_value());
  EXPECT_EQ(change({{kBroker, "1", {{"max.connections", 0, "6"}}}}, true), Errors{ErrorCode::NONE});
  EXPECT_FALSE(znode("/config/brokers/1").has_value()) << "validate_only";
  EXPECT_EQ(change({{kBroker, "1", {{"max.connections", 0, "6"}}}}), Errors{ErrorCode::NONE});
  EXPECT_TRUE(znode("/config/brokers/1").has_value());
  EXPECT_EQ(change({{kBroker, "", {{"max.connections", 0, "7"}}}}), Errors{ErrorCode::NONE})
      << "this broker has its own value";
}

TEST_F(ConfigHandlersTest, PasswordsAreStoredEncrypted) {
  const std::string key = "listener.name.clients.ssl.key.password";
  const auto stored = [&] {
    return znodes::parse_config("", znode("/config/brokers/1").value_or("{}")).value()[key];
  };
  EXPECT_EQ(change({{kBroker, "1", {{key, 0, "pw"}}}}), Errors{ErrorCode::INVALID_CONFIG})
      << "there is no password.encoder.secret";
  broker_->set_properties({{"zookeeper.connect", "zk:2181"}, {"password.encoder.secret", "s"}});
  EXPECT_EQ(change({{kBroker, "1", {{key, 0, "pw"}}}}), Errors{ErrorCode::NONE});
  const std::string encoded = stored();
  EXPECT_EQ(*decode_password("s", encoded), "pw");
  EXPECT_EQ(change({{kBroker, "1", {{"log.cleaner.threads", 0, "2"}}}}), Errors{ErrorCode::NONE});
  EXPECT_EQ(stored(), encoded) << "changes of other settings leave it alone";
  EXPECT_EQ(replace(kBroker, "1", key, "other"), ErrorCode::NONE);
  EXPECT_EQ(*decode_password("s", stored()), "other");
}

// DescribeConfigs shows only the configs in effect, so a client that replaces all configs cannot
// name the others.
TEST_F(ConfigHandlersTest, ReplacingAllSettingsLeavesThoseThatAreNotShown) {
  const std::string password = "listener.name.clients.ssl.key.password";
  broker_->set_properties({{"zookeeper.connect", "zk:2181"}, {"password.encoder.secret", "s"}});
  ASSERT_EQ(change({{kBroker, "1", {{password, 0, "pw"}, {"log.cleaner.threads", 0, "2"}}}}),
            Errors{ErrorCode::NONE});
  broker_->set_properties({{"zookeeper.connect", "zk:2181"}, {"password.encoder.secret", "lost"}});
  EXPECT_EQ(replace(kBroker, "1", "max.connections", "5"), ErrorCode::NONE);
  const auto stored = znodes::parse_config("", *znode("/config/brokers/1")).value();
  EXPECT_EQ(stored.size(), 2u);
  EXPECT_EQ(stored.at("max.connections"), "5");
  EXPECT_EQ(*decode_password("s", stored.at(password)), "pw");
}

TEST_F(ConfigHandlersTest, RequestsThatAreWrongInThemselves) {
  const Errors invalid{ErrorCode::INVALID_REQUEST};
  EXPECT_EQ(change({{kTopic, "t", {{"retention.ms", 0, std::nullopt}}}}), invalid);
  EXPECT_EQ(change({{kTopic, "t", {{"retention.ms", 0, "1"}, {"retention.ms", 1, std::nullopt}}}}),
            invalid);
  EXPECT_EQ(change({{kTopic, "t", {}}, {kTopic, "t", {}}}),
            (Errors{ErrorCode::INVALID_REQUEST, ErrorCode::INVALID_REQUEST}));
  EXPECT_EQ(change({{kTopic, "", {}}}), invalid);
  EXPECT_EQ(change({{kBroker, "9", {}}}), invalid);
  EXPECT_EQ(change({{kBroker, "abc", {}}}), invalid);
  EXPECT_EQ(change({{64, "x", {}}}), invalid);
  EXPECT_EQ(replace(kLogger, "1", "root", "INFO"), ErrorCode::INVALID_REQUEST);
}

TEST_F(ConfigHandlersTest, LogLevelsChangeByOurNamesAndKafkas) {
  EXPECT_EQ(change({{kLogger, "1", {{"kafka.controller.KafkaController", 0, "ERROR"}}}}),
            Errors{ErrorCode::NONE});
  EXPECT_EQ(log_level("controller"), LogLevel::error);
  EXPECT_EQ(change({{kLogger, "1", {{"controller", 0, "WARN"}, {"no.such", 0, "INFO"}}}}),
            Errors{ErrorCode::INVALID_CONFIG});
  EXPECT_EQ(log_level("controller"), LogLevel::error) << "none of them counts";
  EXPECT_EQ(change({{kLogger, "1", {{"controller", 0, "LOUD"}}}}),
            Errors{ErrorCode::INVALID_CONFIG});
  EXPECT_EQ(change({{kLogger, "1", {{"controller", 1, std::nullopt}}}}), Errors{ErrorCode::NONE});
  EXPECT_EQ(log_level("controller"), log_level());
  EXPECT_EQ(change({{kLogger, "1", {{"root", 1, std::nullopt}}}}),
            Errors{ErrorCode::INVALID_REQUEST});
}

TEST_F(ConfigHandlersTest, QuotasAreStoredAndFound) {
  using Entry = AlterClientQuotasRequest::EntryData;
  std::vector<Entry::EntityData> both{{"user", "u"}, {"client-id", std::nullopt}},
      ip{{"ip", "10.0.0.1"}}, robot{{"robot", "r"}};
  std::vector<Entry::OpData> bytes{{"producer_byte_rate", 1000, false}},
      rate{{"connection_creation_rate", 5, false}}, none{{"producer_byte_rate", 0, true}};
  const auto alter = [&](std::vector<Entry> entries) {
    AlterClientQuotasRequest request;
    request.entries = entries;
    return errors_of(broker_->ask<AlterClientQuotasResponse>(handle_alter_client_quotas, request, 1)
                         ->response.entries);
  };
  EXPECT_EQ(alter({{both, bytes}, {ip, rate}}), (Errors{ErrorCode::NONE, ErrorCode::NONE}));
  EXPECT_EQ(alter({{robot, bytes}}), Errors{ErrorCode::INVALID_REQUEST});
  EXPECT_EQ(znode("/config/users/u/clients/<default>"),
            R"({"version":1,"config":{"producer_byte_rate":"1000"}})");

  const auto found = [&](std::vector<DescribeClientQuotasRequest::ComponentData> components,
                         bool strict = false) {
    DescribeClientQuotasRequest request;
    request.components = components;
    request.strict = strict;
    const auto answer =
        broker_->ask<DescribeClientQuotasResponse>(handle_describe_client_quotas, request, 1);
    return answer->response.entries ? static_cast<int>(answer->response.entries->size())
                                    : -static_cast<int>(answer->response.error_code);
  };
  EXPECT_EQ(found({}), 2);
  EXPECT_EQ(found({}, true), 0);
  EXPECT_EQ(found({{"user", 0, "u"}}), 1);
  EXPECT_EQ(found({{"user", 0, "u"}}, true), 0) << "it has a client id as well";
  EXPECT_EQ(found({{"user", 2, std::nullopt}, {"client-id", 1, std::nullopt}}, true), 1);
  EXPECT_EQ(found({{"user", 1, std::nullopt}}), 0);
  EXPECT_EQ(found({{"ip", 2, std::nullopt}, {"user", 2, std::nullopt}}),
            -static_cast<int>(ErrorCode::INVALID_REQUEST));
  EXPECT_EQ(alter({{both, none}}), Errors{ErrorCode::NONE});
  EXPECT_EQ(znode("/config/users/u"), std::nullopt) << "the parents go with the last quota";
}

TEST_F(ConfigHandlersTest, ProducersAboveTheirQuotaAreThrottled) {
  Dispatch dispatch(*broker_->services);
  ProduceRequest request;
  request.acks = 1;
  const auto throttled = [&] {
    CallUnderTest call(cluster_.loop, request, 9);
    dispatch.on_call(call.take());
    cluster_.loop.run_ready();
    EXPECT_EQ(call.answer<ProduceResponse>()->response.throttle_time_ms,
              call.outcome().throttled.to_millis());
    return call.outcome().throttled > Duration();
  };
  EXPECT_FALSE(throttled());
  broker_->quotas.set(*znode_of({{"client-id", "test"}}), {{"producer_byte_rate", "0"}});
  EXPECT_TRUE(throttled());
  broker_->quotas.set(*znode_of({{"client-id", "test"}}), {{"producer_byte_rate", "1000000"}});
  EXPECT_FALSE(throttled());
}

TEST_F(ConfigHandlersTest, A10AChangeOnAnIdleConnectionIsDroppedIfThatConnectionEnds) {
  Dispatch dispatch(*broker_->services);
  const MonoTime connected_at = cluster_.loop.now();
  cluster_.loop.advance(Duration::seconds(2));
  broker_->rules->start([](const Status& status) { EXPECT_TRUE(status); });
  cluster_.loop.advance(Duration::seconds(1));
  broker_->rules->change(
      {ResourceType::topic, PatternKind::literal, "t"},
      [](const auto&) {
        return std::vector<AccessRule>{{"User:a", "*", Operation::read, Permission::allow}};
      },
      [](const Status& status) { EXPECT_TRUE(status); });
  cluster_.loop.advance(Duration::seconds(1));
  for (const bool ends : {false, true}) {
    CallUnderTest call(cluster_.loop, CreateAclsRequest(), 3);
    CallPtr taken = call.take();
    taken->peer().connected_at = connected_at;
    taken->peer().software_name = "apache-kafka-java";
    dispatch.on_call(std::move(taken));
    ASSERT_FALSE(call.outcome().is_done());
    call.outcome().has_peer_closed = ends;
    cluster_.loop.advance(Duration::seconds(1));
    EXPECT_EQ(call.outcome().closed.has_value(), ends);
    EXPECT_EQ(call.outcome().body.has_value(), !ends);
  }
}

TEST_F(ConfigHandlersTest, WithoutAnAuthorizerSecurityIsDisabled) {
  std::vector<CreateAclsRequest::AclCreation> creations{{2, "t", 3, "User:a", "*", 3, 3}};
  CreateAclsRequest request;
  request.creations = creations;
  EXPECT_EQ(
      errors_of(broker_->ask<CreateAclsResponse>(handle_create_acls, request, 3)->response.results),
      Errors{ErrorCode::SECURITY_DISABLED});
}

TEST_F(ConfigHandlersTest, NoFeatureCanBeFinalized) {
  std::vector<UpdateFeaturesRequest::FeatureUpdateKey> updates(2);
  updates[0].feature = updates[1].feature = "metadata.version";
  updates[0].max_version_level = 1;
  UpdateFeaturesRequest request;
  request.feature_updates = updates;
  EXPECT_EQ(errors_of(broker_->ask<UpdateFeaturesResponse>(handle_update_features, request, 1)
                          ->response.results),
            Errors{ErrorCode::INVALID_REQUEST});
}

}  // namespace
}  // namespace quokka::config_handlers_test
