// The brokers' responses to DescribeLogDirs, as plain values. PURE.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "coord/balance/cluster_load.h"
#include "protocol/base/store_access.h"

namespace quokka {

struct SurveyedReplica {
  TopicPartition partition;
  int16_t dir = 0;  // the index in BrokerSurvey::dirs
  bool is_future = false;
  int64_t bytes = 0;
  int64_t bytes_in = 0, bytes_out = 0;  // per second; only the leader reports them
  bool is_tiered = false;
};

struct BrokerSurvey {
  bool has_balancer = false;  // false for Apache Kafka and for older releases of Quokka
  std::vector<LogDirLoad> dirs{};
  std::vector<SurveyedReplica> replicas{};
  StoreAccess store_access = StoreAccess::unknown;
};

struct Survey {
  // A Kafka broker that denies the request is here too, without directories.
  std::map<BrokerId, BrokerSurvey> brokers;
  std::set<BrokerId> silent;  // registered brokers that did not respond in time
};

}  // namespace quokka
