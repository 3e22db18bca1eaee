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

// Returns the ISR to write for a valid proposal. It omits a joining broker whose epoch the leader
// has not named, if that broker may have registered during the current partition epoch: it may have
// caught up before a restart that lost the end of its log. The write starts a new partition epoch,
// and the leader adopts the ISR of the response, so the broker joins after its next fetch.
//
// A new leader epoch would serve too, but Kafka 2.8 loses its next proposal if LeaderAndIsr
// overtakes the response.
Replicas admitted_isr(const AlterIsr& asked, const TopicPartition& tp, const Picture& picture);

// Kafka 2.8 and 3.0, which send version 0, neither retry nor drop a proposal that is rejected with
// such an error. The proposed replica then holds back the high watermark, and the ISR never changes
// again, until the leader gets a higher leader epoch. `partition` may be null.
bool strands_leader(const AlterIsrRequest& request, ErrorCode error,
                    const PartitionPicture* partition);

}  // namespace quokka
