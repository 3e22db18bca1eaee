// Copies one local segment to the object store.
#pragma once

#include <optional>
#include <string>

#include "broker/remote/tier_context.h"
#include "broker/replica/partition_tier.h"

namespace quokka {

// The index of the local segment that holds `offset`, or 0 if `offset` is below all of them.
size_t segment_holding(const SegmentList& segments, Offset offset);

// True if the segment that holds `from` is closed, fsynced, and below the last stable offset. A
// power failure then cannot leave the log shorter than the remote one, and the outcome of all its
// transactions is known.
bool is_uploadable(const TierFacts& facts, Offset from);

// Uploads the records from `manifest.end` to the end of their segment, which must be uploadable.
// Replicas roll at different offsets, so the first upload of a new leader is a part of a segment.
// The objects count only once a manifest lists the result. It blocks, and stops early if the
// replica loses its leadership.
Result<RemoteSegment> upload_segment(TierContext& context, Partition& partition,
                                     const TierFacts& facts, const Manifest& manifest,
                                     uint64_t nonce);

}  // namespace quokka
