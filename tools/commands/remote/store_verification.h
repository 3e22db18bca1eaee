// quokka remote verify.
#pragma once

#include <ostream>

#include "tools/commands/remote/store_catalog.h"

namespace quokka {

enum class VerifyDepth { listing, content };

// Prints the problems and returns their number. An error means that the check was not completed.
//
// A cluster may use the store meanwhile. It changes a manifest before it deletes objects, so a
// problem counts only if the manifest still lists the object afterwards.
Result<int64_t> verify_store(ObjectStore& store, const TopicSelection& selection, VerifyDepth depth,
                             std::ostream& out);

}  // namespace quokka
