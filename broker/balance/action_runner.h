// Stores the state of a BalancerCore and then performs its actions, in the order that lets the next
// controller take over at any point: znodes, throttles, log directories, reassignments, elections.
//
// BalancerShell owns it. It runs on the coordination loop, one operation at a time.
#pragma once

#include <set>
#include <utility>
#include <vector>

#include "broker/balance/balance_store.h"
#include "broker/balance/broker_requests.h"
#include "broker/balance/intention_watch.h"
#include "broker/subsystem/node_context.h"
#include "coord/balance/balancer_core.h"

namespace quokka {

class ActionRunner {
 public:
  using Rejections = std::vector<std::pair<ReassignRequest, ErrorCode>>;
  // After an error, the stored state is unknown until the next load().
  using Done = Function<void(Result<Rejections>)>;

  // All must outlive this object.
  ActionRunner(NodeContext& context, BrokerRequests& requests, IntentionWatch& watch);

  void load(Function<void(Status)> done);
  const BalanceStore& store() const { return store_; }

  void run(const BalancerCore& core, MoveActions actions, int32_t controller_epoch_version,
           Done done);

 private:
  void update_kafka_throttles(const std::set<KafkaThrottle>& needed, Task done);
  void perform(MoveActions actions, Done done);

  NodeContext& context_;
  BrokerRequests& requests_;
  IntentionWatch& watch_;
  BalanceStore store_;
  // The Kafka throttles that may be set, and those of them that are known to be.
  std::set<KafkaThrottle> owned_, applied_;
};

}  // namespace quokka
