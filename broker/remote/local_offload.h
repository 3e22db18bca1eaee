// Deletes the local segments that remote storage provably has.
#pragma once

#include "broker/remote/local_retention.h"
#include "coord/remote/manifest.h"

namespace quokka {

// The offset below which local retention and the leader epochs allow a deletion, or nullopt if
// there is no whole segment below it. Without a manifest, only local retention counts.
std::optional<Offset> offloadable_end(const LocalRetention& local, const TierFacts& facts,
                                      const Manifest* manifest);

struct Offloaded {
  // The manifest has other records than the log, although their leader epochs are the same.
  bool has_diverged = false;
  // The manifest lists this offset, but its objects are missing. The local log still has it.
  std::optional<Offset> missing;
};

// Deletes the segments below offloadable_end() that `manifest` lists with the same records, and
// whose objects a listing shows. The caller has just read the manifest. It blocks.
Result<Offloaded> offload_segments(TierContext& context, Partition& partition,
                                   LocalRetention& local, const Manifest& manifest);

}  // namespace quokka
