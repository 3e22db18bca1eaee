// Explains the state of tiered storage on one broker: why uploads or cold reads fail, how far the
// uploads are behind, and when that fills a disk. PURE.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coord/causes/problem.h"
#include "coord/remote/tiering_status.h"

namespace quokka {

struct DiskForecast {
  int64_t free_bytes = 0;
  double bytes_per_second = 0;  // positive

  double seconds_until_full() const { return static_cast<double>(free_bytes) / bytes_per_second; }
};

// Extrapolates the growth of the logs in one directory over the last five minutes.
class DiskGrowth {
 public:
  // Returns nullopt unless the logs have grown and `free_bytes` is known.
  std::optional<DiskForecast> on_sample(MonoTime now, int64_t log_bytes, int64_t free_bytes);

 private:
  std::deque<std::pair<MonoTime, int64_t>> samples_;
};

struct TieringFacts {
  BrokerId broker;
  Duration task_interval;  // remote.log.manager.task.interval.ms
  StoreStatus store;
  std::vector<PartitionTiering> partitions;  // of the topics with remote.storage.enable
  std::vector<PartitionTiering> disabled;    // their remote records are being deleted, or are gone
  std::vector<std::string> obstacles;        // clauses that name the brokers without tiering
  std::map<std::string, DiskForecast> forecasts;  // by log directory
  // The tiered partitions whose preferred replica is on this broker, but which another one leads.
  std::vector<TopicPartition> led_elsewhere;
  std::optional<Error> topic_deletion_error{};
};

// It equals kStoreFull, whose header a core may not include.
inline constexpr ErrorCode kFullStoreCode = ErrorCode::THROTTLING_QUOTA_EXCEEDED;
// The error of the probe or of an upload for which the store had no room.
std::optional<Error> full_store_error(const TieringFacts& facts);

// The log directories that keep segments because uploads fail, pause or are behind.
std::set<std::string> directories_with_backlog(const TieringFacts& facts);

// A question about a topic also gets a notice for each of its partitions that the broker leads.
Problems explain(const TieringFacts& facts, const Question& question, WallTime now);

}  // namespace quokka
