// Who leads the partitions of a topic, and whether that broker knows it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/client/blocking_client.h"

namespace quokka {

struct LedPartition {
  PartitionIndex index;
  HostPort leader;
  int16_t produce_version = 0, fetch_version = 0;  // the highest that the leader and the loads know
  Offset first{0}, end{0};                         // of its records
};

struct TopicLeaders {
  std::vector<LedPartition> partitions;  // in the order of their indexes
  BrokerId controller;
};

// Waits until `partitions` partitions, or all that the topic has if that is 0, have leaders that
// answer for them. Errors: the last reason after `patience`.
Result<TopicLeaders> find_leaders(const BlockingClientSettings& client, const std::string& topic,
                                  size_t partitions, Duration patience);

// find_leaders() for topics with thousands of partitions. Each leader is asked about a hundred of
// its partitions only, offsets are not filled in, and the pauses between attempts grow, so that the
// questions do not slow down the brokers whose start is measured.
Result<TopicLeaders> wait_for_leaders(const BlockingClientSettings& client,
                                      const std::string& topic, size_t partitions,
                                      Duration patience);

}  // namespace quokka
