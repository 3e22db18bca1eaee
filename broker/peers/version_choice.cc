#include "broker/peers/version_choice.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/config/protocol_version.h"

namespace quokka {
namespace {

constexpr std::string_view kStopAllAdvice =
    "stop all brokers, write the cluster's inter.broker.protocol.version into each "
    "server.properties, and start Quokka on their data. `quokka preflight` prints the steps";

std::string lower_version(const std::string& a, const std::string& b) {
  return is_protocol_version_at_least(a, b) ? b : a;
}

// A Kafka broker whose file gives no version runs with that of its release.
std::string version_of_peer(const KafkaPeer& peer) {
  return peer.protocol_version.empty() ? std::string(*full_protocol_version(peer.release))
                                       : peer.protocol_version;
}

// Estimates the protocol version as the oldest one that writes the znodes found in ZooKeeper.
// For Kafka before 2.7 the estimate is 2.3, because a lower version rejects static group members.
// For Kafka 3.3 and later it is the newest version, because Quokka writes the same znodes.
std::string estimated_version(ControllerTraces traces) {
  switch (traces) {
    case ControllerTraces::before_2_7:
      return "2.3-IV1";
    case ControllerTraces::since_2_7:
      return "2.7-IV2";
    case ControllerTraces::since_2_8:
      return "2.8-IV1";
    case ControllerTraces::none:
    case ControllerTraces::since_3_3:
      break;
  }
  return std::string(kNewestProtocolVersion);
}

Status check_stored_version(const std::string& version) {
  if (is_served_protocol_version(version)) return {};
  return invalid_config(fmt::format(
      "znode {} has the protocol version {}, which this release does not support. Start a newer "
      "release, or set inter.broker.protocol.version",
      znodes::kClusterVersion, version));
}

Error unknown_version_error(const KafkaPeer& peer) {
  return {ErrorCode::BROKER_NOT_AVAILABLE,
          fmt::format("Kafka broker {} is registered, but its protocol version is unknown: {}. "
                      "Repair the connection to it, or set inter.broker.protocol.version to the "
                      "version of the cluster (2.8 or later for a live cluster)",
                      peer.id.value, peer.silence)};
}

// Returns the version of server.properties, or else the lower of the stored version and that of the
// Kafka brokers, or else an estimate. Only the operator may raise the version.
Result<VersionChoice> version_in_force(const VersionFacts& facts, const KafkaPeer* lowest) {
  VersionChoice choice;
  if (facts.given) {
    choice.in_force = *facts.given;
    choice.origin = "from server.properties";
    return choice;
  }
  if (facts.stored) {
    if (Status status = check_stored_version(facts.stored->protocol_version); !status)
      return status.error();
    choice.in_force = facts.stored->protocol_version;
    choice.origin = fmt::format("from znode {}", znodes::kClusterVersion);
  }
  if (lowest != nullptr &&
      (!facts.stored || !is_protocol_version_at_least(version_of_peer(*lowest), choice.in_force))) {
    choice.in_force = lower_version(version_of_peer(*lowest), std::string(kNewestProtocolVersion));
    choice.origin = fmt::format("from Kafka broker {}", lowest->id.value);
  }
  if (!choice.in_force.empty()) return choice;
  if (!facts.peers.empty()) return unknown_version_error(facts.peers.front());
  choice.in_force = estimated_version(facts.traces);
  choice.is_estimate = choice.in_force != kNewestProtocolVersion;
  choice.origin = choice.is_estimate ? "estimated from the znodes" : "the default";
  return choice;
}

// Kafka 3 may run with the protocol version of Kafka 2, so the release of running Kafka brokers
// takes precedence over the version.
bool is_from_kafka2(const VersionFacts& facts, const std::string& in_force) {
  const auto has_responded = [](const KafkaPeer& peer) { return !peer.release.empty(); };
  const auto is_kafka2 = [](const KafkaPeer& peer) { return peer.release.starts_with("2."); };
  if (std::ranges::any_of(facts.peers, has_responded))
    return std::ranges::any_of(facts.peers, is_kafka2);
  if (facts.stored) return facts.stored->is_from_kafka2;
  return !facts.has_kafka3_log_directory && !is_protocol_version_at_least(in_force, "3.0-IV0");
}

std::string highest_version(const VersionFacts& facts, const std::string& in_force) {
  if (!facts.stored) return in_force;
  std::string highest = in_force;
  for (const std::string& each : {facts.stored->protocol_version, facts.stored->highest_version})
    if (!each.empty() && is_protocol_version_at_least(each, highest)) highest = each;
  return highest;
}

}  // namespace

Status check_kafka_peer(const KafkaPeer& peer, std::string_view in_force) {
  const int32_t id = peer.id.value;
  if (peer.release.empty()) {
    if (!peer.is_registered_before_2_7) return {};
    return invalid_config(fmt::format(
        "Kafka broker {} runs with an inter.broker.protocol.version below 2.7, and Quokka shares a "
        "cluster only with brokers at 2.8 or later. Either upgrade Kafka and raise that version, "
        "or {}",
        id, kStopAllAdvice));
  }
  const std::string newest(*full_protocol_version(peer.release));
  if (!is_protocol_version_at_least(newest, kOldestLiveProtocolVersion))
    return invalid_config(
        fmt::format("Broker {} runs Kafka {}, and Quokka shares a cluster only with Kafka 2.8 or "
                    "later. To take this cluster over, {}",
                    id, peer.release, kStopAllAdvice));
  if (!is_protocol_version_at_least(version_of_peer(peer), kOldestLiveProtocolVersion))
    return invalid_config(fmt::format(
        "Kafka broker {} runs with inter.broker.protocol.version={}, and Quokka shares a cluster "
        "only with brokers at 2.8 or later. Either raise the version by a rolling restart of "
        "Kafka, or {}",
        id, version_of_peer(peer), kStopAllAdvice));
  if (!is_protocol_version_at_least(newest, in_force) &&
      !is_protocol_version_at_least(version_of_peer(peer), in_force))
    return invalid_config(fmt::format(
        "Broker {} runs Kafka {}, which does not understand inter.broker.protocol.version={}. Set "
        "inter.broker.protocol.version={} on the Quokka brokers until the last Kafka broker is "
        "gone",
        id, peer.release, in_force, version_of_peer(peer)));
  return {};
}

Result<VersionChoice> choose_protocol_version(const VersionFacts& facts) {
  // Without a version in server.properties, this broker adopts that of the peers, so any peer from
  // 2.8 on is acceptable.
  const std::string needed = facts.given.value_or(std::string(kOldestLiveProtocolVersion));
  const KafkaPeer* lowest = nullptr;
  for (const KafkaPeer& peer : facts.peers) {
    if (Status status = check_kafka_peer(peer, needed); !status) return status.error();
    if (peer.release.empty()) continue;
    if (lowest == nullptr ||
        !is_protocol_version_at_least(version_of_peer(peer), version_of_peer(*lowest)))
      lowest = &peer;
  }
  Result<VersionChoice> choice = version_in_force(facts, lowest);
  if (!choice) return choice;
  // If no Kafka broker responded, a version below 2.8 may mean that they are too old for Quokka.
  if (lowest == nullptr && !facts.peers.empty() &&
      !is_protocol_version_at_least(choice->in_force, kOldestLiveProtocolVersion))
    return unknown_version_error(facts.peers.front());
  // A Kafka leader keeps no leader epochs for such a topic, so our followers could not truncate.
  // From protocol version 3.0 on, Kafka ignores the config.
  if (lowest != nullptr && !facts.user_of_old_record_format.empty() &&
      !is_protocol_version_at_least(version_of_peer(*lowest), "3.0-IV1"))
    return invalid_config(fmt::format(
        "{} is below 0.11, and Quokka cannot follow a Kafka leader that writes this record format. "
        "Either raise it to 2.8 with kafka-configs.sh, or {}",
        facts.user_of_old_record_format, kStopAllAdvice));
  choice->to_store.protocol_version =
      lowest == nullptr ? choice->in_force
                        : lower_version(choice->in_force, version_of_peer(*lowest));
  if (std::string highest = highest_version(facts, choice->in_force);
      highest != choice->to_store.protocol_version)
    choice->to_store.highest_version = std::move(highest);
  choice->to_store.is_from_kafka2 = is_from_kafka2(facts, choice->in_force);
  return choice;
}

}  // namespace quokka
