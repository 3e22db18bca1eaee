#include "tools/commands/balance/balancer_client.h"

#include <fmt/core.h>

#include <algorithm>

#include "coord/balance/balance_json.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/describe_cluster.h"
#include "tools/cli/client_tool.h"

namespace quokka {
namespace balancer_client {
namespace {

// The controller asks all brokers for their sizes and then plans. This time is added to the request
// timeout.
constexpr Duration kPlanningTime = Duration::seconds(10);

Error denied(std::string_view operation) {
  return {ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
          fmt::format("Cluster authorization failed: this request to the balancer needs {0} on the "
                      "cluster. Pass the credentials of another user with --command-config, or add "
                      "the ACL with kafka-acls.sh --add --cluster --operation {0} "
                      "--allow-principal User:NAME.",
                      operation)};
}

// Each request asks for the controller again, since a former controller can still be reachable.
Result<BrokerId> find_controller(BlockingClient& client) {
  const auto metadata = client.metadata(std::vector<std::string>(), false);
  if (!metadata) return metadata.error();
  for (const auto& broker : metadata->message.brokers)
    if (broker.node_id == metadata->message.controller_id) return broker.node_id;
  return Error{ErrorCode::NOT_CONTROLLER, "The cluster has no controller at the moment"};
}

// `operation` is the permission on the cluster that the request needs.
template <class Response, class Request>
Result<BalanceReport> send(BlockingClient& client, const Request& request, Duration timeout,
                           std::string_view operation) {
  const Result<BrokerId> controller = find_controller(client);
  if (!controller) return controller.error();
  const Result<BlockingConnection*> connection = client.broker(*controller);
  if (!connection) return connection.error();
  if (!(*connection)->serves(Request::kApiKey)) return controller_has_no_balancer(*controller);
  const auto answer = (*connection)->template call<Response>(request, timeout);
  if (!answer) return answer.error();
  const Response& response = answer->message;
  if (response.error_code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED) return denied(operation);
  if (response.error_code == ErrorCode::NOT_CONTROLLER)
    return Error{ErrorCode::NOT_CONTROLLER,
                 fmt::format("Broker {} is no longer the controller, or is still loading its state",
                             controller->value)};
  if (const Status status = outcome_of(response.error_code, response.error_message, ""); !status)
    return status.error();
  if (response.balance_report.empty()) return controller_has_no_balancer(*controller);
  return parse_balance_report(text_of(response.balance_report));
}

}  // namespace
}  // namespace balancer_client

Result<BalanceReport> query_balancer_once(BlockingClient& client, BalanceQuery query) {
  DescribeClusterRequest request;
  request.balance_query = static_cast<int8_t>(query);
  Duration timeout = client.settings().request_timeout;
  if (query == BalanceQuery::proposal) timeout = timeout + balancer_client::kPlanningTime;
  return balancer_client::send<DescribeClusterResponse>(client, request, timeout, "Describe");
}

Result<BalanceReport> query_balancer(BlockingClient& client, BalanceQuery query) {
  return client.persist([&] { return query_balancer_once(client, query); });
}

Result<BalanceReport> command_balancer(BlockingClient& client, const BalanceCommand& command) {
  const std::string json = json_of(command);
  const Duration timeout = client.settings().request_timeout + balancer_client::kPlanningTime;
  AlterPartitionReassignmentsRequest request;
  request.timeout_ms = static_cast<int32_t>(std::min<int64_t>(timeout.to_millis(), INT32_MAX));
  request.balance_command = bytes_of(json);
  // A command states a goal, so it does no harm if the controller receives it twice.
  return client.persist([&] {
    return balancer_client::send<AlterPartitionReassignmentsResponse>(client, request, timeout,
                                                                      "Alter");
  });
}

}  // namespace quokka
