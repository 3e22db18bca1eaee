#include "broker/node/protocol_version_subsystem.h"

#include <algorithm>

#include "broker/config/protocol_version.h"
#include "broker/log/checkpoints.h"
#include "broker/log/foreign_shutdown.h"
#include "broker/node/config_subsystem.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr Duration kProbeTimeout = Duration::seconds(10);
constexpr Duration kProbeBackoff = Duration::seconds(1);

// Detects Kafka 3.7 and later by .kafka_cleanshutdown, which older releases leave empty.
bool has_kafka3_log_directory(Disk& disk, const std::vector<std::string>& log_dirs) {
  return std::ranges::any_of(log_dirs, [&disk](const std::string& directory) {
    const auto marker = disk.read_file(directory + "/" + kCleanShutdownMark);
    return marker && !marker->value_or("").empty() && **marker != kEmptyShutdownWithStamp;
  });
}

}  // namespace

void ProtocolVersionSubsystem::settle(StepDone done) {
  on_settled_ = std::move(done);
  // The registration of a Kafka broker that was killed disappears within a session timeout.
  give_up_at_ = context_.loop().now() + kProbeTimeout +
                Duration::millis(context_.config().zookeeper_session_timeout_ms);
  probe_ = std::make_unique<VersionProbe>(context_.loop(), context_.streams(),
                                          context_.link_settings("version-probe", kProbeTimeout));
  context_.on_pool(
      [this] {
        context_.ports().calls.prepare_inter_broker_security();
        return has_kafka3_log_directory(context_.ports().disk, context_.config().log_dirs);
      },
      [this](bool has_kafka3_directory) {
        has_kafka3_log_directory_ = has_kafka3_directory;
        read_evidence();
      });
}

void ProtocolVersionSubsystem::read_evidence() {
  if (context_.is_stopping()) return;
  auto probe = [this](Result<VersionEvidence> evidence) {
    if (!evidence) return on_settled_(evidence.error());
    VersionFacts facts{std::nullopt, evidence->stored, evidence->traces, {}};
    if (context_.configuration().get()->sources.fixed.contains("inter.broker.protocol.version"))
      facts.given = context_.config().inter_broker_protocol_version;
    facts.has_kafka3_log_directory = has_kafka3_log_directory_;
    facts.user_of_old_record_format = context_.topic_configs().user_of_old_record_format();
    probe_->ask(evidence->kafka_brokers,
                [this, facts = std::move(facts)](std::vector<KafkaPeer> peers) mutable {
                  facts.peers = std::move(peers);
                  if (!context_.is_stopping()) choose(facts);
                });
  };
  read_version_evidence(context_.services().get<ZookeeperSession>(), std::move(probe));
}

void ProtocolVersionSubsystem::choose(const VersionFacts& facts) {
  const Result<VersionChoice> choice = choose_protocol_version(facts);
  if (choice) return adopt(*choice, facts.stored == choice->to_store);
  if (choice.code() != ErrorCode::BROKER_NOT_AVAILABLE || context_.loop().now() >= give_up_at_)
    return on_settled_(choice.error());
  if (!std::exchange(has_logged_wait_, true))
    log_warn("Waiting before this broker joins: {}", choice.error().message);
  context_.loop().call_after(kProbeBackoff, [this] { read_evidence(); });
}

void ProtocolVersionSubsystem::adopt(const VersionChoice& choice, bool is_stored) {
  log_info("Using inter.broker.protocol.version={} ({})", choice.in_force, choice.origin);
  if (choice.is_estimate)
    log_warn(
        "No Kafka broker is running, so the protocol version is only an estimate. Write the "
        "version that Kafka used into server.properties as inter.broker.protocol.version");
  if (const std::string& highest = choice.to_store.highest_version;
      !highest.empty() && highest != choice.in_force)
    log_warn(
        "A broker of this cluster has run with inter.broker.protocol.version={}. A lower version "
        "does not undo what it has written, so an older Kafka may be unable to read the data",
        highest);
  if (context_.config().consumer_protocol && !may_store_consumer_groups(choice.in_force))
    log_info(
        "The consumer group protocol (KIP-848) needs inter.broker.protocol.version=3.5 or later, "
        "because older Kafka brokers cannot load its records");
  if (Status status = configs_.complete_file(choice.in_force, choice.to_store);
      !status || is_stored)
    return on_settled_(std::move(status));
  store_cluster_version(context_.services().get<ZookeeperSession>(), choice.to_store,
                        [this](const Status& stored) { on_settled_(stored); });
}

void ProtocolVersionSubsystem::tick() {
  if (is_checking_ || context_.is_stopping()) return;
  std::vector<BrokerId> live;
  std::vector<BrokerId> newcomers;
  const ClusterViewPtr view = context_.view().get();
  if (std::exchange(checked_digest_, view->brokers_digest()) == view->brokers_digest()) return;
  for (const BrokerView& broker : view->brokers()) {
    live.push_back(broker.id);
    if (!std::ranges::binary_search(checked_brokers_, broker.id)) newcomers.push_back(broker.id);
  }
  checked_brokers_ = std::move(live);
  if (newcomers.empty()) return;
  is_checking_ = true;
  read_kafka_brokers(context_.services().get<ZookeeperSession>(), std::move(newcomers),
                     [this](const Result<KafkaBrokers>& found) {
                       check_newcomers(found ? *found : KafkaBrokers());
                     });
}

// Logs an error for each Kafka broker that has joined and is too old for our protocol version.
// Quokka chooses its protocol version at startup, so it cannot lower it for a broker that joins.
void ProtocolVersionSubsystem::check_newcomers(const KafkaBrokers& brokers) {
  probe_->ask(brokers, [this](const std::vector<KafkaPeer>& peers) {
    is_checking_ = false;
    for (const KafkaPeer& peer : peers)
      if (const Status status =
              check_kafka_peer(peer, context_.config().inter_broker_protocol_version);
          !status)
        log_error("Replication with a broker of this cluster will fail: {}",
                  status.error().message);
  });
}

}  // namespace quokka
