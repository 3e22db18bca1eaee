#include "broker/link/link_subsystem.h"

#include <utility>

#include "broker/link/link_coordinator.h"
#include "broker/link/local_mirrors.h"
#include "broker/metrics/traffic.h"
#include "coord/controller/runner.h"
#include "coord/link/link_json.h"
#include "coord/link/link_report.h"
#include "protocol/messages/describe_cluster.h"

namespace quokka {
namespace links {
namespace {

constexpr Duration kForwardTimeout = Duration::seconds(10);

Error not_controller() { return {ErrorCode::NOT_CONTROLLER, "This broker is not the controller."}; }

Function<void(Result<LinksReport>)> as_json(ClusterLinks::Responded done) {
  return [done = std::move(done)](const Result<LinksReport>& report) mutable {
    done(report ? Result<std::string>(json_of(*report)) : report.error());
  };
}

LinksReport stored_report(const LinkTable& links, const std::string& wanted) {
  LinksReport report;
  for (const auto& [name, link] : links)
    if (wanted.empty() || name == wanted) report.links.push_back(stored_report_of(*link));
  return report;
}

Result<std::string> forwarded_report(const Result<Answer<DescribeClusterResponse>>& answer) {
  if (!answer) return answer.error();
  const DescribeClusterResponse& response = answer->message;
  if (response.error_code != ErrorCode::NONE)
    return Error{response.error_code,
                 std::string(response.error_message.value_or(name(response.error_code)))};
  if (response.link_report.empty())
    return Error{ErrorCode::UNSUPPORTED_VERSION,
                 "The controller runs Apache Kafka or Quokka 0.3.0 or older, which has no links."};
  return std::string(text_of(response.link_report));
}

}  // namespace
}  // namespace links

struct LinkSubsystem::Parts {
  Parts(NodeContext& context, Task on_read)
      : metrics(context.metrics()),
        store(context.loop(), context.services().get<ZookeeperSession>(), std::move(on_read)),
        mirrors(context, store, metrics),
        controller(context.broker_client("links", links::kForwardTimeout)) {}

  links::LinkMetrics metrics;
  links::LinkStore store;
  links::LocalMirrors mirrors;
  BrokerClient controller;
  std::optional<links::LinkCoordinator> coordinator;
  TickInterval metric_updates{Duration::seconds(2)};
};

LinkSubsystem::LinkSubsystem(NodeContext& context)
    : context_(context), parts_(std::make_unique<Parts>(context, [this] {
        parts_->mirrors.apply();
        if (parts_->coordinator) parts_->coordinator->follow_store();
      })) {
  context.services().provide(static_cast<ClusterLinks&>(*this));
}

LinkSubsystem::~LinkSubsystem() = default;

void LinkSubsystem::prepare(StepDone done) { parts_->mirrors.prepare(std::move(done)); }

bool LinkSubsystem::follow_controller() {
  std::optional<links::LinkCoordinator>& coordinator = parts_->coordinator;
  // Polls need the view, which a new controller fills a moment after its election.
  const bool is_wanted = !context_.is_stopping() &&
                         context_.services().get<ControllerRunner>().is_active() &&
                         context_.view().get()->controller() == context_.self();
  if (is_wanted && !coordinator) coordinator.emplace(context_, parts_->store).follow_store();
  if (!is_wanted && coordinator) {
    coordinator->resign();
    coordinator.reset();
    for (const auto& [name, link] : parts_->store.links())
      parts_->metrics.set_report(name, std::nullopt);
  }
  return is_wanted;
}

void LinkSubsystem::tick() {
  follow_controller();
  if (context_.is_stopping()) return;
  parts_->store.tick();
  if (!parts_->metric_updates.is_due(context_.loop().now())) return;
  parts_->mirrors.update_metrics();
  if (parts_->coordinator) parts_->coordinator->update_metrics(parts_->metrics);
  context_.services().get<Traffic>().history().set_mirroring(
      parts_->metrics.totals(context_.loop().now()));
}

void LinkSubsystem::find_problems(const Question& question, Function<void(Problems)> done) {
  follow_controller();
  done(parts_->coordinator ? parts_->coordinator->find_problems(question) : Problems());
}

void LinkSubsystem::drain(Task done) {
  follow_controller();
  done();
}

void LinkSubsystem::stop(Task done) {
  follow_controller();
  parts_->mirrors.stop(std::move(done));
}

void LinkSubsystem::run(std::string command, Requester requester, Responded done) {
  context_.loop().post([this, parsed = links::parse_link_command(command),
                        requester = std::move(requester), done = std::move(done)]() mutable {
    if (!parsed) return done(parsed.error());
    if (!follow_controller() || !parts_->coordinator) return done(links::not_controller());
    parts_->coordinator->run(*parsed, requester, links::as_json(std::move(done)));
  });
}

void LinkSubsystem::report(std::string query, Responded done) {
  context_.loop().post([this, query = std::move(query), done = std::move(done)]() mutable {
    const Result<links::LinkQuery> parsed = links::parse_link_query(query);
    if (!parsed) return done(parsed.error());
    const links::LinkTable& stored = parts_->store.links();
    // The dashboard of a cluster without links need not ask the controller.
    if (parsed->detail == links::LinkQuery::Detail::stored ||
        (stored.empty() && parsed->name.empty()))
      return done(json_of(links::stored_report(stored, parsed->name)));
    if (follow_controller() && parts_->coordinator)
      return parts_->coordinator->report(*parsed, links::as_json(std::move(done)));
    ask_controller(query, std::move(done));
  });
}

void LinkSubsystem::ask_controller(const std::string& query, Responded done) {
  if (context_.view().get()->controller() == context_.self() || context_.is_stopping())
    return done(links::not_controller());
  DescribeClusterRequest request;
  request.link_query = bytes_of(query);
  parts_->controller.send<DescribeClusterResponse>(
      Recipient::controller(), request, {0},
      [done = std::move(done)](const Result<Answer<DescribeClusterResponse>>& answer) mutable {
        done(links::forwarded_report(answer));
      });
}

void LinkSubsystem::obey(std::string orders, Responded done) {
  context_.loop().post(
      [this, parsed = links::parse_link_orders(orders), done = std::move(done)]() mutable {
        if (!parsed) return done(parsed.error());
        parts_->mirrors.obey(
            *std::move(parsed),
            [done = std::move(done)](const Result<links::OrderResults>& results) mutable {
              done(results ? Result<std::string>(json_of(*results)) : results.error());
            });
      });
}

}  // namespace quokka
