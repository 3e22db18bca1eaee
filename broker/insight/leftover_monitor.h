// Keeps track of this broker's -stray directories and unassigned logs.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/insight/leftover_logs.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// Insight owns it and calls it on the coordination loop. It reads the disks only on request, on the
// pool, and with one thread at most for each log directory.
class LeftoverMonitor {
 public:
  explicit LeftoverMonitor(NodeContext& context) : context_(context) {}

  void tick();
  // Uses the previous listing of a log directory that does not respond in time.
  void explain(const Question& question, Function<void(Problems)> done);

 private:
  static constexpr Duration kListingTimeout = Duration::millis(700);

  struct Directory {
    StrayListing listing;
    std::vector<Task> waiters;  // not empty while a refresh is in progress
    MonoTime refresh_began;
  };

  void refresh(const std::string& path, Task done);
  Problems findings(const Question& question) const;

  NodeContext& context_;
  std::map<std::string, Directory> directories_;

  TickInterval comparisons_{Duration::seconds(5)};
  bool is_comparing_ = false;
  // The inputs of the last comparison. It visits every log, so it is repeated only after a change.
  uint64_t compared_revision_ = 0;
  std::weak_ptr<const void> compared_logs_;
  UnassignedLogs unassigned_;
};

}  // namespace quokka
