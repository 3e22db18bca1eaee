// Copies a partition's remote log into another store.
#pragma once

#include <ostream>
#include <string>

#include "coord/remote/stored_documents.h"

namespace quokka {

// A restore raises the leader epochs by this much, because clients may have seen leaders of the
// former cluster that never wrote a manifest.
inline constexpr int32_t kEpochsSkipped = 1000;

// Fails if a copy would replace records that only the target has. It writes nothing.
Status check_partition_copy(ObjectStore& source, ObjectStore& target, const std::string& folder);

// Returns the manifest that the target has afterwards. It only reads the source, whose cluster may
// be running. It skips the objects that the target has, and writes the manifest last. It writes
// nothing if both are one store. Superseded manifests are not copied.
Result<Manifest> copy_partition(ObjectStore& source, ObjectStore& target, const std::string& folder,
                                std::ostream& out);

}  // namespace quokka
