// DescribeCluster (key 60), versions 0-2: the live brokers as the client's listener reaches them, and the controller.
//
// Any broker answers from its view. The controller is -1 while it is not known or cannot be reached by this listener. Version 1 brought the endpoint
// type (KIP-919): only brokers (1) are here. Version 2 may ask for fenced brokers too. There are
// none, because a broker that loses its ZooKeeper session is no longer registered.
//
// Not in Kafka: the answer lists the problems of the cluster and their causes if the request has tagged field 31 and the client has Describe or
// ClusterAction on the cluster. With the same permission, tagged field 26 gets the samples for the dashboard's charts instead of the brokers,
// tagged field 25 gets the balancer's report from the controller, and tagged field 24 the status of links. The controller's orders for a link, in
// tagged field 23, need ClusterAction. Tagged field 22 identifies a run of confirm-restore, and makes each broker reload its configs once.
#include <string>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/metrics/history_messages.h"
#include "broker/security/authorized_operations.h"
#include "coord/balance/balance_json.h"
#include "coord/balance/balancer.h"
#include "coord/causes/problem_messages.h"
#include "coord/link/cluster_links.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/version.h"
#include "protocol/messages/describe_cluster.h"

namespace quokka {

namespace describe_cluster {
namespace {

constexpr int8_t kBrokers = 1, kControllers = 2;

struct Parts {
  const BrokerIdentity& identity;
  ViewHolder& views;
  const Access access;
};

void refuse_endpoint_type(CallPtr call, int8_t type) {
  DescribeClusterResponse response;
  const bool controllers = type == kControllers;
  response.error_code = controllers ? ErrorCode::MISMATCHED_ENDPOINT_TYPE : ErrorCode::UNSUPPORTED_ENDPOINT_TYPE;
  const std::string text = controllers ? "The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER"
                                       : "Unsupported endpoint type " + std::to_string(type);
  response.error_message = text;
  reply(std::move(call), response);
}

using ProblemAnswer = DescribeClusterResponse::Problem;

std::vector<ProblemAnswer> answer_of(const Problems& problems) {
  std::vector<ProblemAnswer> told;
  for (const Problem& each : problems) told.push_back(message_of(each));
  return told;
}

// Other brokers ask too, and ClusterAction is the only operation that all of them are known to have.
bool may_ask_why(const Access& access) {
  constexpr int32_t wanted = 1 << static_cast<int>(Operation::describe) | 1 << static_cast<int>(Operation::cluster_action);
  return (access.operations(wanted, ResourceType::cluster, kClusterResource)) != 0;
}

// `problems`: nullptr unless the client asked what is wrong, and may know.
void answer(CallPtr call, const DescribeClusterRequest& request, const Parts& parts, const Problems* problems) {
  const ClusterViewPtr view = parts.views.get();
  std::vector<DescribeClusterResponse::DescribeClusterBroker> brokers;
  DescribeClusterResponse response;
  for (const BrokerView& broker : view->brokers()) {
    const Endpoint* endpoint = broker.endpoint(call->peer().listener);
    if (endpoint == nullptr) continue;
    if (broker.id == view->controller()) response.controller_id = broker.id;
    // A diagnosis asks every broker, so these lists would grow with the square of the cluster.
    if (request.explain_alone && problems != nullptr) continue;
    auto& entry = brokers.emplace_back();
    entry.broker_id = broker.id;
    entry.host = endpoint->host;
    entry.port = endpoint->port;
    if (broker.rack) entry.rack = *broker.rack;
  }
  response.cluster_id = parts.identity.cluster_id;
  response.brokers = brokers;
  if (request.include_cluster_authorized_operations) response.cluster_authorized_operations = cluster_operations(parts.access);
  std::vector<ProblemAnswer> told;
  if (problems != nullptr) {
    told = answer_of(*problems);
    response.problems = told;
    response.is_development_build = !kIsProductionBuild;
    response.wall_ms = call->loop().wall_now().ms;
  }
  reply(std::move(call), response);
}

void refuse_report(CallPtr call, const Error& error) {
  DescribeClusterResponse response;
  response.error_code = error.code;
  response.error_message = error.message;
  reply(std::move(call), response);
}

void report_balance(CallPtr call, BalanceQuery query, const Access& access, Balancer& balancer) {
  if (!may_ask_why(access))
    return refuse_report(std::move(call), {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "The balancer's status needs Describe on the cluster."});
  if (query != BalanceQuery::status && query != BalanceQuery::proposal)
    return refuse_report(std::move(call), invalid_request("The controller does not know this query of the balancer."));
  Loop& loop = call->loop();
  balancer.report(query, [&loop, call = std::move(call)](Result<BalanceReport> report) mutable {
    loop.post([call = std::move(call), report = std::move(report)]() mutable {
      if (!report) return refuse_report(std::move(call), report.error());
      const std::string json = json_of(*report);
      DescribeClusterResponse response;
      response.balance_report = bytes_of(json);
      reply(std::move(call), response);
    });
  });
}

void serve_links(CallPtr call, const DescribeClusterRequest& request, const Access& access, ClusterLinks& links) {
  const bool has_orders = !request.link_orders.empty();
  if (has_orders && !access.allows_special(Operation::cluster_action, ResourceType::cluster, kClusterResource))
    return refuse_report(std::move(call), {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Only a broker may give orders for a link."});
  if (!may_ask_why(access))
    return refuse_report(std::move(call), {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "The status of links needs Describe on the cluster."});
  std::string document(text_of(has_orders ? request.link_orders : request.link_query));
  Loop& loop = call->loop();
  auto respond = [&loop, call = std::move(call)](Result<std::string> report) mutable {
    loop.post([call = std::move(call), report = std::move(report)]() mutable {
      if (!report) return refuse_report(std::move(call), report.error());
      DescribeClusterResponse response;
      response.link_report = bytes_of(*report);
      reply(std::move(call), response);
    });
  };
  if (has_orders) return links.obey(std::move(document), std::move(respond));
  links.report(std::move(document), std::move(respond));
}

void handle(CallPtr call, Decoded<DescribeClusterRequest> decoded, const BrokerIdentity& identity, ViewHolder& views, const Access& access,
            Explainer& explainer, Traffic& traffic, Balancer& balancer, ClusterLinks& links) {
  const DescribeClusterRequest& request = decoded.request;
  if (request.endpoint_type != kBrokers) return refuse_endpoint_type(std::move(call), request.endpoint_type);
  if (!request.link_orders.empty() || !request.link_query.empty()) return serve_links(std::move(call), request, access, links);
  if (request.balance_query != 0) return report_balance(std::move(call), static_cast<BalanceQuery>(request.balance_query), access, balancer);
  if (request.history_after_ms >= 0 && may_ask_why(access)) {
    const HistoryResponse history(request, identity.id, call->loop().wall_now(), traffic);
    return reply(std::move(call), history.message());
  }
  const Parts parts{identity, views, access};
  if (!request.question || !may_ask_why(access)) return answer(std::move(call), request, parts, nullptr);
  Result<Question> question = parse_question(*request.question);
  if (question) question->plan_id = request.plan_id;
  if (!question) {
    DescribeClusterResponse response;
    response.error_code = question.code();
    response.error_message = question.error().message;
    return reply(std::move(call), response);
  }
  Loop& loop = call->loop();
  const ExplainScope scope = request.explain_alone ? ExplainScope::broker : ExplainScope::cluster;
  explainer.explain(*std::move(question), scope, [&loop, parts, call = std::move(call), decoded = std::move(decoded)](Problems found) mutable {
    loop.post([parts, call = std::move(call), decoded = std::move(decoded), found = std::move(found)]() mutable {
      answer(std::move(call), decoded.request, parts, &found);
    });
  });
}

}  // namespace
}  // namespace describe_cluster

void handle_describe_cluster(Services& services, CallPtr call) { run_handler(&describe_cluster::handle, services, std::move(call)); }

}  // namespace quokka
