// Copies remote records back to the local disk, for the topic config quokka.remote.recall.
#pragma once

#include "broker/remote/tier_context.h"
#include "broker/replica/partition_tier.h"

namespace quokka {

// Downloads the records just below the replica's first local segment, and makes them its new first
// segment. It fails unless all records that remain to be recalled fit on the disk. It blocks.
Status recall_segment(TierContext& context, const Partition& partition, const TierFacts& facts,
                      const Manifest& manifest);

}  // namespace quokka
