// The subsystem that runs the balancer on the controller and applies its throttle on every broker.
#pragma once

#include "broker/balance/balancer_shell.h"
#include "broker/balance/broker_requests.h"
#include "broker/balance/intention_watch.h"
#include "broker/replica/partition_rates.h"
#include "broker/subsystem/node_context.h"
#include "coord/balance/balancer.h"

namespace quokka {

// On every broker it applies the stored intentions: the throttle, and the brokers that are in
// maintenance or decommissioned. On the controller it also runs the balancer. The node owns it and
// calls its hooks on the coordination loop.
class BalanceSubsystem final : public Subsystem, public Balancer {
 public:
  explicit BalanceSubsystem(NodeContext& context);

  void prepare(StepDone done) override;
  void tick() override;
  void reconfigure(const BrokerConfig& config) override;

  void run(BalanceCommand command, Requester requester, Reported done) override;
  void report(BalanceQuery query, Reported done) override;
  void ask_controller(BalanceQuery query, Reported done) override;
  std::set<BrokerId> decommissioned_brokers() const override { return watch_.decommissioned(); }
  std::set<BrokerId> brokers_in_maintenance() const override { return watch_.in_maintenance(); }

 private:
  void apply_intentions();
  bool is_throttle_abandoned() const;
  void update_metrics();

  NodeContext& context_;
  BrokerRequests requests_;
  BrokerClient controller_client_;
  IntentionWatch watch_;
  BalancerShell shell_;
  std::optional<PartitionRates> rates_;
  TickInterval rate_sampling_{PartitionRates::kSampleInterval};
  int64_t throttle_ = 0;  // in force on this broker
};

}  // namespace quokka
