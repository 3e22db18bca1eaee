// Finds out the end and the leader epochs of a Kafka replica's log, one query at a time. PURE.
#pragma once

#include <cstddef>
#include <cstdint>

#include "coord/controller/election.h"

namespace quokka {

// Kafka has no request that lists the leader epochs of a follower. But a Fetch beyond the log's end
// names the end of the latest epoch up to the requested one, and fails if the requested epoch is
// above all of the log's. The probe bisects for the last epoch, and then walks back from it.
//
// LogProber owns one for each replica that it asks.
class LogProbe {
 public:
  enum class Step : uint8_t { log_end, log_start, epochs, done };

  // `state` is the partition's state without a leader.
  explicit LogProbe(const LeaderAndIsr& state);

  LeaderEpoch state_epoch() const { return state_epoch_; }
  Step step() const { return step_; }
  // In Step::epochs, the last fetched epoch of the next Fetch.
  LeaderEpoch asked_epoch() const { return asked_; }

  // Takes the result of ListOffsets in the first two steps.
  void on_offset(Offset offset, LeaderEpoch epoch);
  // These take the result of a Fetch: a diverging epoch, or OFFSET_OUT_OF_RANGE.
  void on_epoch_end(LeaderEpoch epoch, Offset end, Offset high_watermark);
  void on_unknown_epoch();

  // Its end is -1 before Step::done.
  ReplicaLog log() const;

 private:
  bool is_bisecting() const { return too_high_ - known_ > 1; }
  void choose_epoch();

  LeaderEpoch state_epoch_;
  size_t epochs_max_;
  Step step_ = Step::log_end;
  ReplicaLog log_;
  // The log's last epoch is at least `known_`, and below `too_high_`.
  int64_t known_ = -1;
  int64_t too_high_ = INT32_MAX;
  LeaderEpoch asked_;
  LeaderEpoch walked_;  // the epoch whose start is needed next
};

}  // namespace quokka
