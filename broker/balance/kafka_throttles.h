// Throttles new replicas on brokers that lack the balancer's own throttle, with Kafka's
// follower.replication.throttled.* configs. It never changes a value that an operator has set.
//
// A config is stored as the balancer's (StoredMoves::kafka_throttles) before it is set, and until
// it has been removed, so the next controller can clean up.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "coord/balance/stored_state.h"
#include "coord/configs/config_store.h"

namespace quokka {

// Returns the configs that the balancer should own for these moves. While `rate` is not 0, a
// broker's rate stays between its moves.
std::set<KafkaThrottle> needed_kafka_throttles(const std::vector<StoredMove>& moves, int64_t rate,
                                               const std::set<KafkaThrottle>& owned,
                                               const ConfigStore& configs);

// Sets or removes configs. `done` gets those that succeeded, on the loop of the session.
void change_kafka_throttles(ZookeeperSession& session, Loop& loop,
                            const std::set<KafkaThrottle>& throttles, bool is_removal,
                            Function<void(std::set<KafkaThrottle>)> done);

}  // namespace quokka
