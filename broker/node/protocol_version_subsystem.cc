#include "broker/node/protocol_version_subsystem.h"

#include <algorithm>

#include "broker/config/protocol_version.h"
#include "broker/log/checkpoints.h"
#include "broker/log/foreign_shutdown.h"
#include "broker/node/config_subsystem.h"
#include "coord/session/expiry_wait.h"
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

Async<Status> ProtocolVersionSubsystem::settle() {
  // The registration of a Kafka broker that was killed disappears within a session timeout.
  const Duration session_timeout = Duration::millis(context_.config().zookeeper_session_timeout_ms);
  ExpiryWait expiry(context_.zookeeper(), kProbeTimeout + session_timeout);
  probe_ = std::make_unique<VersionProbe>(context_.loop(), context_.streams(),
                                          context_.link_settings("version-probe", kProbeTimeout));
  const auto inspect = [this] {
    context_.ports().calls.prepare_inter_broker_security();
    return has_kafka3_log_directory(context_.ports().disk, context_.config().log_dirs);
  };
  const bool has_kafka3_directory = co_await context_.on_pool(inspect);
  for (bool is_first = true;; is_first = false) {
    const Result<VersionEvidence> evidence = co_await read_version_evidence(context_.zookeeper());
    if (!evidence) co_return evidence.error();
    VersionFacts facts{std::nullopt, evidence->stored, evidence->traces, {}};
    if (context_.configuration().get()->sources.fixed.contains("inter.broker.protocol.version"))
      facts.given = context_.config().inter_broker_protocol_version;
    facts.has_kafka3_log_directory = has_kafka3_directory;
    facts.user_of_old_record_format = context_.topic_configs().user_of_old_record_format();
    facts.peers = co_await async_call<std::vector<KafkaPeer>>(context_.loop(), &VersionProbe::ask,
                                                              *probe_, evidence->kafka_brokers);
    const Result<VersionChoice> choice = choose_protocol_version(facts);
    if (choice) co_return co_await adopt(*choice, facts.stored == choice->to_store);
    if (choice.code() != ErrorCode::BROKER_NOT_AVAILABLE || expiry.is_over())
      co_return choice.error();
    if (is_first) log_warn("Waiting before this broker joins: {}", choice.error().message);
    co_await pause_for(context_.loop(), kProbeBackoff);
  }
}

Async<Status> ProtocolVersionSubsystem::adopt(const VersionChoice& choice, bool is_stored) {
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
  const Status status = configs_.complete_file(choice.in_force, choice.to_store);
  if (!status || is_stored) co_return status;
  co_return co_await store_cluster_version(context_.zookeeper(), choice.to_store);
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
  spawn(context_.until_stop(), check_newcomers(std::move(newcomers)),
        [this](NoResult) { is_checking_ = false; });
}

// Logs an error for each Kafka broker that has joined and is too old for our protocol version.
// Quokka chooses its protocol version at startup, so it cannot lower it for a broker that joins.
Async<NoResult> ProtocolVersionSubsystem::check_newcomers(std::vector<BrokerId> ids) {
  const auto brokers = co_await read_kafka_brokers(context_.zookeeper(), std::move(ids));
  if (!brokers) co_return {};
  const auto peers = co_await async_call<std::vector<KafkaPeer>>(
      context_.loop(), &VersionProbe::ask, *probe_, *brokers);
  for (const KafkaPeer& peer : peers)
    if (const Status status =
            check_kafka_peer(peer, context_.config().inter_broker_protocol_version);
        !status)
      log_error("Replication with a broker of this cluster will fail: {}", status.error().message);
  co_return {};
}

}  // namespace quokka
