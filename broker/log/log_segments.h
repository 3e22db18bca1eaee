// The segments of one log, oldest first. The last one is active: appends go there, and it has no seal. Owned by LocalLog and guarded by the lock of its
// partition.
//
// Readers keep the list that they got. A change never touches that list but makes a new one.
#pragma once

#include <cstdint>
#include <memory>

#include "broker/log/segment.h"

namespace quokka {

class LogSegments {
 public:
  LogSegments() : list_(std::make_shared<SegmentList>()) {}

  const std::shared_ptr<const SegmentList>& list() const { return list_; }
  const SegmentPtr& front() const { return list_->front(); }
  const SegmentPtr& back() const { return list_->back(); }
  size_t size() const { return list_->size(); }
  // Sum of all segments that are sealed.
  int64_t sealed_bytes() const { return sealed_bytes_; }

  void assign(SegmentList segments);
  // Puts `by`, unless it is nullptr, in place of the `count` segments from `first` on.
  void replace(size_t first, size_t count, SegmentPtr by);
  void push_back(SegmentPtr segment) { replace(size(), 0, std::move(segment)); }
  void pop_back() { replace(size() - 1, 1, nullptr); }
  void replace_back(SegmentPtr by) { replace(size() - 1, 1, std::move(by)); }
  void pop_front(size_t count) { replace(0, count, nullptr); }

 private:
  std::shared_ptr<const SegmentList> list_;
  int64_t sealed_bytes_ = 0;
};

}  // namespace quokka
