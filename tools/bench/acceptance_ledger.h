// Checks that the consumers of a queue have accepted every record exactly once.
#pragma once

#include <map>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

// Remembers the accepted offsets of one partition. It keeps only the ranges behind the first offset
// that is still missing, so its size follows the records in flight.
class AcceptanceLedger {
 public:
  explicit AcceptanceLedger(Offset first) : next_(first) {}

  // Adds the range [first, end). Fails if one of its offsets was added before.
  Status add(Offset first, Offset end) {
    const auto later = ahead_.lower_bound(first);
    if (first < next_ || (later != ahead_.end() && later->first < end) ||
        (later != ahead_.begin() && std::prev(later)->second > first))
      return Error{ErrorCode::UNKNOWN_SERVER_ERROR,
                   "a record from offset " + std::to_string(first.value) + " to " +
                       std::to_string(end.value - 1) + " was accepted twice"};
    ahead_.emplace_hint(later, first, end);
    while (!ahead_.empty() && ahead_.begin()->first == next_)
      next_ = ahead_.extract(ahead_.begin()).mapped();
    return {};
  }

  // Fails unless exactly the offsets before `end` were added.
  Status check_complete(Offset end) const {
    if (next_ == end && ahead_.empty()) return {};
    return Error{ErrorCode::UNKNOWN_SERVER_ERROR,
                 "the record at offset " + std::to_string(next_.value) + " was skipped"};
  }

 private:
  Offset next_;                     // the first offset that is missing
  std::map<Offset, Offset> ahead_;  // the end of each later range, by its first offset
};

}  // namespace quokka
