// The subsystems of a node, in order.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "broker/subsystem/node_context.h"
#include "broker/subsystem/subsystem.h"

namespace quokka {

// Owns subsystems and forwards each hook to all of them, in the order in which they were added. A
// step of the start or stop reaches a subsystem when the previous one is done, while findings are
// gathered from all at once. It destroys them in reverse order, so a subsystem may keep references
// to the parts of earlier ones. The node owns it.
class SubsystemList final : public Subsystem {
 public:
  explicit SubsystemList(NodeContext& context) : context_(context) {}
  ~SubsystemList() override;

  // Constructs T(context, arguments...). Nothing may be added once the listeners are open.
  template <class T, class... Arguments>
  T& add(Arguments&&... arguments) {
    auto subsystem = std::make_unique<T>(context_, std::forward<Arguments>(arguments)...);
    T& added = *subsystem;
    subsystems_.push_back(std::move(subsystem));
    return added;
  }

  void prepare(StepDone done) override;
  void start() override;
  void tick() override;
  void reconfigure(const BrokerConfig& config) override;
  void reconfigure_topic(const std::string& topic, const znodes::ConfigMap& overrides) override;
  void on_entity_config(const znodes::ConfigEntity& entity,
                        const znodes::ConfigMap& config) override;
  void on_registered() override;
  void on_registration_lost(BrokerEpoch epoch) override;
  void on_replicas_offline(const std::vector<TopicPartition>& partitions) override;
  void find_problems(const Question& question, Function<void(Problems)> done) override;
  void draw_conclusions(const Question& question, const Problems& found,
                        Function<void(Problems)> done) override;
  void drain(Task done) override { run_stop_phase(&Subsystem::drain, 0, std::move(done)); }
  void stop(Task done) override { run_stop_phase(&Subsystem::stop, 0, std::move(done)); }

 private:
  Async<Status> prepare_each();
  void run_stop_phase(void (Subsystem::*phase)(Task), size_t next, Task done);

  NodeContext& context_;
  std::vector<std::unique_ptr<Subsystem>> subsystems_;
};

}  // namespace quokka
