// The durable state of a share partition, which is one partition as one share group consumes it.
// PURE.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"

namespace quokka {

struct SharePartitionKey {
  std::string group;
  Uuid topic_id;
  PartitionIndex partition;

  bool operator==(const SharePartitionKey&) const = default;
  auto operator<=>(const SharePartitionKey&) const = default;
};

// The numbers are those of Kafka's requests and records.
enum class DeliveryState : int8_t {
  available = 0,
  acquired = 1,  // never stored, so a lock does not survive a change of the leader
  acknowledged = 2,
  archiving = 3,  // given up, but not yet in the dead-letter topic
  archived = 4,
};

// Consecutive offsets that have the same state. `last` is inclusive.
struct StateBatch {
  Offset first, last;
  DeliveryState state = DeliveryState::available;
  int16_t delivery_count = 0;

  bool operator==(const StateBatch&) const = default;
};

struct ShareState {
  // It rises when the state is initialized again, and fences writes that are based on the old one.
  int32_t state_epoch = 0;
  LeaderEpoch leader_epoch;
  // All lower offsets are finished. It is -1 until a leader has applied share.auto.offset.reset.
  Offset start_offset;
  // The number of acknowledged and archived offsets at or above the start offset, or -1.
  int32_t delivery_complete_count = -1;
  // Sorted and disjoint. An offset that is in no batch is available and was never delivered.
  std::vector<StateBatch> batches;
  // The newest leader epochs of the log that the offsets refer to, as LeaderEpochs::encode() writes
  // them. A later leader compares them with its own. An empty value in a change keeps the old one.
  std::string epoch_history{};

  bool operator==(const ShareState&) const = default;
};

}  // namespace quokka
