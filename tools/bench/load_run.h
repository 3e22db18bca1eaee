// What all loads have in common: the topic's leaders, the wait for answers, the measurement, and
// the first thing that goes wrong.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/bench/leaders.h"
#include "tools/bench/load.h"
#include "tools/bench/load_loop.h"

namespace quokka {

// Errors that end a load, with the name of the partition.
Error wrong_offset(const LedPartition& partition, Offset expected, Offset came);
Error refused_partition(const LedPartition& partition, ErrorCode code);

// Used on one thread.
class LoadRun {
 public:
  explicit LoadRun(const LoadSettings& settings) : settings_(settings), loop_(settings.client) {}

  const LoadSettings& settings() const { return settings_; }
  // One for each connection.
  Result<std::vector<LedPartition>> partitions() const;
  LoadLoop& loop() { return loop_; }

  // The measurement begins now.
  Status begin();
  MonoTime began() const { return began_; }
  // True when no more requests are to be sent.
  bool is_over(MonoTime now) const {
    return problem_.has_value() || now >= began_ + settings_.duration ||
           result_.bytes >= settings_.bytes_max;
  }
  void count_request() { ++result_.requests; }
  void count_records(int64_t records, size_t bytes) {
    result_.records += records;
    result_.bytes += static_cast<int64_t>(bytes);
  }
  void count_latency(Duration took) { result_.latencies.add(took); }
  // Ends the load with this error, if it is the first.
  void fail(Error error) {
    if (!problem_) problem_ = std::move(error);
  }

  // Waits until something happens, at most until `end`. Errors: the first thing that went wrong,
  // REQUEST_TIMED_OUT if no request was answered for a long time, and the user's interruption.
  Status wait(MonoTime end = {INT64_MAX});
  // The measurement ends now.
  Result<LoadResult> finish();

 private:
  const LoadSettings& settings_;
  LoadLoop loop_;
  MonoTime began_{};
  LoadResult result_;
  std::optional<Error> problem_;
  Duration broker_processor_{}, own_processor_{};  // used before the measurement
  int64_t requests_seen_ = 0;                      // when wait() looked the last time
  MonoTime answered_{}, progress_due_{};
};

}  // namespace quokka
