// Brings a partition's remote log into the store of the cluster that restores it.
#pragma once

#include <ostream>

#include "coord/remote/manifest_repair.h"

namespace quokka {

// Fails if a copy would replace records that only the target has. It writes nothing.
Status check_partition_copy(const ManifestRepair& source, const RepairPlan& plan,
                            ObjectStore& target);

// Gives the target the repaired log of the source, and returns the plan that describes it. It skips
// the objects that the target has, and writes the manifest last. If both are one store, that is
// repaired. Otherwise the source is only read, its cluster may be running, and superseded manifests
// are not copied.
Result<RepairPlan> copy_partition(ManifestRepair& source, ObjectStore& target, bool accepts_gaps,
                                  WallTime now, std::ostream& out);

}  // namespace quokka
