// A RestoreGuard whose decisions and disk writes a test controls.
#pragma once

#include <utility>
#include <vector>

#include "broker/replica/restore_guard.h"

namespace quokka {

struct FakeRestoreGuard final : RestoreGuard {
  bool may_obey(ControllerEpoch) const override { return obeys; }
  int64_t term() const override { return 0; }
  void store_foreign_roles(Task done) override { done(); }
  void store(const TermStamp& stamp, Task done) override {
    stamp.term == 0 ? done() : writes.push_back(std::move(done));
  }
  void prepare_producer_ids(Function<void(Status)> done) override { done({}); }
  uint64_t reconnections() const override { return reconnected; }

  uint64_t reconnected = 0;
  bool obeys = true;
  std::vector<Task> writes;  // Calling one completes that write.
};

}  // namespace quokka
