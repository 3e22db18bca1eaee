// Whether the controller accepts the in-sync set that the leader of a partition proposes
// (AlterPartition, KIP-497).
#pragma once

#include "coord/controller/events.h"
#include "coord/controller/picture.h"
#include "protocol/base/error_code.h"

namespace quokka {

// The error for `asked`, one of the partitions of the request. NONE: the state may be written, or
// is what was asked for already. The partition has a state.
ErrorCode check_isr_proposal(const AlterIsrRequest& request, const AlterIsr& asked,
                             const PartitionPicture& partition, const Picture& picture);

}  // namespace quokka
