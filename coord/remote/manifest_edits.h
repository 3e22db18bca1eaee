// The pure changes of a manifest, for the leader of a partition and for the repair tool. After an
// error the manifest is unchanged. PURE.
#pragma once

#include <span>

#include "coord/remote/manifest.h"
#include "protocol/base/time.h"

namespace quokka::manifest_edits {

// A manifest moves its oldest kPageSegments to a page when it lists kInlineSegmentsMax itself.
inline constexpr size_t kPageSegments = 128, kInlineSegmentsMax = 160;
// Beyond it, the objects of the oldest superseded manifest count as unlisted.
inline constexpr size_t kSupersededMax = 100;

// Adds a segment that begins at manifest.end. The first one may begin below that. It fails if the
// segment does not fit, since the offsets of both can come from the store.
Status append(Manifest& manifest, const RemoteSegment& segment,
              std::span<const RemoteEpoch> epochs);
// Removes the records at and above `end`.
Status truncate(Manifest& manifest, Offset end, const PageReader& pages);
// Raises the log start offset. An empty manifest takes any `start`, even a lower one.
Status set_start(Manifest& manifest, Offset start, const PageReader& pages);
// Moves the oldest segments to a new last page and returns them. The manifest must be full.
RemoteSegments spill(Manifest& manifest, uint64_t nonce);
// Records that a copy of `old` keeps its objects, and returns the name for that copy. The records
// of `old` from `kept_from` on are not in `manifest`, and their grace period begins.
RemoteName supersede(Manifest& manifest, const Manifest& old, Offset kept_from, uint64_t nonce,
                     WallTime now);

}  // namespace quokka::manifest_edits
