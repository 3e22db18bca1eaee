// Moves the border between the local and the remote records of a log.
#pragma once

#include <vector>

#include "broker/log/local_log.h"
#include "broker/log/log_epochs.h"
#include "broker/log/log_offsets.h"
#include "broker/log/tier_mark.h"

namespace quokka {

class Log;

// All that a replica must know about the records in [log_start, end) if it does not store them.
struct RemotePrefix {
  Offset log_start, end;
  LeaderEpochs epochs;
  std::vector<ProducerEntry> producers;
};

// The first offset that clients may read and that is on the local disk.
Offset local_log_start(const Log& log);
// Describes the records below local_log_start().
RemotePrefix remote_prefix_of(const Log& log);

// Removes and adds segments at the start of the local log, while the log start offset stays. It
// does not know the object store: the caller proves that records are uploaded. It is a short-lived
// view of a Log, for a pool thread that holds the partition lock.
class LogTiering {
 public:
  // The suffix of a segment's files while they are downloaded. A start deletes such files.
  static constexpr std::string_view kDownloading = ".cleaned";

  explicit LogTiering(Log& log) : log_(log) {}

  // After a change of its record, Log::set_config must be called with TierMark::wanted().
  TierMark& mark();

  // Discards all local records. The log then continues after `prefix`. As after any truncation,
  // LogUpkeep::finish_truncation must follow. No flush may be in progress, since it writes the same
  // files.
  Status restart_after(const RemotePrefix& prefix, WallTime now);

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
  Log& log_;
};

}  // namespace quokka
