// Decides whether the groups are rewound, so that a mirror may truncate its log. PURE.
#pragma once

#include <vector>

#include "coord/link/orders.h"
#include "protocol/base/result.h"

namespace quokka::links {

// Returns a status for each cut. `brokers` has the response of every live broker to an order with
// LinkOrders::awaits_rewind, and __consumer_offsets has `offsets_partition_count` partitions.
std::vector<Status> check_rewinds(const std::vector<MirrorCut>& cuts,
                                  const std::vector<OrderResults>& brokers,
                                  int32_t offsets_partition_count);

}  // namespace quokka::links
