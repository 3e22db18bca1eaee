#include "broker/link/broker_orders.h"

#include <utility>

#include "coord/link/link_json.h"
#include "protocol/messages/describe_cluster.h"

namespace quokka::links {
namespace {

Result<OrderResults> results_in(const Result<Answer<DescribeClusterResponse>>& answer) {
  if (!answer) return Error{answer.code(), "does not respond (" + answer.error().message + ")"};
  const DescribeClusterResponse& response = answer->message;
  if (response.error_code != ErrorCode::NONE)
    return Error{response.error_code,
                 "rejects the controller's request (" +
                     std::string(response.error_message.value_or(name(response.error_code))) + ")"};
  if (response.link_report.empty())
    return Error{ErrorCode::UNSUPPORTED_VERSION,
                 "does not know links, because it runs Apache Kafka or an earlier release of "
                 "Quokka. It would accept writes to mirrors. Upgrade it"};
  return parse_order_results(text_of(response.link_report));
}

}  // namespace

void send_orders(BrokerClient& client, BrokerId broker, const LinkOrders& orders,
                 Function<void(Result<OrderResults>)> done) {
  const std::string json = json_of(orders);
  DescribeClusterRequest request;
  request.link_orders = bytes_of(json);
  client.send<DescribeClusterResponse>(
      broker, request, {0},
      [done = std::move(done)](const Result<Answer<DescribeClusterResponse>>& answer) mutable {
        done(results_in(answer));
      });
}

}  // namespace quokka::links
