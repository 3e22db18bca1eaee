#include "tools/commands/preflight/cluster_survey.h"

#include <gtest/gtest.h>

#include "protocol/client/testing/scripted_broker.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/metadata.h"

namespace quokka::preflight_tool::cluster_survey_test {
namespace {

using quokka::testing::ScriptedBroker;

// Surveys one Quokka broker during a restore. It explains nothing to a user without Describe.
Facts survey_during_restore(bool explains) {
  const auto respond = [explains](const quokka::testing::ScriptedRequest& request, uint16_t port) {
    if (request.key == ApiKey::METADATA) {
      MetadataResponse::MetadataResponseBroker self{BrokerId(1), "127.0.0.1", port, {}};
      MetadataResponse response;
      response.brokers = {&self, 1};
      return ScriptedBroker::body_of(response, request.version);
    }
    DescribeClusterResponse::Problem problem{"restore-unconfirmed", 1, "", -1, "", ""};
    DescribeClusterResponse response;
    if (explains) {
      response.wall_ms = 1;
      response.problems = {&problem, 1};
    }
    return ScriptedBroker::body_of(response, request.version);
  };
  ScriptedBroker broker({ApiKey::API_VERSIONS, ApiKey::METADATA, ApiKey::DESCRIBE_CLUSTER,
                         ApiKey::LEADER_AND_ISR, ApiKey::CONSUMER_GROUP_HEARTBEAT},
                        [&](const quokka::testing::ScriptedRequest& request) {
                          return respond(request, broker.port());
                        });
  broker.know_api_versions_to(ApiVersionsRequest::kVersionMax);
  broker.start();
  BlockingClientSettings settings;
  settings.servers = {{"127.0.0.1", broker.port()}};
  settings.api_timeout = Duration::seconds(5);
  BlockingClient client(settings, [](const auto&) {});
  Intent intent;
  intent.is_back = true;
  Facts facts;
  survey_cluster(client, intent, facts);
  return facts;
}

TEST(ClusterSurveyTest, ARestoreIsEitherReportedOrAGap) {
  for (const bool explains : {true, false}) {
    const Facts facts = survey_during_restore(explains);
    ASSERT_TRUE(facts.cluster);
    EXPECT_EQ(facts.cluster->has_unconfirmed_restore, explains);
    const auto is_about_restore = [](const Gap& gap) { return gap.cause.starts_with("A restore"); };
    EXPECT_NE(std::ranges::any_of(facts.gaps, is_about_restore), explains);
  }
}

}  // namespace
}  // namespace quokka::preflight_tool::cluster_survey_test
