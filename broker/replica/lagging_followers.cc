#include "broker/replica/lagging_followers.h"

#include <algorithm>

#include "protocol/base/guard.h"

namespace quokka {

bool LaggingFollowers::on_fetch(BrokerId follower, Offset log_start, Offset log_end, Purges purges,
                                MonoTime now, MonoTime sent_after) {
  // A fetch with an empty log marks the start of a new copy. A late duplicate of such a fetch is
  // ignored, because it would hide that tombstones were purged since the copy really started.
  const bool is_empty = log_end <= std::max(log_start, Offset(0));
  MonoTime& newest = newest_fetches_[follower];
  if (is_empty && sent_after < newest) return true;
  newest = std::max(newest, sent_after);
  Progress& progress = followers_[follower];
  if (progress.log_end != log_end) progress.moved_at = now;
  progress.log_end = log_end;
  if (log_end >= purges.end) {
    progress.copying_since.reset();
    return true;
  }
  if (is_empty) progress.copying_since = purges.generation;
  return !guard_on("E5") || progress.copying_since == purges.generation;
}

Offset LaggingFollowers::purge_limit(MonoTime now) const {
  Offset limit(INT64_MAX);
  for (const auto& [id, progress] : followers_)
    if (now - progress.moved_at <= kStallMax)
      limit = std::min(limit, progress.copying_since ? Offset(0) : progress.log_end);
  return limit;
}

}  // namespace quokka
