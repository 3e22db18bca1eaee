#include "tools/commands/link/link_client.h"

#include <fmt/core.h>

#include "coord/link/link_json.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/describe_cluster.h"
#include "tools/cli/client_tool.h"

namespace quokka {
namespace link_client {
namespace {

// The controller may have to wait for the source. This time is added to the request timeout.
constexpr Duration kSourceTime = Duration::seconds(25);

Error has_no_links(const BlockingConnection& controller) {
  return {
      ErrorCode::UNSUPPORTED_VERSION,
      "The controller at " + controller.address().str() +
          " does not know links, because it runs Apache Kafka or Quokka 0.3.0 or older. "
          "--bootstrap-server must name the destination, and all its brokers need this release."};
}

// `operation` is the permission on the cluster that the request needs.
template <class Response, class Request>
Result<links::LinksReport> send(BlockingClient& client, const Request& request,
                                std::string_view operation) {
  // A former controller can still be reachable, so each request asks for the controller again.
  const auto metadata = client.metadata(std::vector<std::string>(), false);
  if (!metadata) return metadata.error();
  if (metadata->message.controller_id.value < 0)
    return Error{ErrorCode::NOT_CONTROLLER, "The cluster has no controller at the moment"};
  const Result<BlockingConnection*> connection = client.broker(metadata->message.controller_id);
  if (!connection) return connection.error();
  BlockingConnection& controller = **connection;
  if (!controller.serves(Request::kApiKey)) return has_no_links(controller);
  const auto answer =
      controller.template call<Response>(request, client.settings().request_timeout + kSourceTime);
  if (!answer) return answer.error();
  const Response& response = answer->message;
  if (response.error_code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
    return Error{response.error_code,
                 fmt::format("Cluster authorization failed: this command needs {} on the "
                             "destination cluster. Pass the credentials of another user with "
                             "--command-config.",
                             operation)};
  if (const Status status = outcome_of(response.error_code, response.error_message, ""); !status)
    return status.error();
  if (response.link_report.empty()) return has_no_links(controller);
  return links::parse_links_report(text_of(response.link_report));
}

}  // namespace
}  // namespace link_client

Result<links::LinksReport> query_links(BlockingClient& client, const links::LinkQuery& query) {
  const std::string json = json_of(query);
  DescribeClusterRequest request;
  request.link_query = bytes_of(json);
  return client.persist(
      [&] { return link_client::send<DescribeClusterResponse>(client, request, "Describe"); });
}

Result<links::LinksReport> command_link(BlockingClient& client, links::LinkCommand command,
                                        std::optional<MonoTime> deadline) {
  // A command states a goal, so it may be repeated. LateRequests refuses a late first copy.
  return client.persist([&] {
    if (deadline) command.timeout_ms = std::max<int64_t>(1, (*deadline - client.now()).to_millis());
    const std::string json = json_of(command);
    AlterPartitionReassignmentsRequest request;
    request.timeout_ms = client.settings().request_timeout_ms();
    request.link_command = bytes_of(json);
    return link_client::send<AlterPartitionReassignmentsResponse>(client, request, "Alter");
  });
}

}  // namespace quokka
