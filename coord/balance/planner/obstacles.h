// Collects the partitions that should move but cannot, and words the cause and the remedy.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "coord/balance/planner/hazards.h"
#include "coord/balance/planner/layout.h"

namespace quokka::planning {

// Keeps one report for each partition: the one with the most urgent reason.
class Obstacles {
 public:
  explicit Obstacles(const Layout& layout);

  // `subject` is the replica that must leave, or the offline one for Obstacle::replica_offline.
  void report(uint32_t p, MoveReason reason, Obstacle obstacle, const Slot& subject = {});
  void report(uint32_t p, MoveReason reason, Hazard hazard);
  bool has_report(uint32_t p) const { return reports_[p].is_set; }
  // The most urgent come first.
  std::vector<BlockedMove> blocked_moves() const;

 private:
  struct Report {
    bool is_set = false;
    MoveReason reason = MoveReason::balance;
    Obstacle obstacle = Obstacle::too_few_brokers;
    int32_t broker = 0;
    int32_t dir = kNoDir;
    bool is_hazard = false;
  };

  std::string message(uint32_t p, const Report& report) const;
  std::string too_few_brokers(uint32_t p, const Report& report) const;
  std::string no_space(uint32_t p, const Report& report) const;
  std::string no_leader(uint32_t p) const;

  const Layout& layout_;
  std::vector<Report> reports_;                      // by partition
  std::map<uint32_t, std::string> hazard_messages_;  // by partition
};

}  // namespace quokka::planning
