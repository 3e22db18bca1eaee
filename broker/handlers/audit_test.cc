// Tests the audit lines of administrative requests, against an in-memory ZooKeeper.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/handlers/testing/broker_for_test.h"
#include "broker/security/audited_changes.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/messages/every_message.h"

namespace quokka::audit_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

constexpr int8_t kTopicResource = 2, kLoggerResource = 8;

class AuditTest : public testing::Test {
 protected:
  void SetUp() override {
    broker_.rules->start([](const Status& status) { EXPECT_TRUE(status); });
    broker_.token_store->start([](const Status& status) { EXPECT_TRUE(status); });
    cluster_.loop.run_ready();
    broker_.create_topic("t", 1);
  }

  // Sends the request as User:alice, and returns the changes that are attributed to her.
  template <class Request>
  std::vector<std::string> audited(void (*handle)(Services&, CallPtr), const Request& request) {
    constexpr std::string_view kPrefix = "INFO [audit] ";
    constexpr std::string_view kSuffix =
        R"(. Requested by "User:alice" from 127.0.0.1 with client id "test")";
    log_.drain();
    CallUnderTest call(cluster_.loop, request, Request::kVersionMax);
    CallPtr taken = call.take();
    taken->peer().principal = "User:alice";
    handle(*broker_.services, std::move(taken));
    cluster_.loop.run_ready();
    std::vector<std::string> changes;
    for (const std::string& line : log_.lines())
      if (line.starts_with(kPrefix) && line.ends_with(kSuffix))
        changes.push_back(
            line.substr(kPrefix.size(), line.size() - kPrefix.size() - kSuffix.size()));
    return changes;
  }

  std::vector<std::string> set_config(int8_t type, std::string_view name, std::string_view key,
                                      std::string_view value, bool validate_only = false) {
    using Resource = IncrementalAlterConfigsRequest::AlterConfigsResource;
    std::vector<Resource::AlterableConfig> configs{{key, 0, value}};
    std::vector<Resource> resources{{type, name, configs}};
    IncrementalAlterConfigsRequest request;
    request.resources = resources;
    request.validate_only = validate_only;
    return audited(handle_incremental_alter_configs, request);
  }

  LogCapture log_{LogLevel::info};
  RunnerCluster cluster_;
  BrokerForTest broker_{cluster_,
                        cluster_.start(1),
                        {{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                         {"super.users", "User:ANONYMOUS;User:alice"},
                         {"delegation.token.secret.key", "master-secret"}}};
};

TEST_F(AuditTest, AConfigChangeIsLoggedOnlyIfItChangesSomething) {
  EXPECT_THAT(set_config(kTopicResource, "t", "retention.ms", "5", true), IsEmpty());
  EXPECT_THAT(set_config(kTopicResource, "t", "retention.ms", "soon"), IsEmpty());
  EXPECT_THAT(set_config(kTopicResource, "t", "retention.ms", "5"),
              ElementsAre(R"(Config of topic t changed: retention.ms from (unset) to "5")"));
  EXPECT_THAT(set_config(kTopicResource, "t", "retention.ms", "5"), IsEmpty());
  EXPECT_THAT(set_config(kTopicResource, "t", "retention.ms", "6"),
              ElementsAre(R"(Config of topic t changed: retention.ms from "5" to "6")"));
}

TEST_F(AuditTest, SwitchingTheAuditLogOffOrOnIsLogged) {
  EXPECT_THAT(set_config(kLoggerResource, "1", "audit", "ERROR", true), IsEmpty());
  EXPECT_THAT(set_config(kLoggerResource, "1", "audit", "ERROR"),
              ElementsAre(R"(Log level of "audit" changed from INFO to ERROR)"));
  EXPECT_THAT(set_config(kLoggerResource, "1", "audit", "INFO"),
              ElementsAre(R"(Log level of "audit" changed from ERROR to INFO)"));
  clear_log_level("audit");
}

TEST(AuditedConfigs, HideSecretsAndTheValuesOfUnknownKeys) {
  EXPECT_EQ(config_differences(znodes::ConfigType::brokers, {{"ssl.key.password", "old"}},
                               {{"listener.name.a.plain.sasl.jaas.config", "secret"},
                                {"sasl.oauthbearer.jwks.endpoint.url", "https://u:secret@idp"},
                                {"ssl.key.password", "secret"},
                                {"unknown", "secret"}}),
            R"("listener.name.a.plain.sasl.jaas.config" from (unset) to (hidden), )"
            R"(sasl.oauthbearer.jwks.endpoint.url from (unset) to (hidden), )"
            R"(ssl.key.password from (hidden) to (hidden), "unknown" from (unset) to (hidden))");
}

TEST(AuditedConfigs, QuoteAndLimitWhatClientsChoose) {
  EXPECT_EQ(audit_quoted(R"(a". Requested by \)"), R"("a\". Requested by \\")");
  EXPECT_EQ(audit_quoted(std::string(9000, 'x')),
            '"' + std::string(kAuditedTextBytesMax, 'x') + "\"... (9000 bytes)");
  znodes::ConfigMap many;
  for (int i = 0; i < 150; ++i) many[std::to_string(i)] = "";
  EXPECT_TRUE(config_differences(znodes::ConfigType::topics, {}, many).ends_with("50 more keys"));
  many["retention.ms"] = "1";
  EXPECT_THAT(config_differences(znodes::ConfigType::topics, {}, many), StartsWith("retention.ms"));
}

TEST_F(AuditTest, Quotas) {
  using Entry = AlterClientQuotasRequest::EntryData;
  std::vector<Entry::EntityData> entity{{"user", "bob b"}, {"client-id", std::nullopt}};
  std::vector<Entry::OpData> ops{{"producer_byte_rate", 1024, false}};
  std::vector<Entry> entries{{entity, ops}};
  AlterClientQuotasRequest request;
  request.entries = entries;
  request.validate_only = true;
  EXPECT_THAT(audited(handle_alter_client_quotas, request), IsEmpty());
  request.validate_only = false;
  EXPECT_THAT(audited(handle_alter_client_quotas, request),
              ElementsAre(R"(Quota of user "bob b" with the default client id changed: )"
                          R"(producer_byte_rate from (unset) to "1024")"));
}

TEST_F(AuditTest, ScramCredentials) {
  std::vector<AlterUserScramCredentialsRequest::ScramCredentialUpsertion> upsertions{
      {"bob", 1, 4096, bytes_of("salt"), bytes_of("salted")}};
  AlterUserScramCredentialsRequest request;
  request.upsertions = upsertions;
  EXPECT_THAT(audited(handle_alter_user_scram_credentials, request),
              ElementsAre(R"(SCRAM credential of user "bob" changed: SCRAM-SHA-256 from (unset) )"
                          "to (hidden)"));
}

TEST_F(AuditTest, Acls) {
  const std::string acl = R"(Allow Read for "User:bob" from host "*" on Topic:LITERAL:"t")";
  std::vector<CreateAclsRequest::AclCreation> creations{{2, "t", 3, "User:bob", "*", 3, 3}};
  CreateAclsRequest create;
  create.creations = creations;
  EXPECT_THAT(audited(handle_create_acls, create), ElementsAre("ACL added: " + acl));
  EXPECT_TRUE(log_.contains("ACL added: " + acl + ". Read from ZooKeeper"));
  EXPECT_THAT(audited(handle_create_acls, create), IsEmpty());
  EXPECT_FALSE(log_.contains("ACL added"));

  std::vector<DeleteAclsRequest::DeleteAclsFilter> filters{
      {2, std::nullopt, 1, "User:bob", std::nullopt, 1, 1}};
  DeleteAclsRequest remove;
  remove.filters = filters;
  EXPECT_THAT(audited(handle_delete_acls, remove), ElementsAre("ACL removed: " + acl));
}

TEST_F(AuditTest, DelegationTokens) {
  EXPECT_THAT(audited(handle_create_delegation_token, CreateDelegationTokenRequest()),
              ElementsAre(HasSubstr(R"( of "User:alice" created: expiry timestamp )")));
  EXPECT_FALSE(log_.contains("Read from ZooKeeper"));
  const DelegationTokens::TokenPtr token = broker_.tokens.all().at(0);
  RenewDelegationTokenRequest renew;
  renew.hmac = token->hmac;
  renew.renew_period_ms = 1000;
  EXPECT_THAT(audited(handle_renew_delegation_token, renew),
              ElementsAre(HasSubstr("changed: expiry timestamp from ")));
  ExpireDelegationTokenRequest expire;
  expire.hmac = token->hmac;
  expire.expiry_time_period_ms = -1;
  EXPECT_THAT(
      audited(handle_expire_delegation_token, expire),
      ElementsAre("Delegation token " + token->details.token_id + R"( of "User:alice" removed)"));
}

TEST_F(AuditTest, TheLifeOfATopic) {
  std::vector<CreateTopicsRequest::CreatableTopic> topics(1);
  topics[0].name = "u";
  topics[0].num_partitions = 2;
  topics[0].replication_factor = 1;
  CreateTopicsRequest create;
  create.topics = topics;
  create.validate_only = true;
  EXPECT_THAT(audited(handle_create_topics, create), IsEmpty());
  create.validate_only = false;
  EXPECT_THAT(audited(handle_create_topics, create),
              ElementsAre(StartsWith("Topic u created: partition count 2, replication factor 1")));
  EXPECT_TRUE(log_.contains("Topic u created: partition count 2. Read from ZooKeeper"));
  EXPECT_THAT(audited(handle_create_topics, create), IsEmpty());

  std::vector<CreatePartitionsRequest::CreatePartitionsTopic> grown{{"u", 5, std::nullopt}};
  CreatePartitionsRequest grow;
  grow.topics = grown;
  EXPECT_THAT(audited(handle_create_partitions, grow),
              ElementsAre("Partition count of topic u changed from 2 to 5"));
  EXPECT_TRUE(log_.contains("changed from 2 to 5. Read from ZooKeeper"));

  std::vector<DeleteTopicsRequest::DeleteTopicState> doomed{{"u", {}}};
  DeleteTopicsRequest remove;
  remove.topics = doomed;
  EXPECT_THAT(audited(handle_delete_topics, remove),
              ElementsAre(StartsWith("Topic u marked for deletion: partition count 5")));
  EXPECT_TRUE(log_.contains("Topic u deleted. The controller completed its deletion"));
}

TEST_F(AuditTest, AutomaticCreation) {
  std::vector<MetadataRequest::MetadataRequestTopic> named{{{}, "typo"}};
  MetadataRequest request;
  request.topics = named;
  EXPECT_THAT(audited(handle_metadata, request),
              ElementsAre(StartsWith("Topic typo created automatically: partition count 1")));
}

TEST_F(AuditTest, ReassignmentsAndElections) {
  cluster_.start(2);
  cluster_.create_topic("u", {{1, 2}, {2, 1}});
  using Topic = AlterPartitionReassignmentsRequest::ReassignableTopic;
  std::vector<BrokerId> target{BrokerId(2), BrokerId(1)};
  std::vector<Topic::ReassignablePartition> partitions{{PartitionIndex(0), Array(target)},
                                                       {PartitionIndex(9), Array(target)}};
  std::vector<Topic> topics{{"u", partitions}};
  AlterPartitionReassignmentsRequest move;
  move.topics = topics;
  // The metadata of these brokers lacks the replicas.
  EXPECT_THAT(
      audited(handle_alter_partition_reassignments, move),
      ElementsAre(testing::MatchesRegex("Reassignment of u-0 started: replicas from .* to 2,1")));

  ElectLeadersRequest elect;
  elect.topic_partitions = std::nullopt;
  EXPECT_THAT(audited(handle_elect_leaders, elect),
              ElementsAre("Leaders elected with election type PREFERRED: u-0"));
  EXPECT_TRUE(log_.contains("Partition u-0: Leader changed from 1 to 2. Cause: preferred leader"));
}

}  // namespace
}  // namespace quokka::audit_test
