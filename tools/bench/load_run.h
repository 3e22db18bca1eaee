// The state that all loads share: the topic's leaders, the wait for responses, the measurement, and
// the first error.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/bench/leaders.h"
#include "tools/bench/load.h"
#include "tools/bench/load_loop.h"

namespace quokka {

// These errors end a load, and name the partition.
Error wrong_offset(const LedPartition& partition, Offset expected, Offset came);
Error refused_partition(const LedPartition& partition, ErrorCode code);

// This class is used on one thread.
class LoadRun {
 public:
  explicit LoadRun(const LoadSettings& settings) : settings_(settings), loop_(settings.client) {}

  const LoadSettings& settings() const { return settings_; }
  // Returns one partition for each connection.
  Result<std::vector<LedPartition>> partitions() const;
  LoadLoop& loop() { return loop_; }

  // Starts the measurement.
  Status begin();
  // The time and the CPU time between these two calls are not measured.
  Status pause();
  Status resume();
  MonoTime began() const { return began_; }
  // True when no more requests are to be sent.
  bool is_over(MonoTime now) const {
    return problem_.has_value() || now >= began_ + settings_.duration ||
           result_.bytes >= settings_.bytes_max;
  }
  void count_request() { ++result_.requests; }
  // For a response that is not counted, so that wait() does not time out.
  void note_response() { answered_ = loop_.now(); }
  void count_poll() {
    ++result_.requests;
    ++result_.polls;
  }
  void count_acknowledgement(Duration took) { result_.acknowledgements.add(took); }
  void count_records(int64_t records, size_t bytes) {
    result_.records += records;
    result_.bytes += static_cast<int64_t>(bytes);
  }
  void count_latency(Duration took) { result_.latencies.add(took); }
  // Ends the load with this error, unless an earlier error has ended it.
  void fail(Error error) {
    if (!problem_) problem_ = std::move(error);
  }

  // Waits for events, at most until `end`. Fails with the load's first error, with
  // REQUEST_TIMED_OUT if no request has completed for a long time, or if the user interrupts the
  // program.
  Status wait(MonoTime end = {INT64_MAX});
  // Ends the measurement.
  Result<LoadResult> finish();

 private:
  // Adds the current readings of the clocks to the starting points, or subtracts them.
  Status shift_start(int64_t sign);

  const LoadSettings& settings_;
  LoadLoop loop_;
  MonoTime began_{};
  LoadResult result_;
  std::optional<Error> problem_;
  Duration broker_processor_{}, own_processor_{};  // CPU time used before the measurement
  int64_t requests_seen_ = 0;                      // the request count at the last wait()
  bool is_paused_ = false;
  MonoTime answered_{}, progress_due_{};
};

}  // namespace quokka
