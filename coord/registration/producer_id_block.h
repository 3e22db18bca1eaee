// Allocates producer ids directly in ZooKeeper, as brokers do below protocol version 3.0. The
// controller of Kafka 2 does not serve AllocateProducerIds.
#pragma once

#include "coord/session/zookeeper_session.h"
#include "coord/znodes/controller.h"
#include "protocol/base/result.h"

namespace quokka {

// Claims the next 1,000 ids with a conditional write, which is safe beside other brokers and beside
// a controller that allocates too. `done` runs on the session's loop.
void claim_producer_id_block(ZookeeperSession& session, BrokerId self,
                             Function<void(Result<znodes::ProducerIdBlock>)> done);

// Makes all later blocks begin above `last`.
void skip_producer_ids(ZookeeperSession& session, int64_t last, Function<void(Status)> done);

}  // namespace quokka
