#include "broker/node/subsystem_list.h"

#include "broker/subsystem/problem_gathering.h"

namespace quokka {

// A vector does not promise an order of destruction.
SubsystemList::~SubsystemList() {
  while (!subsystems_.empty()) subsystems_.pop_back();
}

void SubsystemList::prepare(StepDone done) {
  spawn(context_.until_stop(), prepare_each(), std::move(done));
}

Async<Status> SubsystemList::prepare_each() {
  Status status;
  for (const auto& each : subsystems_)
    if (status) status = co_await async_call(context_.loop(), &Subsystem::prepare, *each);
  co_return status;
}

void SubsystemList::start() {
  for (const auto& each : subsystems_) each->start();
}

void SubsystemList::tick() {
  for (const auto& each : subsystems_) each->tick();
}

void SubsystemList::reconfigure(const BrokerConfig& config) {
  for (const auto& each : subsystems_) each->reconfigure(config);
}

void SubsystemList::reconfigure_topic(const std::string& topic,
                                      const znodes::ConfigMap& overrides) {
  for (const auto& each : subsystems_) each->reconfigure_topic(topic, overrides);
}

void SubsystemList::on_entity_config(const znodes::ConfigEntity& entity,
                                     const znodes::ConfigMap& config) {
  for (const auto& each : subsystems_) each->on_entity_config(entity, config);
}

void SubsystemList::on_registered() {
  for (const auto& each : subsystems_) each->on_registered();
}

void SubsystemList::on_registration_lost(BrokerEpoch epoch) {
  for (const auto& each : subsystems_) each->on_registration_lost(epoch);
}

void SubsystemList::on_replicas_offline(const std::vector<TopicPartition>& partitions) {
  for (const auto& each : subsystems_) each->on_replicas_offline(partitions);
}

void SubsystemList::find_problems(const Question& question, Function<void(Problems)> done) {
  const ProblemGathering all(context_.loop(), std::move(done));
  for (const auto& each : subsystems_) each->find_problems(question, all.expect());
  all.gathering->all_are_asked();
}

void SubsystemList::draw_conclusions(const Question& question, const Problems& found,
                                     Function<void(Problems)> done) {
  const ProblemGathering all(context_.loop(), std::move(done));
  for (const auto& each : subsystems_) each->draw_conclusions(question, found, all.expect());
  all.gathering->all_are_asked();
}

void SubsystemList::run_stop_phase(void (Subsystem::*phase)(Task), size_t next, Task done) {
  if (next == subsystems_.size()) return done();
  Subsystem& subsystem = *subsystems_[next];
  (subsystem.*phase)([this, phase, next, done = std::move(done)]() mutable {
    run_stop_phase(phase, next + 1, std::move(done));
  });
}

}  // namespace quokka
