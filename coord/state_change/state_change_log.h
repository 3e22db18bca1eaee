// Logs changes of leaders and ISRs in Kafka's words, with the logger "state_change". Each change
// gets a line of its own. When too many happen at once, they are summed up by cause and topic, and
// the single lines move to DEBUG.
//
// The controller and the broker's ReplicaTable each own one.
#pragma once

#include <memory>
#include <vector>

#include "coord/view/state_change.h"
#include "protocol/base/scope.h"

namespace quokka {

class StateChangeLog {
 public:
  // At most this many changes get a line of their own in each window.
  static constexpr size_t kSingleLinesMax = 200;
  static constexpr Duration kWindow = Duration::seconds(10);
  // Once that limit is reached, changes are collected for this long before they are summed up.
  // A warning ends the delay.
  static constexpr Duration kSummaryDelay = Duration::seconds(1);
  static constexpr size_t kSummaryLinesMax = 1000;

  // The loop must outlive this object.
  explicit StateChangeLog(Loop& loop);
  ~StateChangeLog();
  StateChangeLog(const StateChangeLog&) = delete;
  StateChangeLog& operator=(const StateChangeLog&) = delete;

  // Any thread may call it. The lines are written on the loop, or when this object is destroyed.
  void add(std::vector<StateChange> changes);

 private:
  class Backlog;

  Scope scope_;
  const std::unique_ptr<Backlog> backlog_;
};

}  // namespace quokka
