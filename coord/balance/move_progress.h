// Measures the progress of one move from the sizes that the brokers report, and explains a stall.
// A move is stalled if the bytes that it has left have not shrunk for a while, even if it copies.
// PURE.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "protocol/base/time.h"

namespace quokka {

class MoveProgress {
 public:
  MoveProgress(int64_t bytes, MonoTime now) : bytes_(bytes), progressed_at_(now) {}

  // `bytes` is the total to copy, which changes with writes and retention.
  void on_sizes(int64_t bytes, int64_t copied, MonoTime now);

  int64_t bytes() const { return bytes_; }
  int64_t copied() const { return copied_; }
  // Returns "" unless the move has made no progress for `timeout`.
  std::string stall(Duration timeout, MonoTime now) const;

 private:
  int64_t bytes_;
  int64_t copied_ = 0;
  std::optional<int64_t> least_left_;
  MonoTime progressed_at_;
  MonoTime copied_at_ = progressed_at_;  // when `copied_` last grew
};

}  // namespace quokka
