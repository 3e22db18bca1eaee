// The interface through which a node drives its subsystems.
#pragma once

#include <string>
#include <vector>

#include "broker/config/broker_config.h"
#include "coord/causes/problem.h"
#include "coord/znodes/config.h"
#include "protocol/base/function.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/timer_grid.h"

namespace quokka {

// Reports the end of a step of the start. An error ends the start, and its message is shown to the
// operator.
using StepDone = Function<void(Status)>;

// One feature of a broker. It owns its parts, and its constructor offers those that request
// handlers or other subsystems need to NodeContext::services(), and its metrics to
// NodeContext::metrics(). It overrides only the hooks it needs.
//
// The node owns it, and calls each hook on all subsystems in the order in which they were added.
// Hooks and their `done` callbacks run on the coordination loop, unless a comment says otherwise.
// Subsystems are destroyed in reverse order, when no loop or pool runs, and possibly without a
// stop: that is how the simulation crashes a broker. So a destructor must not write or send
// anything.
class Subsystem {
 public:
  virtual ~Subsystem() = default;
  Subsystem(const Subsystem&) = delete;
  Subsystem& operator=(const Subsystem&) = delete;

  // All subsystems exist and the logs are loaded. The listeners open after `done`.
  virtual void prepare(StepDone done) { done({}); }
  // The broker is registered and accepts requests from other brokers. Background work begins here.
  virtual void start() {}
  // Called once a second after start(), also while the broker stops.
  virtual void tick() {}

  // The broker's configs may have changed. This can be called before start().
  virtual void reconfigure(const BrokerConfig& /*config*/) {}
  // The overrides of a topic changed. NodeContext::topic_configs() already has them.
  virtual void reconfigure_topic(const std::string& /*topic*/,
                                 const znodes::ConfigMap& /*overrides*/) {}
  // A znode below /config was read or changed, for example that of a user, client or IP address.
  // `config` is empty if the entity has none any more.
  virtual void on_entity_config(const znodes::ConfigEntity& /*entity*/,
                                const znodes::ConfigMap& /*config*/) {}

  // The broker registered in ZooKeeper, for the first time or again.
  virtual void on_registered() {}
  // The registration with this broker epoch ended, so other brokers may consider this one dead.
  virtual void on_registration_lost(BrokerEpoch /*epoch*/) {}
  // The log directory of these replicas failed. Runs on the pool, in the queue of control requests.
  virtual void on_replicas_offline(const std::vector<TopicPartition>& /*partitions*/) {}

  // Reports what this broker knows about the question, for `quokka explain`, `quokka doctor` and
  // the dashboard: problems, and its status as notices. It is called on every broker, also before
  // start() and during a stop. `done` must be called once, on any thread, and within a second,
  // because the broker counts as silent after Insight::kPatience.
  virtual void find_problems(const Question& /*question*/, Function<void(Problems)> done) {
    done({});
  }
  // Adds what no single broker can see. It is called only on the broker that the user asked, with
  // the findings of all brokers, which are valid during the call. `done` must be called once, on
  // any thread.
  virtual void draw_conclusions(const Question& /*question*/, const Problems& /*found*/,
                                Function<void(Problems)> done) {
    done({});
  }

  // The first phase of a stop, while connections are still open: hand work over to other brokers.
  // It is skipped if the start has not come as far as the listeners.
  virtual void drain(Task done) { done(); }
  // The second phase, after connections are closed: end all work on logs. The logs and then the
  // ZooKeeper session are closed afterwards. This can be called without a preceding start().
  virtual void stop(Task done) { done(); }

 protected:
  Subsystem() = default;
};

// Spaces out work in Subsystem::tick() that is due less often than once a second.
class TickInterval {
 public:
  explicit TickInterval(Duration interval) : interval_(interval) {}

  // Returns true once per interval. A tick may come slightly early.
  bool is_due(MonoTime now) {
    if (now - last_ + kTimerGrid < interval_) return false;
    last_ = now;
    return true;
  }

 private:
  const Duration interval_;
  MonoTime last_;
};

}  // namespace quokka
