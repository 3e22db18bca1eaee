// The only code that deletes the objects of topics.
#pragma once

#include <string>
#include <vector>

#include "broker/remote/deletion_rule.h"
#include "broker/remote/tier_context.h"

namespace quokka {

// Deletes those objects of a listing that may_delete() allows, in batches that bound the memory. It
// lives on the stack of a pool thread, and its methods block.
class ObjectRemover {
 public:
  ObjectRemover(TierContext& context, DeletionGrounds grounds);

  // Returns false after a failure, which finish() reports.
  bool offer(const ListedObject& object);
  // Offers the objects of a partition whose base offsets are in [from, to), and finishes.
  Status sweep(const std::string& folder, Offset from, Offset to);
  Status finish();

 private:
  static constexpr size_t kKeysMax = 1000;

  TierContext& context_;
  DeletionGrounds grounds_;
  std::vector<std::string> keys_;
  int64_t bytes_ = 0;
  Status status_;
};

}  // namespace quokka
