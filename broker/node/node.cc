// The order in which the subsystems of a broker are created, started and stopped.
#include "broker/node/node.h"

#include "broker/balance/balance_subsystem.h"
#include "broker/failover/failover_subsystem.h"
#include "broker/failover/relay_subsystem.h"
#include "broker/group/diagnosis/group_diagnosis.h"
#include "broker/handlers/dispatch.h"
#include "broker/insight/insight.h"
#include "broker/link/link_subsystem.h"
#include "broker/node/config_subsystem.h"
#include "broker/node/controller_subsystem.h"
#include "broker/node/coordination_subsystem.h"
#include "broker/node/coordinator_subsystem.h"
#include "broker/node/listener_subsystem.h"
#include "broker/node/protocol_version_subsystem.h"
#include "broker/node/quota_subsystem.h"
#include "broker/node/replication_subsystem.h"
#include "broker/node/request_subsystem.h"
#include "broker/node/security_subsystem.h"
#include "broker/node/storage_subsystem.h"
#include "broker/node/store_access_subsystem.h"
#include "broker/node/subsystem_list.h"
#include "broker/queues/share_state_subsystem.h"
#include "broker/queues/share_subsystem.h"
#include "broker/recovery/recovery_subsystem.h"
#include "broker/remote/tiering_subsystem.h"
#include "protocol/base/timer_grid.h"

namespace quokka {
namespace {

// The values of Kafka's BrokerState metric.
enum class BrokerState : int8_t {
  starting = 1,
  recovery = 2,
  running = 3,
  pending_controlled_shutdown = 6,
  shutting_down = 7,
};

void report_broker_state(Registry& registry, BrokerState state) {
  registry.gauge("kafka_server_KafkaServer", "BrokerState").set(static_cast<int64_t>(state));
}

}  // namespace

// These subsystems exist from the beginning, because the early steps of the start are theirs.
Node::Node(LoadedConfig config, NodePorts ports)
    : context_(std::make_unique<NodeContext>(std::move(config), std::move(ports))),
      subsystems_(std::make_unique<SubsystemList>(*context_)),
      storage_(subsystems_->add<StorageSubsystem>(*subsystems_)),
      coordination_(subsystems_->add<CoordinationSubsystem>(*subsystems_)),
      recovery_(subsystems_->add<RecoverySubsystem>()),
      listeners_(subsystems_->add<ListenerSubsystem>(coordination_)),
      configs_(subsystems_->add<ConfigSubsystem>(*subsystems_, listeners_)),
      protocol_version_(subsystems_->add<ProtocolVersionSubsystem>(configs_)),
      security_(subsystems_->add<SecuritySubsystem>()) {
  subsystems_->add<QuotaSubsystem>();
  report_broker_state(metrics(), BrokerState::starting);
}

Node::~Node() = default;

// These subsystems are created when the broker id, the dynamic configs and the logs are known. A
// new feature adds its line here, below the subsystems whose parts it uses.
void Node::add_serving_subsystems() {
  subsystems_->add<RelaySubsystem>();
  subsystems_->add<ReplicationSubsystem>();
  controller_ = &subsystems_->add<ControllerSubsystem>();
  subsystems_->add<BalanceSubsystem>();
  subsystems_->add<ShareStateSubsystem>();
  subsystems_->add<CoordinatorSubsystem>();
  subsystems_->add<FailoverSubsystem>();
  subsystems_->add<RequestSubsystem>();
  subsystems_->add<TieringSubsystem>();
  subsystems_->add<StoreAccessSubsystem>(storage_);
  subsystems_->add<LinkSubsystem>();
  insight_ = &subsystems_->add<Insight>(*subsystems_, storage_.cleaner());
  subsystems_->add<GroupDiagnosis>(*insight_);
  subsystems_->add<ShareSubsystem>(*insight_);
}

void Node::start(Function<void(Status)> started, Function<void(std::string why)> failed) {
  context_->on_failure(std::move(failed));
  context_->loop().post(
      [this, started = std::move(started)]() mutable { spawn(context_->until_stop(), run_start(), std::move(started)); });
}

// Recovery truncates and deletes, so no log is loaded before the directories are known to belong to
// this cluster and no other broker runs with this id. The broker registers only when it can serve.
Async<Status> Node::run_start() {
  Loop& loop = context_->loop();
  Status status = co_await storage_.open();
  if (status) status = co_await coordination_.join(storage_.identity());
  if (status) status = co_await storage_.detect_missing_disks();
  if (status) status = co_await storage_.bind_identity(cluster_id());
  if (status) status = co_await async_call(loop, &RecoverySubsystem::check_at_start, recovery_, storage_.identity().stamp);
  if (status) status = co_await configs_.load();
  if (status) status = co_await protocol_version_.settle();
  if (status) status = co_await security_.load();
  if (status) status = co_await storage_.count_start();
  if (!status) co_return status;

  report_broker_state(metrics(), BrokerState::recovery);
  status = co_await async_call(loop, &StorageSubsystem::load, storage_);
  if (!status) co_return status;
  add_serving_subsystems();
  status = co_await async_call(loop, &Subsystem::prepare, *subsystems_);
  if (!status) co_return status;

  QUOKKA_CHECK(context_->services().is_complete(), "no subsystem provides one of the parts that Services lists");
  dispatch_ = std::make_unique<Dispatch>(context_->services());
  status = co_await async_call(loop, &ListenerSubsystem::listen, listeners_, *dispatch_);
  if (!status) co_return status;
  controller_->join_election();
  status = co_await coordination_.register_broker();
  if (!status) co_return status;

  listeners_.admit_brokers();
  subsystems_->start();
  const Async<Status> watching = async_call(loop, &ConfigSubsystem::watch, configs_);
  tick();
  status = co_await watching;
  if (status) status = co_await listeners_.admit_clients();
  if (status) report_broker_state(metrics(), BrokerState::running);
  co_return status;
}

void Node::tick() {
  context_->metrics().tick(context_->loop().now());
  subsystems_->tick();
  Loop& loop = context_->loop();
  loop.call_at(on_grid(loop.now(), Duration::seconds(1)), [this] { tick(); });
}

void Node::stop(Task stopped) {
  context_->loop().post([this, stopped = std::move(stopped)]() mutable {
    context_->begin_stop();
    report_broker_state(metrics(), BrokerState::pending_controlled_shutdown);
    stop_serving(
        [this, stopped = std::move(stopped)]() mutable { stop_and_close(std::move(stopped)); });
  });
}

void Node::stop_serving(Task done) {
  if (!listeners_.has_listened()) return done();
  subsystems_->drain([this, done = std::move(done)]() mutable {
    if (controller_ != nullptr) controller_->on_listeners_closing();
    listeners_.close(std::move(done));
  });
}

void Node::stop_and_close(Task done) {
  report_broker_state(metrics(), BrokerState::shutting_down);
  subsystems_->stop([this, done = std::move(done)]() mutable {
    storage_.close([this, done = std::move(done)]() mutable {
      if (controller_ != nullptr) controller_->resign();
      coordination_.close(std::move(done));
    });
  });
}

void Node::reread(Properties file) {
  context_->loop().post([this, file = std::move(file)] { configs_.reread(file); });
}

Registry& Node::metrics() { return context_->metrics(); }
int64_t Node::broker_epoch() const {
  return coordination_.is_registered() ? context_->broker_epoch().load() : -1;
}
const BrokerConfig& Node::config() const { return context_->config(); }
const std::string& Node::cluster_id() const { return coordination_.cluster_id(); }
ConfigSnapshotPtr Node::current_config() const { return context_->configuration().get(); }
const Credentials& Node::credentials() const { return security_.credentials(); }
const ViewHolder& Node::view() const { return context_->view(); }
const ReplicaTable* Node::replicas() const { return context_->services().find<ReplicaTable>(); }
Refusals& Node::refusals() { return context_->services().get<Refusals>(); }

Traffic* Node::traffic() { return context_->services().find<Traffic>(); }

}  // namespace quokka
