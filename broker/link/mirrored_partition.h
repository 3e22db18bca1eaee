// The state of one mirrored partition on the broker that leads it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/link/mirror_log.h"
#include "coord/link/mirror_cursor.h"
#include "coord/link/mirror_lag.h"
#include "coord/link/source_cluster.h"
#include "protocol/base/backoff.h"

namespace quokka::links {

class FetchLane;

// LinkFetcher creates one for each leader epoch, and shares it with its lanes and its checker. They
// all run on one event loop. At most one of them works on a partition at a time.
struct MirroredPartition {
  struct Route {
    HostPort address;
    SourceLeader leader;
    MonoTime confirmed_at;
  };

  MirroredPartition(MirrorLog of, const Mirror& mirror, const MirrorFacts& facts, Loop& loop);

  // The results of the work in flight no longer count, and the logs are compared again.
  void restart();
  // The same after a backoff, and with new metadata of the source.
  void fail(const Error& error, MonoTime now);
  // The partition shows as stalled unless on_progress() follows soon. Its check goes on.
  void on_problem(const Error& error, MonoTime now);
  void on_progress();
  // Records the source's offsets, as ListOffsets or Fetch has reported them.
  void on_source_offsets(Offset start, Offset end, MonoTime now);
  void on_appended(const MirrorFacts& facts, int64_t bytes);
  // True while the followers lack so much that copying on would push them out of the ISR.
  bool awaits_followers();
  // Skipped records may include an abort marker, so the records before them are deleted first.
  bool awaits_deletion() const;
  bool lacks_start() const { return lacked_end > source_start; }
  // True if the last check of the log start offset has failed, or has used another retention.
  bool must_check_start(MonoTime now) const;
  bool is_outdated(const LogConfig& config, MonoTime now) const;
  Offset position() const { return std::max(high_watermark_, source_start); }
  PartitionProgress progress(MonoTime now);
  // Reads the high watermark again while it is below the log end offset.
  void follow_high_watermark();
  bool is_sealed(const MirrorFacts& facts) const;

  // Runs `work` as disk work, after all earlier work of this replica, and then `then` on the loop.
  template <class Work, class Then>
  void on_disk(const Scope& scope, Work work, Then then) const {
    const PartitionLogPtr shared = log.replica()->log();
    scope.loop().run_disk_work(
        shared->queue_append(), [&loop = scope.loop(), shared, work = std::move(work),
                                 then = scope.bind(std::move(then))]() mutable {
          auto result = work();
          shared->end_queued_appends(1);
          loop.post([then = std::move(then), result = std::move(result)]() mutable {
            then(std::move(result));
          });
        });
  }

  const MirrorLog log;
  const Uuid mirror_id;
  const int32_t attempt;
  const TopicPartition source;
  const TopicId source_topic_id;

  MirrorCursor cursor;
  MirrorLag lag;
  uint64_t round = 0;         // restart() raises it
  bool is_wanted = false;     // the link wants it to be fetched
  bool is_busy = false;       // a check or an append is in flight
  FetchLane* lane = nullptr;  // that fetches it
  std::optional<Route> route;
  MonoTime retry_at;
  Offset log_end, source_start, followed_start;
  Offset first_offset;  // the source's log start offset when this log was last empty, or -1
  Offset lacked_end;  // The source had unexpired records below this log start offset, or it is -1.
  Offset skipped_to;  // It is -1 again once the log starts there.
  LogConfigPtr checked_config;
  std::optional<MonoTime> recheck_at;
  bool may_copy_again = false;
  int32_t probe_misses = 0;
  std::string stored_stop;  // the reason, if ZooKeeper lists the partition as stopped
  bool is_sealing = false;
  bool follows_deletions = false;
  bool is_on_trial = false;  // An adopted topic stays unchanged until all its partitions are equal.
  std::optional<Seal> seal;

 private:
  Offset high_watermark_;
  std::optional<MonoTime> proven_at_;
  std::optional<Error> problem_;
  MonoTime failing_since_;
  Backoff backoff_{Duration::millis(50), Duration::seconds(2)};
  Offset awaited_end_;  // The bytes below count from the time at which this was the log end.
  int64_t unreplicated_bytes_ = 0;
};

using MirroredPartitionPtr = std::shared_ptr<MirroredPartition>;
// Hands a partition back to LinkFetcher, which decides what happens to it next.
using PlacePartition = std::function<void(const MirroredPartitionPtr&)>;

}  // namespace quokka::links
