// Validates the ISR that a partition's leader proposes (AlterPartition, KIP-497).
#pragma once

#include "coord/controller/events.h"
#include "coord/controller/picture.h"
#include "protocol/base/error_code.h"

namespace quokka {

// Returns the error code for `asked`, one partition of the request. NONE means that the proposed
// state may be written or is already the current one. The partition must have a state.
ErrorCode check_isr_proposal(const AlterIsrRequest& request, const AlterIsr& asked,
                             const TopicPartition& tp, const Picture& picture);

}  // namespace quokka
