// Describes the tiered storage of one replica for operators.
#pragma once

#include "broker/remote/tier_context.h"
#include "broker/replica/partition_tier.h"
#include "coord/remote/tiering_status.h"

namespace quokka {

// Fills in all that follows from the log and the manifest, which may be nullptr. `copying_since` is
// the end of the last pause of the uploads. It does no I/O.
PartitionTiering report_tiering(const TierContext& context, const Partition& partition,
                                const TierFacts& facts, const Manifest* manifest,
                                WallTime copying_since);

}  // namespace quokka
