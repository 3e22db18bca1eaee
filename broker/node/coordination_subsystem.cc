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

std::string connection_timeout_text(const std::string& servers) {
  return "Timed out waiting for connection: no ZooKeeper server of " + servers +
         " answered within zookeeper.connection.timeout.ms";
}

}  // namespace

CoordinationSubsystem::CoordinationSubsystem(NodeContext& context, Subsystem& all)
    : context_(context), all_(all) {
  context.services().provide(identity_, finalized_features_, consumer_protocol_, kafka4_features_,
                             tiering_gate_);
}

void CoordinationSubsystem::join(const LogDirectories::Identity& on_disk, StepDone done) {
  context_.run_steps(
      {
          [this](StepDone next) { create_chroot(std::move(next)); },
          [this, &on_disk](StepDone next) { connect(on_disk, std::move(next)); },
          [this](StepDone next) { ask_admission(*session_, std::move(next)); },
          [this, &on_disk](StepDone next) { settle_cluster_id(on_disk, std::move(next)); },
          [this, &on_disk](StepDone next) { settle_broker_id(on_disk, std::move(next)); },
          [this](StepDone next) { claim_broker_id(std::move(next)); },
      },
      std::move(done));
}

StepDone CoordinationSubsystem::with_connection_timeout(std::string message, StepDone done) {
  return context_.with_timeout(Duration::millis(context_.config().zookeeper_connection_timeout_ms),
                               Error{ErrorCode::BROKER_NOT_AVAILABLE, std::move(message)},
                               std::move(done));
}

void CoordinationSubsystem::create_chroot(StepDone done) {
  const Result<ConnectString> parsed = parse_connect_string(context_.config().zookeeper_connect);
  if (!parsed) return done(parsed.error());
  context_.edit_config().zookeeper_connect = parsed->str();  // adds the default ports
  if (parsed->chroot.empty()) return done({});
  root_session_ = context_.ports().open_session(parsed->servers_text(), {});
  auto close_root_session = [this, done = std::move(done)](Status status) mutable {
    status = with_reason(std::move(status), *root_session_);
    root_session_->close([this, status = std::move(status), done = std::move(done)]() mutable {
      // The session must not be destroyed inside its own callback.
      context_.loop().post([this, status = std::move(status), done = std::move(done)]() mutable {
        root_session_.reset();
        done(std::move(status));
      });
    });
  };
  ensure_path(*root_session_, parsed->chroot,
              with_connection_timeout(connection_timeout_text(parsed->servers_text()),
                                      std::move(close_root_session)));
}

void CoordinationSubsystem::connect(const LogDirectories::Identity& on_disk, StepDone done) {
  const BrokerConfig& config = context_.config();
  SessionFile file;
  if (on_disk.first_place) file = {config.log_dirs.front() + kSessionFile, *on_disk.first_place};
  session_ = context_.ports().open_session(config.zookeeper_connect, file);
  metrics_ = std::make_unique<ZookeeperMetrics>(context_.metrics(), *session_);
  context_.services().provide(*session_);
  // The first operation that completes shows that the session is established.
  ensure_persistent_paths(
      *session_,
      with_connection_timeout(connection_timeout_text(config.zookeeper_connect) + " (" +
                                  std::to_string(config.zookeeper_connection_timeout_ms) + ")",
                              [this, done = std::move(done)](Status status) mutable {
                                done(with_reason(std::move(status), *session_));
                              }));
}

void CoordinationSubsystem::settle_cluster_id(const LogDirectories::Identity& on_disk,
                                              StepDone done) {
  if (on_disk.cluster_id) return confirm_cluster_id(*on_disk.cluster_id, std::move(done));
  obtain_cluster_id(*session_, context_.ports().random,
                    [this, done = std::move(done)](Result<std::string> found) mutable {
                      if (!found) return done(found.error());
                      identity_.cluster_id = *std::move(found);
                      done({});
                    });
}

// A broker whose logs belong to a cluster never creates a cluster id. A new id in ZooKeeper would
// lock out the brokers of that cluster after its znodes have been restored.
void CoordinationSubsystem::confirm_cluster_id(const std::string& on_disk, StepDone done) {
  const std::string path(znodes::kClusterId);
  auto compare = [this, path, on_disk, done = std::move(done)](
                     ZkOutcome outcome, const ZnodeData& data, const ZnodeStat&) mutable {
    if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node)
      return done(zookeeper_error("read", path, outcome));
    const Result<std::string> found =
        outcome == ZkOutcome::ok ? znodes::parse_cluster_id(data.value_or("")) : std::string();
    if (!found) return done(found.error());
    if (*found == on_disk) {
      identity_.cluster_id = on_disk;
      return done({});
    }
    const std::string there = found->empty() ? "has no cluster" : "has cluster " + *found;
    done(Error{ErrorCode::INCONSISTENT_CLUSTER_ID,
               "Wrong cluster: log.dirs belong to cluster " + on_disk +
                   " (meta.properties), but ZooKeeper at " + context_.config().zookeeper_connect +
                   " " + there +
                   ": correct zookeeper.connect (also its chroot) or log.dirs, or restore "
                   "ZooKeeper's data. If that is lost, see `quokka recover-metadata --help`"});
  };
  session_->get(path, Watch::no, std::move(compare));
}

void CoordinationSubsystem::settle_broker_id(const LogDirectories::Identity& on_disk,
                                             StepDone done) {
  if (context_.self().value < 0 && on_disk.broker_id)
    context_.edit_config().broker_id = *on_disk.broker_id;
  if (context_.self().value >= 0) return done({});
  if (on_disk.has_unowned_logs)
    return done(Error{ErrorCode::INVALID_CONFIG,
                      "log.dirs have partitions, but no meta.properties with a broker.id, and a "
                      "generated id would not own these "
                      "partitions: set broker.id to the id that this broker had"});
  generate_broker_id(*session_, context_.config().reserved_broker_max_id,
                     [this, done = std::move(done)](Result<BrokerId> generated) mutable {
                       if (!generated) return done(generated.error());
                       context_.edit_config().broker_id = *generated;
                       done({});
                     });
}

void CoordinationSubsystem::claim_broker_id(StepDone done) {
  identity_.id = context_.self();
  if (!guard_on("H33 j")) return done({});
  await_free_broker_id(*session_, context_.loop(), identity_.id, std::move(done));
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

void CoordinationSubsystem::register_broker(StepDone done) {
  features_ = std::make_unique<FeatureEpoch>(
      *session_, features_epoch_, [this](const std::string& reason) { context_.fail(reason); });
  features_->start([this](bool) {
    features_known_ = true;
    if (on_features_known_) std::exchange(on_features_known_, nullptr)({});
  });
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
  registration_->start([done = std::move(done)](Result<BrokerEpoch> epoch) mutable {
    done(epoch ? Status() : Status(epoch.error()));
  });
}

void CoordinationSubsystem::tick() {
  metrics_->tick();
  if (registration_watch_) registration_watch_->tick();
  update_kafka4_gate();
}

void CoordinationSubsystem::update_kafka4_gate() {
  if (kafka4_support_) kafka4_support_->tick();
}

void CoordinationSubsystem::await_features(StepDone done) {
  if (features_known_) return done({});
  on_features_known_ = context_.with_timeout(kFeatureWait, {}, std::move(done));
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
