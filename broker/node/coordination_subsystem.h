// The subsystem that makes this broker a member of a cluster.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "broker/config/kafka4_features.h"
#include "broker/log/log_directories.h"
#include "broker/node/feature_epoch.h"
#include "broker/node/zookeeper_metrics.h"
#include "broker/subsystem/node_context.h"
#include "coord/registration/broker_registration.h"
#include "coord/registration/kafka4_support.h"
#include "coord/registration/registration_watch.h"
#include "coord/registration/tiering_gate.h"
#include "coord/session/paced_session.h"

namespace quokka {

// Owns the ZooKeeper session, the cluster id, the broker's registration, and the watches on the
// features of the cluster. The node owns it and calls it on the coordination loop.
class CoordinationSubsystem final : public Subsystem {
 public:
  // `all` receives on_registered() and on_registration_lost().
  CoordinationSubsystem(NodeContext& context, Subsystem& all);

  // The steps of the start, in this order.
  // Connects to ZooKeeper, settles the cluster id and the broker id, and waits until no other
  // session holds that id. `on_disk` is the identity of the log directories, and must outlive this.
  Async<Status> join(const LogDirectories::Identity& on_disk);
  // Creates /brokers/ids/<id> with the advertised listeners. Then waits up to a second for
  // /feature, which the controller of a new cluster creates at about this time, so that the first
  // ApiVersions response already has its version.
  Async<Status> register_broker();
  // Judges the features of Kafka 4 by the current view, without waiting for the next tick.
  void update_kafka4_gate();

  void tick() override;

  // Replaces the listeners in the registration. Does nothing unless there is a registration.
  void advertise(const std::vector<ListenerEndpoint>& advertised, Function<void(Status)> done);
  // The last step of a stop. Closing the session ends the registration.
  void close(Task done);

  // Any thread, after join().
  const std::string& cluster_id() const { return identity_.cluster_id; }
  // Any thread. False also while ZooKeeper has been unreachable for the session timeout.
  bool is_registered() const { return is_registered_.load(); }

 private:
  Async<Status> create_chroot();
  Async<Status> connect(const LogDirectories::Identity& on_disk);
  Async<Status> settle_cluster_id(const LogDirectories::Identity& on_disk);
  Async<Status> confirm_cluster_id(const std::string& on_disk);
  Async<Status> settle_broker_id(const LogDirectories::Identity& on_disk);
  znodes::Broker registration_of(const std::vector<ListenerEndpoint>& advertised) const;

  NodeContext& context_;
  Subsystem& all_;
  BrokerIdentity identity_;
  std::atomic<bool> is_registered_{false};
  std::atomic<int64_t> features_epoch_{-1};
  std::atomic<bool> consumer_protocol_offered_{false};
  const FinalizedFeatures finalized_features_{features_epoch_};
  const ConsumerProtocol consumer_protocol_{consumer_protocol_offered_};
  Kafka4Gate kafka4_gate_;
  const Kafka4Features kafka4_features_{kafka4_gate_.offered(), &kafka4_gate_};
  TieringGate tiering_gate_{
      [this] { return context_.services().get<const TieringStatus>().store(); }};

  std::unique_ptr<ZookeeperSession> root_session_;  // exists only while the chroot is created
  std::unique_ptr<ZookeeperSession> session_;
  std::unique_ptr<PacedSession> paced_session_;
  std::unique_ptr<ZookeeperMetrics> metrics_;
  std::unique_ptr<BrokerRegistration> registration_;
  std::unique_ptr<FeatureEpoch> features_;
  std::unique_ptr<Kafka4Support> kafka4_support_;
  std::unique_ptr<RegistrationWatch> registration_watch_;
};

}  // namespace quokka
