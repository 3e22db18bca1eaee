#include "broker/node/coordination_subsystem.h"

#include "broker/config/protocol_version.h"
#include "coord/registration/broker_id.h"
#include "coord/registration/cluster_admission.h"
#include "coord/registration/cluster_setup.h"
#include "coord/registration/registered_brokers.h"
#include "coord/session/connect_string.h"
#include "coord/session/ensure_path.h"
#include "coord/znodes/paths.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr char kSessionFile[] = "/.zookeeper-session";
constexpr Duration kFeatureWait = Duration::seconds(1);

// Adds what the session knows about a failed connection, such as a host that cannot be resolved.
Status with_reason(Status status, const ZookeeperSession& session) {
  if (status.ok()) return status;
  const std::string reason = session.connection_problem();
  if (reason.empty() && status.code() == ErrorCode::BROKER_NOT_AVAILABLE)
    return Error{status.code(), status.error().message + ": is the ensemble running?"};
  if (reason.empty()) return status;
  return Error{status.code(), status.error().message + "; " + reason};
}

Error connection_timeout(const std::string& servers, const std::string& suffix = "") {
  return {ErrorCode::BROKER_NOT_AVAILABLE,
          "Timed out waiting for connection: no ZooKeeper server of " + servers +
              " answered within zookeeper.connection.timeout.ms" + suffix};
}

}  // namespace

CoordinationSubsystem::CoordinationSubsystem(NodeContext& context, Subsystem& all)
    : context_(context), all_(all) {
  context.services().provide(identity_, finalized_features_, consumer_protocol_, kafka4_features_,
                             tiering_gate_);
}

Async<Status> CoordinationSubsystem::join(const LogDirectories::Identity& on_disk) {
  Status status = co_await create_chroot();
  if (status) status = co_await connect(on_disk);
  if (status) status = co_await ask_admission(context_.zookeeper());
  if (status) status = co_await settle_cluster_id(on_disk);
  if (status) status = co_await settle_broker_id(on_disk);
  if (!status) co_return status;
  identity_.id = context_.self();
  if (guard_on("H33 j")) status = co_await await_free_broker_id(context_.zookeeper(), identity_.id);
  co_return status;
}

Async<Status> CoordinationSubsystem::create_chroot() {
  const Result<ConnectString> parsed = parse_connect_string(context_.config().zookeeper_connect);
  if (!parsed) co_return parsed.error();
  context_.edit_config().zookeeper_connect = parsed->str();  // adds the default ports
  if (parsed->chroot.empty()) co_return Status();
  root_session_ = context_.ports().open_session(parsed->servers_text(), {});
  Awaited<Status> created(context_.loop());
  created.end_within(Duration::millis(context_.config().zookeeper_connection_timeout_ms),
                     connection_timeout(parsed->servers_text()));
  ensure_path(*root_session_, parsed->chroot, created.callback());
  Status status = co_await created;
  status = with_reason(std::move(status), *root_session_);
  co_await async_call<bool>(context_.loop(), &ZookeeperSession::close, *root_session_);
  root_session_.reset();
  co_return status;
}

Async<Status> CoordinationSubsystem::connect(const LogDirectories::Identity& on_disk) {
  const BrokerConfig& config = context_.config();
  SessionFile file;
  if (on_disk.first_place) file = {config.log_dirs.front() + kSessionFile, *on_disk.first_place};
  session_ = context_.ports().open_session(config.zookeeper_connect, file);
  metrics_ = std::make_unique<ZookeeperMetrics>(context_.metrics(), *session_);
  paced_session_ = std::make_unique<PacedSession>(*session_);
  context_.services().provide(*session_, *paced_session_);
  // The first operation that completes shows that the session is established.
  Awaited<Status> created(context_.loop());
  const auto timeout_ms = config.zookeeper_connection_timeout_ms;
  created.end_within(
      Duration::millis(timeout_ms),
      connection_timeout(config.zookeeper_connect, fmt::format(" ({})", timeout_ms)));
  ensure_persistent_paths(*session_, created.callback());
  const Status status = co_await created;
  co_return with_reason(status, *session_);
}

Async<Status> CoordinationSubsystem::settle_cluster_id(const LogDirectories::Identity& on_disk) {
  if (on_disk.cluster_id) co_return co_await confirm_cluster_id(*on_disk.cluster_id);
  const auto found = co_await obtain_cluster_id(context_.zookeeper(), context_.ports().random);
  if (!found) co_return found.error();
  identity_.cluster_id = *found;
  co_return Status();
}

// A broker whose logs belong to a cluster never creates a cluster id. A new id in ZooKeeper would
// lock out the brokers of that cluster after its znodes have been restored.
Async<Status> CoordinationSubsystem::confirm_cluster_id(const std::string& on_disk) {
  const auto text = co_await context_.zookeeper().read(std::string(znodes::kClusterId));
  if (!text) co_return text.error();
  const Result<std::string> found = *text ? znodes::parse_cluster_id(**text) : std::string();
  if (!found) co_return found.error();
  if (*found == on_disk) {
    identity_.cluster_id = on_disk;
    co_return Status();
  }
  const std::string there = found->empty() ? "has no cluster" : "has cluster " + *found;
  co_return Error{ErrorCode::INCONSISTENT_CLUSTER_ID,
                  "Wrong cluster: log.dirs belong to cluster " + on_disk +
                      " (meta.properties), but ZooKeeper at " +
                      context_.config().zookeeper_connect + " " + there +
                      ": correct zookeeper.connect (also its chroot) or log.dirs, or restore "
                      "ZooKeeper's data. If that is lost, see `quokka recover-metadata --help`"};
}

Async<Status> CoordinationSubsystem::settle_broker_id(const LogDirectories::Identity& on_disk) {
  if (context_.self().value < 0 && on_disk.broker_id)
    context_.edit_config().broker_id = *on_disk.broker_id;
  if (context_.self().value >= 0) co_return Status();
  if (on_disk.has_unowned_logs)
    co_return Error{ErrorCode::INVALID_CONFIG,
                    "log.dirs have partitions, but no meta.properties with a broker.id, and a "
                    "generated id would not own these "
                    "partitions: set broker.id to the id that this broker had"};
  const Result<BrokerId> generated =
      co_await generate_broker_id(context_.zookeeper(), context_.config().reserved_broker_max_id);
  if (!generated) co_return generated.error();
  context_.edit_config().broker_id = *generated;
  co_return Status();
}

znodes::Broker CoordinationSubsystem::registration_of(
    const std::vector<ListenerEndpoint>& advertised) const {
  znodes::Broker znode;
  for (const ListenerEndpoint& each : advertised)
    znode.endpoints.push_back(
        {each.listener, each.host, each.port, static_cast<int16_t>(each.protocol)});
  znode.rack = context_.config().broker_rack;
  znode.is_quokka = true;
  znode.has_consumer_protocol =
      context_.config().consumer_protocol &&
      may_store_consumer_groups(context_.config().inter_broker_protocol_version);
  znode.has_kafka4_features =
      context_.config().inter_broker_protocol_version == kNewestProtocolVersion;
  znode.has_eligibility = true;
  znode.has_metadata_digests = true;
  znode.has_generations = true;
  znode.has_heartbeats = true;
  znode.has_tiering = context_.config().remote_log_storage_system_enable;
  return znode;
}

Async<Status> CoordinationSubsystem::register_broker() {
  features_ = std::make_unique<FeatureEpoch>(
      *session_, features_epoch_, [this](const std::string& reason) { context_.fail(reason); });
  Awaited<> features_known(context_.loop());
  features_->start(features_known.callback());
  registration_ =
      std::make_unique<BrokerRegistration>(*session_, context_.loop(), identity_.id,
                                           registration_of(context_.config().listeners.advertised));
  registration_->on_unseen([this] { is_registered_.store(false); });
  registration_->on_lost([this](BrokerEpoch lost) {
    is_registered_.store(false);
    context_.broker_epoch().store(-1);
    all_.on_registration_lost(lost);
  });
  registration_->on_registered([this](BrokerEpoch epoch) {
    context_.broker_epoch().store(epoch.value);
    is_registered_.store(true);
    log_info("Registered as broker {} with broker epoch {}", identity_.id, epoch);
    all_.on_registered();
  });
  kafka4_support_ = std::make_unique<Kafka4Support>(
      *session_, context_.view(),
      [this](std::string obstacle) { kafka4_gate_.set_obstacle(std::move(obstacle)); });
  registration_watch_ = std::make_unique<RegistrationWatch>(
      *session_, [this, brokers = RegisteredBrokers(consumer_protocol_offered_)](
                     const Registrations& registrations) mutable {
        brokers.on_registrations(registrations);
        tiering_gate_.on_registrations(registrations);
        kafka4_support_->on_registrations(registrations);
      });
  registration_watch_->start();
  Awaited<Result<BrokerEpoch>> registered(context_.loop());
  registration_->start(registered.callback());
  const Result<BrokerEpoch> first_epoch = co_await registered;
  if (!first_epoch) co_return first_epoch.error();
  features_known.end_within(kFeatureWait, false);
  co_await features_known;
  co_return Status();
}

void CoordinationSubsystem::tick() {
  metrics_->tick();
  if (registration_watch_) registration_watch_->tick();
  update_kafka4_gate();
}

void CoordinationSubsystem::update_kafka4_gate() {
  if (kafka4_support_) kafka4_support_->tick();
}

void CoordinationSubsystem::advertise(const std::vector<ListenerEndpoint>& advertised,
                                      Function<void(Status)> done) {
  if (registration_) registration_->rewrite(registration_of(advertised), std::move(done));
}

void CoordinationSubsystem::close(Task done) {
  if (!session_) return done();
  registration_.reset();
  features_.reset();
  registration_watch_.reset();
  kafka4_support_.reset();
  session_->close(std::move(done));
}

}  // namespace quokka
