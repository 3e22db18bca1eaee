// The pure rules of tiered storage: how a manifest changes, which remote records belong to a
// replica's log, and what may be deleted in either tier. ManifestWriter and TieredPartition perform
// their results. After an error from the PageReader, a changed manifest must be discarded.
#pragma once

#include <optional>
#include <span>

#include "broker/epochs/leader_epochs.h"
#include "coord/remote/manifest.h"
#include "protocol/base/time.h"

namespace quokka::manifest_rules {

using Epochs = std::span<const EpochStart>;

// A manifest moves its oldest kPageSegments to a page when it lists kInlineSegmentsMax itself.
inline constexpr size_t kPageSegments = 128, kInlineSegmentsMax = 160;
// Beyond it, the objects of the oldest superseded manifest only wait for retention.
inline constexpr size_t kSupersededMax = 100;

// The offset below which the remote log and a replica's log have the same records. As in
// replication, that is the end of their latest common leader epoch. It is below manifest.end for a
// lagging follower, and after an unclean leader election.
Offset common_end(const Manifest& manifest, Epochs epochs, Offset log_end);

// The offset below which a replica may delete its local segments.
Offset uploaded_end(const Manifest& manifest, Epochs epochs, Offset log_start,
                    Offset high_watermark);

// Adds a segment that begins at manifest.end. The first one may begin below that.
void append(Manifest& manifest, const RemoteSegment& segment, Epochs epochs);
// Removes the records at and above `end`.
Status truncate(Manifest& manifest, Offset end, const PageReader& pages);
// Raises the log start offset. An empty manifest takes any `start`, even a lower one.
Status set_start(Manifest& manifest, Offset start, const PageReader& pages);
// Moves the oldest segments to a new last page and returns them. The manifest must be full.
RemoteSegments spill(Manifest& manifest, uint64_t nonce);
// Records that a copy of `old` keeps its objects, and returns the name for that copy.
RemoteName supersede(Manifest& manifest, const Manifest& old, uint64_t nonce);

// A negative limit means that there is none.
struct Retention {
  int64_t ms = -1;
  int64_t bytes = -1;

  // `bytes_after` is the size of the log without this segment and the older ones.
  bool has_expired(int64_t timestamp, int64_t bytes_after, WallTime now) const {
    return (ms >= 0 && now.ms - timestamp > ms) || (bytes >= 0 && bytes_after >= bytes);
  }
};

// The log start offset after retention. `local_only_bytes` must not count uploaded records.
Result<Offset> retained_start(const Manifest& manifest, Retention retention,
                              int64_t local_only_bytes, WallTime now, const PageReader& pages);

// The base offset from which is_garbage() can recognize abandoned uploads.
Offset inline_base(const Manifest& manifest);
// True if no later manifest can refer to the object. `manifest` must be the result of the caller's
// last write, so that none of its earlier writes can still take effect, and the caller must have no
// upload in progress. The rule also holds if a newer leader has replaced the manifest since.
bool is_garbage(const Manifest& manifest, const RemoteName& object);

}  // namespace quokka::manifest_rules
