#include "broker/security/authorizer.h"

#include <gtest/gtest.h>

#include "broker/request/refusals.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/base/testing/manual_loop.h"
#include "protocol/messages/api_table.h"

namespace quokka::test {
namespace {

TEST(Authorizer, SaysWhatABrokerLacks) {
  const Authorizer authorizer(
      {.enabled = true, .super_users = {"User:admin"}, .allows_without_rules = false});
  LogCapture log(LogLevel::info);
  const auto asks = [&](const char* user, ApiKey api) {
    return authorizer.allows({user, "10.0.0.7", static_cast<int16_t>(api)},
                             Operation::cluster_action, ResourceType::cluster, kClusterResource,
                             Authorizer::Purpose::access);
  };
  EXPECT_TRUE(asks("User:admin", ApiKey::LEADER_AND_ISR));
  EXPECT_FALSE(asks("User:reader", ApiKey::OFFSET_FOR_LEADER_EPOCH));
  EXPECT_FALSE(log.contains("ClusterAction on the cluster")) << "consumers need it not";
  EXPECT_FALSE(asks("User:broker", ApiKey::LEADER_AND_ISR));
  EXPECT_TRUE(
      log.contains("Refused LeaderAndIsr from 10.0.0.7: User:broker lacks the operation "
                   "ClusterAction on the cluster"));
  EXPECT_TRUE(log.contains("User:broker is in super.users"));
  log.drain();
  EXPECT_FALSE(asks("User:broker", ApiKey::UPDATE_METADATA));
  EXPECT_FALSE(log.contains("ClusterAction on the cluster")) << "once a minute";
}

TEST(Authorizer, KeepsWhyAClientWasDenied) {
  ManualLoop clock;
  Refusals refusals(clock);
  Authorizer authorizer({.enabled = true, .super_users = {}, .allows_without_rules = false},
                        &refusals);
  const auto asks = [&](Authorizer::Purpose purpose) {
    return authorizer.allows(
        {"User:alice", "10.0.0.7", static_cast<int16_t>(ApiKey::FETCH), "reports"}, Operation::read,
        ResourceType::topic, "orders", purpose);
  };
  EXPECT_FALSE(asks(Authorizer::Purpose::listing));
  EXPECT_TRUE(refusals.all().empty()) << "a list leaves it out, which is no refusal";
  EXPECT_FALSE(asks(Authorizer::Purpose::shortcut));
  EXPECT_TRUE(refusals.all().empty()) << "another check decides";
  EXPECT_FALSE(asks(Authorizer::Purpose::access));
  ASSERT_EQ(refusals.all().size(), 1u);
  const Refusal refusal = refusals.all()[0].refusal;
  EXPECT_EQ(refusal.client_id, "reports");
  EXPECT_EQ(refusal.cause,
            "It was denied the operation Read on Topic orders, which it needs for Fetch, because "
            "the resource has no rules.");
  EXPECT_EQ(refusal.advice,
            "If it may do that: kafka-acls.sh --add --allow-principal 'User:alice' --operation "
            "Read --topic 'orders'.");
  authorizer.change({{{ResourceType::topic, PatternKind::literal, "orders"},
                      {{"User:alice", "*", Operation::read, Permission::deny}}}});
  EXPECT_FALSE(asks(Authorizer::Purpose::access));
  EXPECT_EQ(refusals.all().size(), 2u);
}

TEST(Authorizer, AdvisesAnIdempotentProducerToGetWriteOnItsTopic) {
  ManualLoop clock;
  Refusals refusals(clock);
  const Authorizer authorizer({.enabled = true, .super_users = {}, .allows_without_rules = false},
                              &refusals);
  EXPECT_FALSE(authorizer.allows_somewhere(
      {"User:alice", "10.0.0.7", static_cast<int16_t>(ApiKey::INIT_PRODUCER_ID)}, Operation::write,
      ResourceType::topic));
  ASSERT_EQ(refusals.all().size(), 1u);
  EXPECT_TRUE(refusals.all()[0].refusal.advice.ends_with("--operation Write --topic 'NAME'."));
}

}  // namespace
}  // namespace quokka::test
