// Deletes the objects of a listing in batches.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "broker/remote/tier_context.h"

namespace quokka {

// Bounds the memory for a deletion of any size. It lives on the stack of a pool thread.
class ObjectRemover {
 public:
  explicit ObjectRemover(TierContext& context) : context_(context) {}

  // Returns false after a failure, which finish() reports.
  bool add(const ListedObject& object) {
    keys_.push_back(object.key);
    bytes_ += object.bytes;
    return keys_.size() < kKeysMax || finish().ok();
  }
  Status finish() {
    if (keys_.empty() || !status_) return status_;
    status_ = context_.store.remove(std::exchange(keys_, {}));
    context_.deletions.count(status_.ok(), std::exchange(bytes_, 0));
    return status_;
  }

 private:
  static constexpr size_t kKeysMax = 1000;

  TierContext& context_;
  std::vector<std::string> keys_;
  int64_t bytes_ = 0;
  Status status_;
};

}  // namespace quokka
