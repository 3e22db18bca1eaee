// The versions of requests that one broker sends to another. inter.broker.protocol.version chooses
// them (broker/config/protocol_version.h), so that brokers of several releases understand each
// other during an upgrade.
#pragma once

#include <cstdint>

namespace quokka {

struct InterBrokerVersions {
  int16_t fetch = 17;  // below 13 partitions are named by topic, below 15 a replica has no epoch
  int16_t list_offsets = 9;
  int16_t leader_and_isr = 7;
  int16_t update_metadata = 8;
  int16_t stop_replica = 4;
  int16_t alter_partition =
      3;  // below 2 partitions are named by topic, below 3 replicas have no epochs
  bool verifies_transactions = true;

  bool operator==(const InterBrokerVersions&) const = default;
};

}  // namespace quokka
