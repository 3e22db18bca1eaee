// Lets the simulation and seeded tests check the invariants of a core after each of its events.
//
// A core states them in check_invariants(), which visits its whole state and ends the process
// through QUOKKA_CHECK. The product never switches the checks on, so an event costs it one load and
// one branch, and no input can make it fail a check.
#pragma once

#include <atomic>

#include "protocol/base/check.h"

namespace quokka {

// The checks are on in the whole process while an object of this class exists, in every build.
class InvariantChecks {
 public:
  InvariantChecks() { ++instances; }
  ~InvariantChecks() { --instances; }
  InvariantChecks(const InvariantChecks&) = delete;
  InvariantChecks& operator=(const InvariantChecks&) = delete;

  static bool are_on() { return instances.load(std::memory_order_relaxed) > 0; }

 private:
  static inline std::atomic<int> instances{0};
};

// The first local variable of a function that changes a core. It checks the core on every return.
template <class Core>
class CheckedEvent {
 public:
  explicit CheckedEvent(const Core& core) : core_(core) {}
  ~CheckedEvent() {
    if (InvariantChecks::are_on()) [[unlikely]]
      core_.check_invariants();
  }
  CheckedEvent(const CheckedEvent&) = delete;
  CheckedEvent& operator=(const CheckedEvent&) = delete;

 private:
  const Core& core_;
};

}  // namespace quokka
