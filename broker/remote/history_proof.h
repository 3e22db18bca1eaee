// Proves that remote records are those of a replica's log.
#pragma once

#include <string>

#include "broker/remote/tier_context.h"
#include "broker/replica/partition_tier.h"

namespace quokka {

// The offset below which `manifest` and the log have the same records. It is at most `limit`, which
// must not be above the log end offset.
//
// Leader epochs decide this unless they were assigned twice, as after a restore of both ZooKeeper
// and the log directories. The function therefore also compares the last common batch, if the log
// still has it. It blocks, but normally sends no request.
Result<Offset> proven_end(TierContext& context, const Partition& partition, const TierFacts& facts,
                          const Manifest& manifest, Offset limit, const PageReader& pages);

}  // namespace quokka
