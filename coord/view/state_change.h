// A change of a partition's leader or ISR that has taken effect, as the log reports it. PURE.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/base/ids.h"

namespace quokka {

struct StateChange {
  enum class Kind : uint8_t {
    ordinary,
    unclean_election,
    // The controller stored an ISR that the leader proposed. The leader reports the same change
    // with its cause, so only the leader's line says "Shrinking ISR" or "Expanding ISR".
    stored_for_leader,
  };

  TopicPartition partition;
  BrokerId leader_before, leader;  // -1 if there is none
  std::vector<BrokerId> isr_before, isr;
  // A clause that does not name the partition. A summary groups the changes by it.
  std::string cause{};
  // Sentences with the figures of this partition. A summary omits them.
  std::string details{};
  Kind kind = Kind::ordinary;
  // The details name offsets that may be lost, so they are logged even beside a summary.
  bool names_loss = false;
};

// Returns the brokers that lost the leadership or left the ISR, in ascending order.
std::vector<BrokerId> demoted_brokers(const StateChange& change);

// The causes that both the controller and the other brokers report.
std::string session_ended_cause(BrokerId broker);
std::string log_directory_failed_cause(BrokerId broker);
std::string available_again_cause(BrokerId broker);

}  // namespace quokka
