// The versions of inter-broker requests. inter.broker.protocol.version selects them
// (broker/config/protocol_version.h), so that brokers of different releases understand each other
// during an upgrade.
#pragma once

#include <cstdint>

namespace quokka {

struct InterBrokerVersions {
  int16_t fetch = 17;  // Topic ids need version 13, and replica epochs need version 15.
  int16_t list_offsets = 9;
  int16_t leader_and_isr = 7;
  int16_t update_metadata = 8;
  int16_t stop_replica = 4;
  // Topic ids need version 2, and replica epochs need version 3.
  int16_t alter_partition = 3;
  bool verifies_transactions = true;
  // Older brokers ignore a StopReplica whose leader epoch equals theirs.
  bool stops_replica_at_same_epoch = true;
  bool controller_allocates_producer_ids = true;

  bool operator==(const InterBrokerVersions&) const = default;
};

}  // namespace quokka
