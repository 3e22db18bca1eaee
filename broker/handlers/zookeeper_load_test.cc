// A request for many znodes must not fill the ZooKeeper session that the controller uses too.
#include <gtest/gtest.h>

#include "broker/handlers/dispatch.h"
#include "broker/handlers/testing/broker_for_test.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/describe_client_quotas.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/describe_user_scram_credentials.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/list_config_resources.h"

namespace quokka::zookeeper_load_test {
namespace {

constexpr size_t kNames = 4 * PacedSession::kInFlightMax;
constexpr size_t kEarlierReads = 4 * PacedSession::kInFlightMax;
constexpr int8_t kTopic = 2, kBroker = 4;

struct Expected {
  std::optional<ListingSource> listing{};
  size_t direct = 0;  // operations of the controller
  size_t writes = 0;  // in flight at a time
};
constexpr Expected kListing{.listing = ListingSource::zookeeper};
// Each read in flight is followed by a write.
constexpr Expected kManyUpdates{.writes = PacedSession::kInFlightMax};

class ZookeeperLoadTest : public testing::Test {
 protected:
  void SetUp() override {
    broker_ = std::make_unique<BrokerForTest>(
        cluster_, cluster_.start(1),
        Properties{{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                   {"super.users", "User:ANONYMOUS"},
                   {"remote.log.storage.system.enable", "true"},
                   {"quokka.remote.storage.url", "file:///unused"}});
    ASSERT_EQ(cluster_.controller(), 1);
    // A broker creates these when it starts.
    for (const char* path : {"/kafka-acl/Topic", "/kafka-acl-changes"})
      cluster_.zookeeper.put(path, std::nullopt);
    for (size_t i = 0; i < kNames; ++i) {
      const std::string& name = names_.emplace_back("name-" + std::to_string(i));
      broker_->create_topic(name, 1);
      cluster_.zookeeper.put("/config/users/" + name, znodes::encode_config({}));
    }
  }

  // Returns one element for each name.
  template <class Element, class Fill>
  std::vector<Element> for_each_name(Fill fill) const {
    std::vector<Element> elements(names_.size());
    for (size_t i = 0; i < elements.size(); ++i) fill(elements[i], names_[i]);
    return elements;
  }

  // The paced session is full beforehand, so any further read in flight has bypassed it.
  template <class Request>
  void expect_paced(const Request& request, int16_t version, const Expected& expected = {}) {
    SCOPED_TRACE(name(Request::kApiKey));
    const FakeSession& session = *broker_->node.session;
    const size_t other_calls = session.calls() + kEarlierReads + expected.direct;
    for (size_t i = 0; i < kEarlierReads; ++i)
      broker_->paced_session.exists("/", Watch::no, [](ZkOutcome, const ZnodeStat&) {});
    Dispatch dispatch(*broker_->services);
    CallUnderTest call(cluster_.loop, request, version);
    dispatch.on_call(call.take());
    size_t in_flight_max = 0, tasks_left = 10'000;
    Task sample = [&] {
      in_flight_max = std::max(in_flight_max, session.waiting());
      if (!call.outcome().is_done() && --tasks_left > 0) cluster_.loop.post([&] { sample(); });
    };
    sample();
    cluster_.loop.run_ready();
    EXPECT_TRUE(call.outcome().body);
    EXPECT_GT(session.calls(), other_calls) << "The request has not reached ZooKeeper.";
    EXPECT_LE(in_flight_max, PacedSession::kInFlightMax + expected.direct + expected.writes);
    EXPECT_EQ(call.outcome().listing, expected.listing);
  }

  RunnerCluster cluster_;
  std::unique_ptr<BrokerForTest> broker_;
  std::vector<std::string> names_;
};

TEST_F(ZookeeperLoadTest, ListingsLimitTheirReadsAndUseTheListingQueue) {
  expect_paced(DescribeClientQuotasRequest(), 1, kListing);
  expect_paced(DescribeUserScramCredentialsRequest(), 0, kListing);
  expect_paced(ListConfigResourcesRequest(), 1, kListing);
  auto resources = for_each_name<DescribeConfigsRequest::DescribeConfigsResource>(
      [](auto& each, std::string_view name) { each = {kTopic, name, {}}; });
  DescribeConfigsRequest request;
  request.resources = resources;
  expect_paced(request, 1, kListing);
}

TEST_F(ZookeeperLoadTest, ChangesOfConfigsLimitTheirReads) {
  const auto topic = [](auto& each, std::string_view name) { each = {kTopic, name, {}}; };
  auto replaced = for_each_name<AlterConfigsRequest::AlterConfigsResource>(topic);
  AlterConfigsRequest replace;
  replace.resources = replaced;
  expect_paced(replace, 2, kManyUpdates);

  auto changed = for_each_name<IncrementalAlterConfigsRequest::AlterConfigsResource>(topic);
  IncrementalAlterConfigsRequest change;
  change.resources = changed;
  expect_paced(change, 1, kManyUpdates);

  // With tiering, a replacement of the brokers' configs first reads those of all topics.
  replaced = {{kBroker, "", {}}};
  replace.resources = replaced;
  expect_paced(replace, 2, {.writes = 1});
}

TEST_F(ZookeeperLoadTest, ChangesOfUsersLimitTheirReads) {
  using Entry = AlterClientQuotasRequest::EntryData;
  std::vector<Entry::EntityData> user{{"user", "alice"}};
  std::vector<Entry::OpData> rate{{"producer_byte_rate", 1000, false}};
  std::vector<Entry> entries{{user, rate}};
  AlterClientQuotasRequest quotas;
  quotas.entries = entries;
  expect_paced(quotas, 1);

  auto deletions = for_each_name<AlterUserScramCredentialsRequest::ScramCredentialDeletion>(
      [](auto& each, std::string_view name) { each = {name, 1}; });
  AlterUserScramCredentialsRequest credentials;
  credentials.deletions = deletions;
  expect_paced(credentials, 0);

  auto creations = for_each_name<CreateAclsRequest::AclCreation>(
      [](auto& each, std::string_view name) { each = {kTopic, name, 3, "User:alice", "*", 3, 3}; });
  CreateAclsRequest acls;
  acls.creations = creations;
  expect_paced(acls, 1, kManyUpdates);
}

TEST_F(ZookeeperLoadTest, ChecksOfTopicsLimitTheirReads) {
  auto topics = for_each_name<CreatePartitionsRequest::CreatePartitionsTopic>(
      [](auto& each, std::string_view name) { each = {name, 1, std::nullopt}; });
  CreatePartitionsRequest request;
  request.topics = topics;
  // The controller first confirms its role with one operation of its own.
  expect_paced(request, 2, {.direct = 1});

  for (std::string& name : names_) name += "-new";
  auto wanted = for_each_name<CreateTopicsRequest::CreatableTopic>(
      [](auto& each, std::string_view name) { each = {name, 1, 1, {}, {}}; });
  CreateTopicsRequest dry_run;
  dry_run.topics = wanted;
  dry_run.validate_only = true;
  expect_paced(dry_run, 7, {.direct = 1});
}

}  // namespace
}  // namespace quokka::zookeeper_load_test
