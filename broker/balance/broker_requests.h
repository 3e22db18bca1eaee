// The balancer's requests to brokers: DescribeLogDirs and AlterReplicaLogDirs.
//
// BalanceSubsystem owns it. It runs on the coordination loop, and so does each `done`.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "broker/subsystem/node_context.h"
#include "coord/balance/move_executor.h"
#include "coord/balance/survey.h"

namespace quokka {

class BrokerRequests {
 public:
  static constexpr Duration kTimeout = Duration::seconds(5);

  // An empty set asks for all replicas of the broker.
  using Targets = std::map<BrokerId, std::set<TopicPartition>>;

  explicit BrokerRequests(const NodeContext& context)
      : client_(context.broker_client("balancer", kTimeout)) {}

  // Ends within `timeout`.
  void survey(const Targets& targets, Duration timeout, Function<void(Survey)> done);
  // Failures are not reported, because the next survey shows where each replica is.
  void place(const std::vector<MoveActions::Placement>& placements, Task done);

 private:
  void describe_log_dirs(BrokerId broker, std::set<TopicPartition> partitions,
                         Function<void(std::optional<BrokerSurvey>)> done);

  BrokerClient client_;
};

}  // namespace quokka
