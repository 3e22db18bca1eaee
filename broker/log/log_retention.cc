#include "broker/log/log_retention.h"

#include <algorithm>

#include "protocol/base/guard.h"

namespace quokka {

// Remote records come first, and may have later timestamps than the local ones. The mark answers
// without the store, so that expired records leave the disk during an outage.
bool LogRetention::may_have_unexpired_remote_records(WallTime now) const {
  if (!config_->remote_storage_enable || offsets_.log_start() >= local_.start_offset())
    return false;
  const std::optional<TierRecord>& record = tier_mark_.record();
  return !record || record->remote_end < local_.start_offset() ||
         now.ms - record->remote_timestamp <= config_->retention_ms;
}

size_t LogRetention::expired_segments(WallTime now) const {
  const auto& list = local_.list();
  size_t by_start = 0;
  while (by_start + 1 < list.size() && list[by_start + 1]->base_offset() <= offsets_.log_start())
    ++by_start;
  const bool is_held = files_.health()->deletion_hold().holds_retention();
  return std::max(by_start, segments_beyond_retention(
                                is_held ? offsets_.log_start() : offsets_.high_watermark(), now));
}

size_t LogRetention::segments_beyond_retention(Offset end, WallTime now) const {
  const auto& list = local_.list();
  const auto end_of = [&](size_t i) {
    return i + 1 < list.size() ? list[i + 1]->base_offset() : local_.end_offset();
  };
  const auto bytes_of_segment = [&](size_t i) {
    return i + 1 < list.size() ? list[i]->seal()->bytes : local_.active().bytes();
  };
  const auto last_write = [&](size_t i) -> int64_t {
    if (i + 1 == list.size())
      return local_.active().largest_timestamp() >= 0 ? local_.active().largest_timestamp()
                                                      : local_.active().modified().ms;
    const auto largest = list[i]->largest_timestamp();
    if (!largest) return now.ms;  // keep a segment that cannot be read
    return *largest >= 0 ? *largest : list[i]->seal()->modified_ms;
  };
  if (!config_->cleanup_delete || (config_->remote_storage_enable && !tier_mark_.is_leading()))
    return 0;

  const size_t deletable = local_.active().bytes() == 0 ? list.size() - 1 : list.size();
  size_t by_time = 0;
  if (config_->retention_ms >= 0 && !may_have_unexpired_remote_records(now))
    while (by_time < deletable && end_of(by_time) <= end &&
           now.ms - last_write(by_time) > config_->retention_ms)
      ++by_time;
  size_t by_size = 0;
  if (config_->retention_bytes >= 0) {
    int64_t above = local_.size_bytes() - config_->retention_bytes;
    while (by_size < deletable && end_of(by_size) <= end && above - bytes_of_segment(by_size) >= 0)
      above -= bytes_of_segment(by_size++);
  }
  return std::max(by_time, by_size);
}

void LogRetention::load_timestamps(const SegmentList& segments, const LogConfig& config,
                                   WallTime now) {
  for (const SegmentPtr& segment : segments) {
    if (!segment->sealed() || !config.cleanup_delete || config.retention_ms < 0) break;
    const auto largest = segment->largest_timestamp();
    if (!largest || (*largest >= 0 && now.ms - *largest <= config.retention_ms)) break;
  }
}

ExpiredRecords LogRetention::preview(WallTime now) const {
  ExpiredRecords expired;
  const auto& list = local_.list();
  const size_t count = segments_beyond_retention(local_.end_offset(), now);
  for (size_t i = 0; i < count; ++i) {
    const bool is_active = i + 1 == list.size();
    const Offset end = is_active ? local_.end_offset() : list[i + 1]->base_offset();
    expired.add({end - std::max(list[i]->base_offset(), offsets_.log_start()),
                 is_active ? local_.active().bytes() : list[i]->seal()->bytes, config_});
  }
  return expired;
}

bool LogRetention::raise_log_start_past_expired(WallTime now) {
  const size_t count = files_.fenced() || compaction_.replacing() ? 0 : expired_segments(now);
  if (count == 0) return false;
  const Offset start =
      count < local_.segment_count() ? local_.list()[count]->base_offset() : local_.end_offset();
  return raise_log_start(start).ok();
}

Status LogRetention::roll_if_unreadable(WallTime now) {
  if (auto status = files_.refuse_if_fenced(); !status) return status;
  if (local_.active().bytes() == 0 || offsets_.log_start() < local_.end_offset()) return {};
  // The new segment needs an inode. The leader epochs of a log without records are dispensable, and
  // the next flush writes them again, because the log start offset has risen.
  if (const auto space = files_.disk().space(files_.directory());
      space && space->total_inodes > 0 && space->free_inodes == 0)
    if (auto status = files_.disk().remove(files_.path_of("leader-epoch-checkpoint")); !status)
      return files_.refuse(status.error());
  return local_.roll_at(local_.end_offset(), producers_, now);
}

Result<RemovedSegments> LogRetention::remove_oldest_in_order(WallTime now) {
  if (auto status = files_.refuse_if_fenced(); !status) return status.error();
  if (compaction_.replacing()) return RemovedSegments();
  if (local_.segment_count() == 1)
    if (auto status = roll_if_unreadable(now); !status) return status.error();
  if (local_.segment_count() == 1 || local_.list()[1]->base_offset() > offsets_.log_start())
    return RemovedSegments();
  const auto sync_names = [this] {
    return files_.while_blocking([this] {
      return guard_on("S4") ? files_.disk().sync_directory(files_.directory()) : Status();
    });
  };
  if (auto status = sync_names(); !status) return files_.refuse(status.error());
  const SegmentPtr oldest = local_.list().front();
  oldest->lazy_file()->retire();
  if (auto status = files_.disk().remove(oldest->path(".log")); !status)
    return files_.fail(status.error());
  if (auto status = sync_names(); !status) return files_.fail(status.error());
  return local_.remove_oldest(1);
}

Result<RemovedSegments> LogRetention::apply(WallTime now) {
  if (auto status = files_.refuse_if_fenced(); !status) return status.error();
  if (compaction_.replacing()) return RemovedSegments();  // a replacement takes only milliseconds
  const size_t count = expired_segments(now);
  if (count == 0) return RemovedSegments();
  // The log always has an active segment, because its name records the log end offset.
  if (count == local_.segment_count())
    if (auto status = local_.roll_at(local_.end_offset(), producers_, now); !status)
      return status.error();
  auto removed = local_.remove_oldest(count);
  if (removed) offsets_.on_deleted_below(local_.start_offset());
  return removed;
}

}  // namespace quokka
