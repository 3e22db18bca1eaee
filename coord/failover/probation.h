// Decides how long a broker that flaps waits before it gets leaderships back. PURE.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "coord/failover/timing.h"
#include "coord/view/suspicions.h"

namespace quokka {

// A broker does not wait after its first suspicion. It waits ten times the silence after the
// second, and twice as long after each further one. Every broker keeps this history, so that it
// survives a change of the controller. FailoverSubsystem owns it and calls it on the coordination
// loop.
class Probation {
 public:
  struct Term {
    int64_t suspicions = 0;
    MonoTime until;
  };

  // In multiples of FailoverTiming::silence. With its default, they are 15 s, 10 min and 30 min.
  static constexpr int64_t kFirstWait = 10, kWaitMax = 400, kMemory = 1200;

  // Must be called after every change of the suspects, and regularly.
  void update(const std::map<BrokerId, Suspect>& suspects, FailoverTiming timing, MonoTime now);
  // The brokers that are not suspected any more, but still wait. Only the `count_max` brokers with
  // the most suspicions do, because the leaderships would otherwise pile up on the few others.
  std::map<BrokerId, Term> terms(MonoTime now, size_t count_max = SIZE_MAX) const;

  // See protocol/base/invariants.h.
  void check_invariants() const;

 private:
  struct History {
    Term term;
    bool is_suspected = false;
    MonoTime recovered_at;
  };
  std::map<BrokerId, History> histories_;
};

}  // namespace quokka
