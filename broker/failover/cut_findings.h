// Describes network cuts for `quokka explain` and the dashboard. PURE.
#pragma once

#include "coord/causes/problem.h"
#include "coord/failover/accusations.h"

namespace quokka {

// Returns a finding for each broker that cannot reach others. It names them, the partitions whose
// writes the cut blocks, and those that it keeps under-replicated.
Problems explain_cuts(const Cuts& cuts, const ClusterView& view, const Question& question);

// Describes a result of ControlPlaneWatch on broker `from`.
Problem explain_control_plane_cut(BrokerId from, const std::set<BrokerId>& to);

}  // namespace quokka
