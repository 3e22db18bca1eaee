#include "integration-tests/simulation/loss_budget.h"

#include <algorithm>

#include "broker/replica/replica_table.h"

namespace quokka::simulation {

bool LossBudget::spend_on(const BrokerMachine& broker) {
  if (loser_ != nullptr && loser_ != &broker && !has_recovered()) return false;
  loser_ = &broker;
  life_ = broker.life();
  return true;
}

// A replica that calls itself intact too early only allows the next loss sooner.
bool LossBudget::has_recovered() const {
  if (loser_->life() == life_ || loser_->state() != BrokerMachine::State::up) return false;
  const BrokerId id(loser_->id());
  return std::ranges::all_of(observer_.states_of_all_topics(), [&](const auto& each) {
    const auto& [name, state] = each;
    if (state.eligibility.empty() && !std::ranges::contains(state.isr, id)) return true;
    const PartitionPtr replica = loser_->node()->replicas()->find(name.topic, name.partition);
    return replica && replica->log()->integrity == LogIntegrity::intact;
  });
}

}  // namespace quokka::simulation
