#include "broker/balance/balance_subsystem.h"

#include <algorithm>
#include <utility>

#include "broker/quota/replication_throttles.h"
#include "broker/replica/replica_table.h"
#include "coord/balance/balance_json.h"
#include "protocol/base/log.h"
#include "protocol/messages/describe_cluster.h"

namespace quokka {
namespace balance_subsystem {
namespace {

constexpr Duration kReportTimeout = Duration::seconds(15);

BalancerSettings settings_of(const BrokerConfig& config) {
  return {config.quokka_balance_mode == "auto",
          Duration::millis(config.quokka_balance_broker_failure_timeout_ms),
          Duration::millis(config.quokka_balance_check_interval_ms),
          config.quokka_balance_disk_max_percent,
          config.quokka_balance_moves_per_broker,
          config.quokka_balance_throttle_bytes_per_second,
          config.quokka_balance_exclude_topics};
}

// Only Quokka's controller sends the brokers' registrations.
bool has_kafka_controller(const ClusterView& view) {
  const BrokerView* controller = view.broker(view.controller());
  return controller != nullptr && controller->registration.value < 0;
}

Result<BalanceReport> report_in(const Result<Answer<DescribeClusterResponse>>& answer,
                                BrokerId controller) {
  if (!answer) return answer.error();
  const DescribeClusterResponse& response = answer->message;
  if (response.error_code != ErrorCode::NONE)
    return Error{response.error_code,
                 std::string(response.error_message.value_or(name(response.error_code)))};
  if (response.balance_report.empty()) return controller_has_no_balancer(controller);
  return parse_balance_report(text_of(response.balance_report));
}

}  // namespace
}  // namespace balance_subsystem

BalanceSubsystem::BalanceSubsystem(NodeContext& context)
    : context_(context),
      requests_(context),
      controller_client_(context.broker_client("balancer", balance_subsystem::kReportTimeout)),
      watch_(context.services().get<ZookeeperSession>(), [this] { apply_intentions(); }),
      shell_(context, requests_, watch_) {
  context.services().provide(static_cast<Balancer&>(*this));
  context.services().get<ControllerRunner>().on_event_over(
      [this] { shell_.on_controller_event(); });
  reconfigure(context.configuration().get()->config);
  context.metrics().describe("kafka_controller_Balancer",
                             "The moves of the balancer, and the intentions that it has stored; 0 "
                             "on all brokers but the controller");
  update_metrics();
}

// The controller must know the brokers in maintenance before its first election.
void BalanceSubsystem::prepare(StepDone done) {
  // The meters belong to a subsystem that is created after this one.
  context_.services().provide(rates_.emplace(context_.services().get<Traffic>()));
  watch_.refresh([done = std::move(done)]() mutable { done({}); });
}

void BalanceSubsystem::reconfigure(const BrokerConfig& config) {
  shell_.set_settings(balance_subsystem::settings_of(config));
}

void BalanceSubsystem::tick() {
  if (context_.is_stopping()) return;
  watch_.tick();
  apply_intentions();
  shell_.wake();
  update_metrics();
  if (rate_sampling_.is_due(context_.loop().now()))
    context_.pool().run([this] { rates_->sample(context_.services().get<ReplicaTable>().all()); });
}

// A Kafka controller never resets the stored throttle. It then lasts only for the reassignments
// that this broker has in progress, and does not return for later ones.
bool BalanceSubsystem::is_throttle_abandoned() const {
  if (!balance_subsystem::has_kafka_controller(*context_.view().get())) return false;
  if (throttle_ == 0) return true;
  return std::ranges::none_of(
      context_.services().get<ReplicaTable>().all(), [this](const PartitionPtr& replica) {
        return replica->state().reassigning || replica->standing(context_.self()).is_adding;
      });
}

void BalanceSubsystem::apply_intentions() {
  const BalanceIntentions& intentions = watch_.intentions();
  const Services& services = context_.services();
  services.get<ControllerRunner>().set_maintenance(intentions.maintenance);
  std::set<BrokerId> retired = intentions.decommissioned;
  retired.insert(intentions.lost.begin(), intentions.lost.end());
  services.get<ControllerRunner>().set_retired(std::move(retired));
  const int64_t rate =
      intentions.throttle > 0 && !is_throttle_abandoned() ? intentions.throttle : 0;
  if (std::exchange(throttle_, rate) == rate) return;
  services.get<ReplicationThrottles>().leader().set_balancer_limit(rate);
  services.get<ReplicationThrottles>().follower().set_balancer_limit(rate);
  services.get<LogDirectories>().moves().set_balancer_rate(rate);
  if (rate > 0)
    log_info("The balancer throttles new replicas to {} bytes per second", rate);
  else
    log_info("The balancer's throttle was removed");
}

void BalanceSubsystem::update_metrics() {
  const BalancerCore* core = shell_.core();
  const auto term = context_.services().get<ControllerRunner>().term();
  const BalanceProgress progress =
      core != nullptr
          ? core->executor().progress(term->picture, core->limits(), context_.loop().now())
          : BalanceProgress();
  const BalanceIntentions none;
  const BalanceIntentions& intentions = core != nullptr ? core->intentions() : none;
  const auto set = [&](const char* name, int64_t value) {
    context_.metrics().gauge("kafka_controller_Balancer", name).set(value);
  };
  set("MovesRunning", progress.moves_running);
  set("MovesQueued", progress.moves_left - progress.moves_running);
  set("MovesStalled", progress.moves_stalled);
  set("PartitionsBlocked", core != nullptr ? static_cast<int64_t>(core->blocked_count()) : 0);
  set("BytesLeft", progress.bytes_left);
  set("BytesPerSecond", progress.bytes_per_second);
  set("Paused", intentions.is_paused ? 1 : 0);
  set("AutomaticRepairStopped", core != nullptr && core->is_repair_stopped() ? 1 : 0);
  set("DecommissionedBrokers", std::ssize(intentions.decommissioned));
  set("BrokersInMaintenance", std::ssize(intentions.maintenance));
}

void BalanceSubsystem::run(BalanceCommand command, Requester requester, Reported done) {
  context_.loop().post([this, command = std::move(command), requester = std::move(requester),
                        done = std::move(done)]() mutable {
    shell_.run(std::move(command), std::move(requester), std::move(done));
  });
}

void BalanceSubsystem::report(BalanceQuery query, Reported done) {
  context_.loop().post(
      [this, query, done = std::move(done)]() mutable { shell_.report(query, std::move(done)); });
}

void BalanceSubsystem::ask_controller(BalanceQuery query, Reported done) {
  context_.loop().post([this, query, done = std::move(done)]() mutable {
    const ClusterViewPtr view = context_.view().get();
    const BrokerId controller = view->controller();
    if (controller == context_.self()) return shell_.report(query, std::move(done));
    // Kafka before 2.8 would close the connection.
    if (balance_subsystem::has_kafka_controller(*view))
      return done(controller_has_no_balancer(controller));
    if (!controller_client_.has_route(Recipient::controller()))
      return done(Error{ErrorCode::NOT_CONTROLLER, "The cluster has no controller at the moment."});
    DescribeClusterRequest request;
    request.balance_query = static_cast<int8_t>(query);
    controller_client_.send<DescribeClusterResponse>(
        Recipient::controller(), request, {0},
        [controller,
         done = std::move(done)](const Result<Answer<DescribeClusterResponse>>& answer) mutable {
          done(balance_subsystem::report_in(answer, controller));
        });
  });
}

}  // namespace quokka
