// Explains a log directory that is full or will soon be, and which topics fill it. PURE.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coord/causes/problem.h"
#include "protocol/base/space_level.h"

namespace quokka {

struct DiskUsage {
  static constexpr size_t kTopicsMax = 5;
  using Ranking = std::vector<std::pair<std::string, int64_t>>;  // topics, the highest value first

  Duration observed{};           // the period on which the rates are based
  int64_t log_bytes = 0;         // of all logs
  int64_t bytes_per_second = 0;  // 0 unless the logs grow
  Ranking largest{};             // in bytes
  Ranking growing{};             // in bytes per second
};

// Derives the growth of one log directory from samples of the last half hour. Retention makes the
// size a sawtooth, so the rate compares the peak of the newer half with that of the older half.
class DiskTrend {
 public:
  using TopicBytes = std::map<std::string, int64_t>;

  DiskUsage on_sample(MonoTime now, TopicBytes topics);

 private:
  struct Baseline {
    MonoTime at;
    TopicBytes topics;
  };

  int64_t growth_of_peaks() const;

  std::deque<std::pair<MonoTime, int64_t>> totals_;
  std::deque<Baseline> baselines_;  // at most two, because a broker can have many topics
};

struct DiskFacts {
  BrokerId broker;
  std::string path;
  SpaceLevel level = SpaceLevel::ample;
  bool is_nearly_full = false;
  int64_t total_bytes = 0;
  int64_t free_bytes = 0;
  int64_t reserve_bytes = 0;
  std::optional<int64_t> free_inodes{};  // set only if they are scarce
  std::string failed_write{};
  DiskUsage usage{};
};

// Returns the time until the directory rejects records, or nullopt if its logs do not grow.
std::optional<int64_t> seconds_until_full(const DiskFacts& facts);

// Returns nullopt if the directory has enough space for now.
std::optional<Problem> explain(const DiskFacts& facts);

}  // namespace quokka
