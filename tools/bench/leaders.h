// Finds the leaders of a topic's partitions, and waits until they are ready to serve them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/client/blocking_client.h"

namespace quokka {

struct LedPartition {
  PartitionIndex index;
  HostPort leader;
  int16_t produce_version = 0, fetch_version = 0;  // the highest that both sides support
  Offset first{0}, end{0};                         // the log start and end offsets
};

struct TopicLeaders {
  std::vector<LedPartition> partitions;  // sorted by index
  BrokerId controller;
};

// Waits until `partitions` partitions, or all partitions of the topic if that is 0, have leaders
// that serve requests for them. After `patience` it fails with the last error.
Result<TopicLeaders> find_leaders(const BlockingClientSettings& client, const std::string& topic,
                                  size_t partitions, Duration patience);

// find_leaders() for topics with thousands of partitions. It queries only a hundred partitions per
// leader, does not fill in offsets, and backs off between attempts, so that the requests do not
// slow down the brokers whose start is being measured.
Result<TopicLeaders> wait_for_leaders(const BlockingClientSettings& client,
                                      const std::string& topic, size_t partitions,
                                      Duration patience);

}  // namespace quokka
