// Moves the border between the local and the remote records of a log.
#pragma once

#include "broker/log/local_log.h"
#include "broker/log/log_compaction.h"
#include "broker/log/log_truncation.h"
#include "broker/log/tier_mark.h"

namespace quokka {

class Log;

// The first offset that clients may read and that is on the local disk.
Offset local_log_start(const Log& log);
// Describes the records below local_log_start(), without the producers that have later batches.
RemotePrefix remote_prefix_of(const Log& log);
// Adds the producers that have later batches, because they may still retry their remote batches. It
// reads a file, so call it on a pool, without the partition lock. After OFFSET_NOT_AVAILABLE, start
// again with a new prefix.
Status add_active_producers(RemotePrefix& prefix, const Segment& first_local);

// Removes and adds segments at the start of the local log, while the log start offset stays. It
// does not know the object store: the caller proves that records are uploaded. Log owns it, and
// all calls need the partition lock. Those that rename files run on a pool thread.
class LogTiering {
 public:
  // The suffix of a segment's files while they are downloaded. A start deletes such files.
  static constexpr std::string_view kDownloading = ".cleaned";

  LogTiering(LogFiles& files, LocalLog& local, const LogCompaction& compaction, TierMark& mark)
      : files_(files), local_(local), compaction_(compaction), mark_(mark) {}

  // After a change of its record, Log::set_config must be called with TierMark::wanted().
  TierMark& mark() { return mark_; }

  // Takes `oldest`, which the caller has pinned, out of the log and renames its .log file. It does
  // nothing if that is no longer the oldest segment.
  //
  // The caller must fsync the directory before it calls finish_removal() or removes the next
  // segment. A power failure could otherwise bring back a segment without its transaction index,
  // or without the segment after it, and no log start offset would hide that.
  Result<RemovedSegments> remove_uploaded(const SegmentPtr& oldest);
  // Takes the result of that fsync, and renames the other files of the segment.
  Status finish_removal(const Segment& removed, Status synced, RemovedSegments& files);

  // Puts a downloaded segment before the first one, which must still begin at seal.next_offset.
  // Its files are fsynced and have the suffix kDownloading.
  Status prepend(Offset base, const Segment::Seal& seal);

 private:
  LogFiles& files_;
  LocalLog& local_;
  const LogCompaction& compaction_;
  TierMark& mark_;
};

}  // namespace quokka
