// /cluster/quokka_protocol_version, which holds the inter.broker.protocol.version of brokers whose
// file gives none. Kafka ignores the znode, and its ACL migration covers everything below /cluster.
#pragma once

#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace quokka::znodes {

inline constexpr std::string_view kClusterVersion = "/cluster/quokka_protocol_version";

struct ClusterVersion {
  std::string protocol_version;  // a full name, such as "2.8-IV1"
  // The cluster was taken over from Kafka 2. This stays set when the version is raised, so that
  // host.name and port go on working.
  bool is_from_kafka2 = false;
  // The highest version that a broker has ever run with, if it is above `protocol_version`. The
  // data may have its formats.
  std::string highest_version{};

  bool operator==(const ClusterVersion&) const = default;
};

std::string encode(const ClusterVersion& version);
Result<ClusterVersion> parse_cluster_version(std::string_view json);

}  // namespace quokka::znodes
