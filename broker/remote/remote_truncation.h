// Removes the end of a mirror's remote log.
#pragma once

#include "broker/remote/tier_context.h"
#include "broker/replica/partition.h"

namespace quokka {

// Moves the records from `offset` on into a superseded manifest. The replica must have stepped down
// as the leader of `epoch`, except for a dry run, which writes nothing. It blocks.
//
// The caller then truncates the local log to the `end` of the result, which may be below `offset`.
// The result also has the producers with open transactions there, but no other field. If the local
// truncation never happens, the next leader takes the records back from the superseded manifest.
Result<RemotePrefix> truncate_remote_log(TierContext& context, Partition& partition,
                                         LeaderEpoch epoch, Offset offset, bool is_dry_run);

}  // namespace quokka
