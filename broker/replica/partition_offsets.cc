// The queries of Partition that ListOffsets and OffsetForLeaderEpoch use. They change nothing.
#include <algorithm>

#include "broker/replica/partition_monitor.h"
#include "protocol/base/guard.h"

namespace quokka {

Result<Partition::OffsetView> PartitionMonitor::view_offsets(LeaderEpoch current_leader_epoch,
                                                             bool leader_only) const {
  const Log& log = *log_->log;
  if (const ErrorCode error = check_readable(current_leader_epoch, leader_only);
      error != ErrorCode::NONE)
    return Error{error, name_.str()};
  OffsetView view{log.log_start(), log.high_watermark(), log.last_stable_offset(),
                  log.log_end(),   leader_epoch_,        {}};
  view.start_epoch = log.epochs().epoch_at(log.log_start());
  view.local_start = local_log_start(log);
  view.high_watermark_lags = leading() && view.high_watermark < leading()->epoch_start();
  return view;
}

Result<Partition::OffsetView> PartitionMonitor::offsets(LeaderEpoch current_leader_epoch,
                                                        bool leader_only) const {
  StateLock lock(*log_->mutex);
  return view_offsets(current_leader_epoch, leader_only);
}

Result<Partition::TimestampSearch> PartitionMonitor::plan_timestamp_search(
    LeaderEpoch current_leader_epoch, bool leader_only, std::optional<int64_t> timestamp) const {
  StateLock lock(*log_->mutex);
  const Result<OffsetView> view =
      view_offsets(guard_on("H52") ? current_leader_epoch : LeaderEpoch(), leader_only);
  if (!view) return view.error();
  return TimestampSearch{*view, log_->log->reader().plan_timestamp_search(timestamp)};
}

Result<Partition::SegmentTimes> PartitionMonitor::segment_times(bool leader_only) const {
  const int64_t now_ms = surroundings_.clock.wall_now().ms;
  StateLock lock(*log_->mutex);
  const Result<OffsetView> view = view_offsets(LeaderEpoch(), leader_only);
  if (!view) return view.error();
  SegmentTimes times{*view, {}, now_ms};
  for (const SegmentPtr& segment : *log_->log->local().segments())
    times.segments.emplace_back(segment->base_offset(),
                                segment->sealed() ? segment->seal()->modified_ms
                                                  : log_->log->local().active().modified().ms);
  times.segments.front().first = std::min(times.segments.front().first, view->log_start);
  return times;
}

Result<EpochEnd> PartitionMonitor::end_of_epoch(LeaderEpoch current_leader_epoch, LeaderEpoch asked,
                                                bool leader_only) const {
  StateLock lock(*log_->mutex);
  if (const ErrorCode error = check_readable(current_leader_epoch, leader_only);
      error != ErrorCode::NONE)
    return Error{error, name_.str()};
  return log_->log->reader().end_of_epoch(asked);
}

}  // namespace quokka
