// Measures how far one mirrored partition is behind its source. PURE.
#pragma once

#include <algorithm>

#include <optional>
#include "coord/link/orders.h"
#include "protocol/base/ids.h"
#include "protocol/base/invariants.h"
#include "protocol/base/time.h"

namespace quokka::links {

// The lag in time is the age of the newest state of the source that the mirror has completely. It
// does not depend on the timestamps of records, and it grows while the source is silent.
class MirrorLag {
 public:
  // A fetch of an idle partition waits for half a second, which is no lag.
  static constexpr Duration kSilenceMax = Duration::seconds(3);

  // A new leader has only an estimate, which counts if it finds that it lacks records.
  MirrorLag(MonoTime now, Duration estimate) : seen_at_(now), complete_at_(now - estimate) {}

  // `position` is the mirror's high watermark, and `now` is when the request was sent.
  void on_source_end(Offset source_end, Offset position, MonoTime now) {
    source_end_ = source_end;
    seen_at_ = now = std::max(now, seen_at_);
    // A source that was truncated may never reach the goal again.
    if (goal_.value < 0 || source_end < goal_) {
      goal_ = source_end;
      goal_seen_at_ = now;
    }
    on_position(position);
  }
  // The source's end was still the same at that time.
  void on_unchanged(Offset position, MonoTime at) {
    if (source_end_.value >= 0 && at > seen_at_) on_source_end(source_end_, position, at);
  }
  void on_position(Offset position) {
    const CheckedEvent event(*this);
    position_ = position;
    if (goal_.value < 0 || position < goal_) return;
    has_caught_up_ = true;
    const bool is_complete = position >= source_end_;
    complete_at_ = is_complete ? seen_at_ : goal_seen_at_;
    goal_ = is_complete ? Offset() : source_end_;
    goal_seen_at_ = seen_at_;
  }

  std::optional<MonoTime> complete_at() const {
    return has_caught_up_ ? std::optional(complete_at_) : std::nullopt;
  }
  Duration behind(MonoTime now) const { return now - complete_at_; }
  void describe(MonoTime now, PartitionProgress& progress) const {
    const bool is_known = source_end_.value >= 0;
    progress.has_caught_up = has_caught_up_;
    progress.source_end = source_end_.value;
    progress.lag_records = is_known ? std::max<int64_t>(0, source_end_ - position_) : -1;
    const bool is_silent = now - seen_at_ > kSilenceMax;
    progress.silent_ms = is_silent ? (now - seen_at_).to_millis() : 0;
    progress.lag_ms = progress.lag_records > 0 || is_silent ? behind(now).to_millis() : 0;
    if (!is_known && !is_silent) progress.lag_ms = -1;
  }

  // See protocol/base/invariants.h.
  void check_invariants() const {
    QUOKKA_CHECK(goal_.value < 0 || position_ < goal_, "the lag would grow behind a reached goal");
    QUOKKA_CHECK(goal_.value < 0 || goal_seen_at_ <= seen_at_,
                 "the goal is newer than the source's last response");
    QUOKKA_CHECK(!has_caught_up_ || complete_at_ <= seen_at_,
                 "the source's silence would not count as lag");
  }

 private:
  Offset source_end_, position_;
  MonoTime seen_at_, complete_at_;
  Offset goal_;  // the oldest noted end of the source that the mirror has not reached, or -1
  MonoTime goal_seen_at_;
  bool has_caught_up_ = false;
};

}  // namespace quokka::links
