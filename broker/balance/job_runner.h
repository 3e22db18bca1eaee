// Runs a planning job: it asks the brokers for their sizes, reads the topic configs that the job
// needs, and then runs the planner on the pool, so that the controller's loop stays responsive.
//
// BalanceSubsystem owns it. It runs on the coordination loop, and so does `done`.
#pragma once

#include "broker/balance/broker_requests.h"
#include "broker/subsystem/node_context.h"
#include "coord/balance/planning_job.h"

namespace quokka {

class JobRunner {
 public:
  // Both must outlive this object.
  JobRunner(NodeContext& context, BrokerRequests& requests)
      : context_(context), requests_(requests) {}

  void run(PlanningJob job, const Picture& picture, Function<void(PlanningOutcome)> done);

 private:
  using MinInsyncReplicas = std::map<std::string, int32_t>;

  void read_min_insync_replicas(Function<void(MinInsyncReplicas)> done);

  NodeContext& context_;
  BrokerRequests& requests_;
};

}  // namespace quokka
