// A ShareStateStore in memory, for the tests of its callers.
#pragma once

#include <deque>
#include <map>
#include <utility>

#include "broker/queues/state/share_state_store.h"
#include "broker/queues/state/state_batches.h"
#include "protocol/base/loop.h"

namespace quokka {

// Follows the contract of the port. Each operation runs as a task of `loop`, on which the test must
// also use the fields.
class MemoryShareStateStore final : public ShareStateStore {
 public:
  explicit MemoryShareStateStore(Loop& loop) : loop_(loop) {}

  void initialize(SharePartitionKey key, int32_t state_epoch, Offset start, Done done) override {
    run(std::move(done), [this, key, state_epoch, start]() -> Status {
      const auto found = states.find(key);
      if (found != states.end() && found->second.state_epoch > state_epoch)
        return Error{ErrorCode::FENCED_STATE_EPOCH, "the state epoch is too low"};
      if (found != states.end() && found->second.state_epoch == state_epoch) return {};
      const ShareState kept =
          start.value > 0 && start <= states[key].start_offset ? states[key] : ShareState();
      states[key] = {state_epoch, kept.leader_epoch, start, start.value < 0 ? -1 : 0,
                     {},          kept.epoch_history};
      return {};
    });
  }
  void read(SharePartitionKey key, LeaderEpoch leader_epoch, Read done) override {
    run(std::move(done), [this, key, leader_epoch]() -> Result<ShareState> {
      if (const Status allowed = check(key, leader_epoch); !allowed) return allowed.error();
      states[key].leader_epoch = leader_epoch;
      return states[key];
    });
  }
  void summarize(SharePartitionKey key, Read done) override {
    run(std::move(done), [this, key]() -> Result<ShareState> {
      ShareState summary = states.contains(key) ? states[key] : ShareState();
      summary.batches.clear();
      return summary;
    });
  }
  void write(SharePartitionKey key, ShareState change, Done done) override {
    run(std::move(done), [this, key, change = std::move(change)]() -> Status {
      if (Status allowed = check(key, change.leader_epoch); !allowed) return allowed;
      if (change.state_epoch != states[key].state_epoch)
        return Error{ErrorCode::FENCED_STATE_EPOCH, "the state was initialized again"};
      merge_change(states[key], change);
      ++writes;
      return {};
    });
  }
  void erase(SharePartitionKey key, Done done) override {
    run(std::move(done), [this, key]() -> Status {
      states.erase(key);
      return {};
    });
  }

  // Lets the held operations run, in their order.
  void release() {
    holds = false;
    for (Task& task : std::exchange(held, {})) loop_.post(std::move(task));
  }

  std::map<SharePartitionKey, ShareState> states;
  size_t writes = 0;  // that took effect
  // While it is set, operations fail with this error, and take effect only if the flag says so.
  ErrorCode failure = ErrorCode::NONE;
  bool failures_take_effect = false;
  // While it is set, new operations wait in `held`.
  bool holds = false;
  std::deque<Task> held;

 private:
  template <class Callback, class Operation>
  void run(Callback done, Operation operation) {
    Task task = [this, done = std::move(done), operation = std::move(operation)]() mutable {
      if (failure == ErrorCode::NONE) return done(operation());
      if (failures_take_effect) (void)operation();
      done(Error{failure, "the test injected this failure"});
    };
    if (holds) return held.push_back(std::move(task));
    loop_.post(std::move(task));
  }
  Status check(const SharePartitionKey& key, LeaderEpoch leader_epoch) const {
    const auto found = states.find(key);
    if (found == states.end()) return Error{ErrorCode::GROUP_ID_NOT_FOUND, "there is no state"};
    if (leader_epoch < found->second.leader_epoch)
      return Error{ErrorCode::FENCED_LEADER_EPOCH, "the leader epoch is too low"};
    return {};
  }

  Loop& loop_;
};

}  // namespace quokka
