#include "broker/link/broker_orders.h"

#include <utility>

#include <fmt/core.h>
#include "coord/link/link_edits.h"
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
                 "does not know links, because it runs Apache Kafka or Quokka 0.3.0 or older. It "
                 "would accept writes to mirrors. Upgrade it"};
  return parse_order_results(text_of(response.link_report));
}

}  // namespace

Async<Result<OrderResults>> send_orders(Loop& loop, BrokerClient& client, BrokerId broker,
                                        const LinkOrders& orders) {
  const std::string json = json_of(orders);
  DescribeClusterRequest request;
  request.link_orders = bytes_of(json);
  Awaited<Result<Answer<DescribeClusterResponse>>> responded(loop);
  client.send<DescribeClusterResponse>(broker, request, {0}, responded.callback());
  const auto response = co_await responded;
  co_return results_in(response);
}

Async<ResultsByBroker> send_to_all(NodeContext& context, BrokerClient& client,
                                   const LinkOrders& orders) {
  const ClusterViewPtr view = context.view().get();
  std::map<BrokerId, Async<Result<OrderResults>>> requests;
  for (const BrokerView& broker : view->brokers())
    requests.emplace(broker.id, send_orders(context.loop(), client, broker.id, orders));
  ResultsByBroker all;
  for (const auto& request : requests) {
    Result<OrderResults> results = co_await request.second;
    all.emplace(request.first, std::move(results));
  }
  co_return all;
}

Async<Result<std::vector<OrderResults>>> ask_all_brokers(NodeContext& context,
                                                         const LinkOrders& orders) {
  BrokerClient client = context.broker_client("link-check", Duration::seconds(15));
  const ResultsByBroker responses = co_await send_to_all(context, client, orders);
  std::vector<OrderResults> all;
  for (const auto& [broker, results] : responses) {
    if (!results)
      co_return invalid_request(
          fmt::format("Broker {} {}.", broker.value, results.error().message));
    if (!results->connection_error.empty())
      co_return invalid_request(fmt::format("Broker {} cannot use the link. {}", broker.value,
                                            results->connection_error));
    all.push_back(*results);
  }
  co_return all;
}

Async<Result<std::vector<std::string>>> check_tails(NodeContext& context, std::string link,
                                                    ForkOffsets forks) {
  if (forks.empty()) co_return std::vector<std::string>();
  const LinkOrders orders{.link = std::move(link), .forks = std::move(forks)};
  const auto all = co_await ask_all_brokers(context, orders);
  if (!all) co_return all.error();
  TailSurvey merged;
  for (const OrderResults& each : *all) {
    std::ranges::copy(each.survey.tails, std::back_inserter(merged.tails));
    std::ranges::copy(each.survey.groups, std::back_inserter(merged.groups));
    merged.lacks_groups = merged.lacks_groups || each.survey.lacks_groups;
  }
  co_return plan_tails(std::move(merged));
}

}  // namespace quokka::links
