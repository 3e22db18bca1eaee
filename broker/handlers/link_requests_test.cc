// Tests the permissions of the tagged fields that carry commands, queries and orders for links.
#include <gtest/gtest.h>

#include "broker/handlers/testing/broker_for_test.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/describe_cluster.h"

namespace quokka::link_requests_test {
namespace {

TEST(LinkRequests, EachNeedsItsOwnPermissionOnTheCluster) {
  RunnerCluster cluster;
  BrokerForTest broker(cluster, cluster.start(1),
                       {{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"}});
  cluster.loop.run_ready();
  const auto served_with = [&](Operation operation) {
    broker.authorizer->change(
        {{{ResourceType::cluster, PatternKind::literal, std::string(kClusterResource)},
          {{"User:ANONYMOUS", "*", operation, Permission::allow}}}});
    const auto describe = [&](Bytes DescribeClusterRequest::* field) {
      DescribeClusterRequest request;
      request.*field = bytes_of(std::string_view("x;"));
      const auto answer = broker.ask<DescribeClusterResponse>(handle_describe_cluster, request, 0);
      return std::string(text_of(answer->response.link_report));
    };
    AlterPartitionReassignmentsRequest command;
    command.link_command = bytes_of(std::string_view("x;"));
    const auto answer = broker.ask<AlterPartitionReassignmentsResponse>(
        handle_alter_partition_reassignments, command, 0);
    return std::string(text_of(answer->response.link_report)) +
           describe(&DescribeClusterRequest::link_query) +
           describe(&DescribeClusterRequest::link_orders);
  };
  EXPECT_EQ(served_with(Operation::create), "");
  EXPECT_EQ(served_with(Operation::describe), "report x;");
  EXPECT_EQ(served_with(Operation::alter), "run x;report x;");
  EXPECT_EQ(served_with(Operation::cluster_action), "report x;obey x;");
}

}  // namespace
}  // namespace quokka::link_requests_test
