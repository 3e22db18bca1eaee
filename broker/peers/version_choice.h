// Decides with which inter.broker.protocol.version a broker joins its cluster.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coord/registration/version_evidence.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

// What is known about a registered Kafka broker.
struct KafkaPeer {
  BrokerId id;
  bool is_registered_before_2_7 = false;  // Its registration shows an older protocol version.
  std::string release{};                  // "2.8"; empty if it did not respond
  std::string protocol_version{};         // a full name; empty if it denied DescribeConfigs
  std::string silence{};                  // why it did not respond
};

struct VersionFacts {
  std::optional<std::string> given;  // by server.properties, as a full name
  std::optional<znodes::ClusterVersion> stored;
  ControllerTraces traces = ControllerTraces::none;
  std::vector<KafkaPeer> peers;
  std::string user_of_old_record_format{};  // the config that asks for format 0 or 1, if any
  bool has_kafka3_log_directory = false;
};

struct VersionChoice {
  std::string in_force;
  std::string origin;  // for the log: "from server.properties"
  bool is_estimate = false;
  znodes::ClusterVersion to_store;
};

// INVALID_CONFIG means that this broker cannot live beside one of the peers. BROKER_NOT_AVAILABLE
// means that the choice needs a response that is missing, and may succeed later.
Result<VersionChoice> choose_protocol_version(const VersionFacts& facts);

// Fails with INVALID_CONFIG if a broker at the protocol version `in_force` cannot share a cluster
// with the peer.
Status check_kafka_peer(const KafkaPeer& peer, std::string_view in_force);

}  // namespace quokka
