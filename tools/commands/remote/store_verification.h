// quokka remote verify.
#pragma once

#include <ostream>

#include "protocol/base/time.h"
#include "tools/commands/remote/store_catalog.h"

namespace quokka {

enum class VerifyDepth { listing, content };

struct VerifyOrder {
  TopicSelection topics = {};
  VerifyDepth depth = VerifyDepth::listing;
  bool accepts_gaps = false;  // The gaps that a manifest records are printed, but are no problem.
  WallTime now = {};
  std::optional<int32_t> partition = {};
};

// Prints the problems and returns their number. An error means that the check was not completed.
//
// A cluster may use the store meanwhile. It changes a manifest before it deletes objects, so a
// problem counts only if the manifest still lists the object afterwards.
Result<int64_t> verify_store(ObjectStore& store, const VerifyOrder& order, std::ostream& out);

}  // namespace quokka
