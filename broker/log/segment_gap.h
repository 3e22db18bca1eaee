// PURE. Decides whether a gap between two segments is a tail lost in a power failure.
//
// Writes to different files are not ordered, so a new segment can reach the disk while the previous
// one ends early, at a batch boundary. Compaction leaves gaps that look the same. The files around
// the gap distinguish the two cases:
//
// - A flush writes a segment's indexes, and the producer snapshot at its end, only after it has
//   synced the segment. Both Quokka's and Kafka's cleaner leave these files in place.
// - Kafka writes indexes while it appends, so they can list offsets that the segment has lost.
// - A follower starts a new segment at its log end offset, so a gap that it copies from the leader
//   lies inside a segment. Kafka's followers leave such a gap between segments.
#pragma once

#include <optional>

#include "protocol/base/ids.h"

namespace quokka {

// What recovery knows about a log as a whole.
struct LogEvidence {
  std::optional<Offset> recovery_point;  // nullopt if the checkpoint has no entry for the log.
  std::optional<Offset> first_dirty;     // From the cleaner's checkpoint.
  bool is_compacted = false;             // cleanup.policy contains compact.
  bool has_other_gaps = false;           // Some batches of a segment are not consecutive.
  bool is_future = false;                // It is the copy of a log that moves to this directory.
  bool has_topic_id = false;
  bool has_epoch_checkpoint = false;  // The first flush of a log with batches writes it.
  bool has_derived_files = false;     // Some segment has an index or a producer snapshot.
  // The recovery point lies in the first segment, so no roll needs to have left such files yet.
  bool is_checkpointed_in_first_segment = false;
  bool is_being_reindexed = false;  // The log has kReindexingFile (gap_evidence.h).
};

// What recovery knows about a segment that is not the last one.
struct SegmentEvidence {
  enum class Index {
    unfinished,     // It is missing or damaged, or was not completed at a roll.
    finished,       // It fits the batches, as after a roll or a clean shutdown.
    lists_the_gap,  // It has an entry for an offset in [end, next_base).
  };
  Offset base;
  Offset end;  // The offset after the last valid batch.
  Offset next_base;
  Index index = Index::unfinished;
  Offset index_end;               // A finished time index lists only offsets below this one.
  bool has_end_snapshot = false;  // There is a producer snapshot at next_base.
  // The log was written for so long after this segment that the kernel has written it back.
  bool is_old = false;
};

enum class GapCause {
  compaction,
  lost_tail,
  unknown,  // Recovery keeps everything and warns.
};

// Returns true if the segment was certainly not synced after its roll. Unlike the times of files,
// this does not depend on the clock.
bool roll_was_not_flushed(const LogEvidence& log, const SegmentEvidence& segment);

// Requires segment.end < segment.next_base.
GapCause cause_of_gap(const LogEvidence& log, const SegmentEvidence& segment);

}  // namespace quokka
