// Chooses the replicas of new partitions. PURE: the same input gives the same result.
//
// The brokers' numbers of replicas and of preferred leaders of the topic differ by at most one, as
// far as racks and the topic's existing partitions allow. The remainder goes to the brokers with
// the least load. As in Kafka, no rack gets a second replica of a partition while another has none.
// The followers of a broker's partitions are spread over the other brokers, which therefore share
// its work when it fails.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "coord/znodes/topic.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

struct PlacementCandidate {
  BrokerId id;
  std::optional<std::string_view> rack{};
  // Of all topics. The leaders are the preferred ones.
  int64_t replicas = 0;
  int64_t leaders = 0;
};

// `brokers` must ascend by id. The new partitions are numbered after those in `existing`, which is
// empty for a new topic. `seed` decides between equal brokers. The errors are INVALID_PARTITIONS,
// INVALID_REPLICATION_FACTOR, and UNKNOWN_SERVER_ERROR if only some brokers have a rack.
Result<znodes::ReplicaLists> place_evenly(const std::vector<PlacementCandidate>& brokers,
                                          const znodes::ReplicaLists& existing, int32_t partitions,
                                          int32_t replication_factor, uint64_t seed);

}  // namespace quokka
