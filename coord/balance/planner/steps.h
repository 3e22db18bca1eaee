// The steps of the planner, in the order in which plan_moves runs them. Each has its own file.
#pragma once

#include "coord/balance/planner/layout.h"
#include "coord/balance/planner/obstacles.h"

namespace quokka::planning {

// Rebuilds lost replicas, empties decommissioned brokers and changes replication factors.
void plan_required_moves(Layout& layout, Obstacles& obstacles);

// Moves replicas out of the directories that are above disk_max_percent.
void relieve_disks(Layout& layout, Obstacles& obstacles);

// Spreads each partition over the racks as evenly as they allow.
void repair_racks(Layout& layout, Obstacles& obstacles);

// Evens out replicas, bytes and traffic over the brokers. Without PlanGoals::even_out it only
// changes the destinations of replicas that are copied anyway.
void even_out_replicas(Layout& layout);

// Evens out preferred leaders, and then their traffic, by reordering replicas. Without
// PlanGoals::even_out it only reorders partitions that move anyway.
void even_out_leaders(Layout& layout);

// Reverts and reports each move that has a hazard (hazards.h). The steps above avoid most of
// these moves. No later step may change a partition's brokers or their order.
void revert_hazardous_moves(Layout& layout, Obstacles& obstacles);

// Evens out the bytes in the log directories of each broker.
void even_out_dirs(Layout& layout);

// Returns the difference between the layout and its input, without BalancePlan::blocked.
BalancePlan write_plan(const Layout& layout);

}  // namespace quokka::planning
