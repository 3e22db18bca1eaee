// quokka remote repair.
#pragma once

#include <ostream>

#include "coord/remote/manifest_repair.h"
#include "tools/commands/remote/store_catalog.h"

namespace quokka {

struct RepairOrder {
  TopicSelection topics = {};
  bool is_deep = false;
  bool accepts_gaps = false;
  bool executes = false;
  std::optional<int32_t> partition = {};
  Offset end_min{0};  // see RepairOptions
};

// Prints the plan of each partition. If the order executes, it also repairs the partitions, and
// returns the number of problems that a verification finds afterwards. Otherwise it returns 1 if
// it has found damage. A cluster may use the store.
Result<int64_t> repair_store(ObjectStore& store, const RepairOrder& order, WallTime now,
                             std::ostream& out);

// Repairs until a new plan has nothing to do, and returns that plan.
Result<RepairPlan> repair_partition(ManifestRepair& repair, bool accepts_gaps, WallTime now);

// Fails if the plan gives up records without the operator's consent, or keeps unreadable ones.
Status check_losses(const ManifestRepair& repair, const RepairPlan& plan, bool accepts_gaps);
// Prints nothing for a partition that is intact.
void print_repair_plan(const TopicPartition& partition, const RepairPlan& plan, std::ostream& out);
// "3 to 5, 9"
std::string offsets_text(const std::vector<OffsetSpan>& spans);

}  // namespace quokka
