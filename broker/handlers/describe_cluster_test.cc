// DescribeCluster lists the problems of the cluster if the request asks for them and the client has
// Describe or ClusterAction on the cluster.
#include <gtest/gtest.h>

#include "broker/handlers/testing/broker_for_test.h"
#include "protocol/messages/describe_cluster.h"

namespace quokka {
namespace {

class DescribeClusterTest : public testing::Test {
 protected:
  void start(Properties properties) {
    broker_ = std::make_unique<BrokerForTest>(cluster_, cluster_.start(1), std::move(properties));
    cluster_.loop.run_ready();
  }
  std::unique_ptr<Answered<DescribeClusterResponse>> ask(std::optional<std::string_view> question) {
    DescribeClusterRequest request;
    request.question = question;
    return broker_->ask<DescribeClusterResponse>(handle_describe_cluster, request, 0);
  }

  RunnerCluster cluster_;
  std::unique_ptr<BrokerForTest> broker_;
};

TEST_F(DescribeClusterTest, ListsProblemsOnlyIfTheRequestAsks) {
  start({});
  const auto unasked = ask(std::nullopt);
  EXPECT_EQ(unasked->response.wall_ms, -1);
  EXPECT_TRUE(unasked->response.problems.empty());
  const auto asked = ask("topic=orders");
  EXPECT_EQ(asked->response.wall_ms, cluster_.loop.wall_now().ms);
  ASSERT_EQ(asked->response.problems.size(), 1u);
  EXPECT_EQ(asked->response.problems[0].subject, "topic=orders")
      << "the question reached who explains";
  EXPECT_EQ(asked->response.problems[0].since_ms, 7);
  EXPECT_EQ(ask("colour=red")->response.error_code, ErrorCode::INVALID_REQUEST);
}

TEST_F(DescribeClusterTest, TellsNothingToClientsThatMayNotDescribeTheCluster) {
  start({{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"}});
  EXPECT_EQ(ask("")->response.wall_ms, -1);
  const auto allow = [this](Operation operation) {
    const ResourcePattern resource{ResourceType::cluster, PatternKind::literal,
                                   std::string(kClusterResource)};
    broker_->authorizer->change(
        {{resource, {{"User:ANONYMOUS", "*", operation, Permission::allow}}}});
  };
  allow(Operation::cluster_action);
  EXPECT_EQ(ask("")->response.problems.size(), 1u) << "a broker asks";
  allow(Operation::describe);
  EXPECT_EQ(ask("")->response.problems.size(), 1u);
  allow(Operation::create);
  EXPECT_TRUE(ask("")->response.problems.empty());
}

}  // namespace
}  // namespace quokka
