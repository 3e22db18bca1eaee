// Decides when a witness has lost contact with a broker that it watches. PURE.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "coord/failover/timing.h"
#include "coord/znodes/failure_report.h"

namespace quokka {

// Declares a subject, which is a broker that this witness watches, lost after refused connections
// or a late heartbeat response. Two rules keep a witness from blaming others for its own trouble,
// as in Lifeguard. Time in which the witness itself did not run is not counted as silence. And it
// reports no silence while too many subjects are late at once, because it is then probably cut off.
//
// The class Heartbeats owns it and calls it on the coordination loop. It reports the result of each
// request, and calls on_check() at next_check().
class Detector {
 public:
  struct Loss {
    Incarnation subject;
    Evidence evidence = Evidence::silence;
    Duration age;  // how long the failure had lasted when it was detected

    bool operator==(const Loss&) const = default;
  };

  // The first refusal may come from a listener that is being replaced.
  static constexpr int kRefusalsNeeded = 2;
  // A single response over a failing link does not end a loss.
  static constexpr int kResponsesNeeded = 2;
  static constexpr int64_t kStopSilences = 5;
  static constexpr int64_t kBusySilences = 10;

  // Subjects that stay keep their state. `late_max` is the number of subjects that may fail at the
  // same time without casting doubt on this witness.
  void watch(const std::vector<Incarnation>& subjects, size_t late_max, FailoverTiming timing,
             MonoTime now);

  void on_response(BrokerId id, MonoTime now);
  // The subject has announced its shutdown, and gets no more heartbeats. It is lost only if it is
  // still registered after kStopSilences times the silence, as when a disk blocks its shutdown. It
  // must be reported then, because it may still be the controller.
  void on_stopping(BrokerId id, MonoTime now);
  // The subject has completed a controlled shutdown, so a refused connection now counts as the
  // announcement of its stop. This is no sign of life: it may have frozen since its request.
  void on_controlled_shutdown(BrokerId id);
  // The subject has sent a busy notice: its responses are late because it is saturated. A failover
  // would only saturate the next broker, so the notice counts as a sign of life, for up to
  // kBusySilences times the silence after the subject's last response.
  void on_busy(BrokerId id, MonoTime now);
  // The event loops of this broker are behind by `lag`. Busy notices may be queued there, so each
  // subject gets that much more time.
  void set_own_lag(Duration lag) { own_lag_ = lag; }
  // A heartbeat ended without a response.
  void on_failure(BrokerId id, bool is_refused, MonoTime now);
  // `planned` is the time for which the caller had set its timer.
  void on_check(MonoTime planned, MonoTime now);

  // Returns nullopt if there is nothing to watch.
  std::optional<MonoTime> next_check(MonoTime now) const;
  std::vector<Loss> losses() const;

  // See protocol/base/invariants.h.
  void check_invariants() const;

 private:
  struct Contact {
    BrokerEpoch epoch;
    MonoTime watched_since;
    MonoTime due;  // the next response is late from this time on
    std::optional<MonoTime> last_response{};
    std::optional<MonoTime> failing_since{};
    int refusals = 0;   // in a row
    int responses = 0;  // in a row
    bool is_stopping = false;
    bool has_shut_down = false;  // see on_controlled_shutdown()
    std::optional<Loss> loss{};
  };

  bool doubts_itself(MonoTime now) const;

  FailoverTiming timing_;
  Duration own_lag_;
  size_t late_max_ = 1;
  std::map<BrokerId, Contact> contacts_;
};

}  // namespace quokka
