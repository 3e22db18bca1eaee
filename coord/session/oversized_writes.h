// Recognizes writes that are larger than the ZooKeeper servers accept. PURE.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "protocol/base/time.h"

namespace quokka {

// A server closes the connection of a request above its jute.maxbuffer, and a client cannot query
// that limit. If only the broker's limit was raised, every retry of a large write would interrupt
// the session's other requests. So writes of a size that keeps losing the connection are rejected
// for a while.
//
// ZookeeperClient owns it and calls it on its loop.
class OversizedWrites {
 public:
  static constexpr int kLossesMax = 3;
  static constexpr Duration kRejectFor = Duration::seconds(60);

  // Every server accepts writes of up to `safe_bytes`.
  explicit OversizedWrites(size_t safe_bytes) : safe_bytes_(safe_bytes) {}

  void on_connected() { has_counted_connection_ = false; }
  // Several writes may fail with one connection, which counts as one loss.
  void on_connection_loss(size_t bytes, MonoTime now) {
    if (bytes <= safe_bytes_) return;
    smallest_lost_ = std::min(smallest_lost_, bytes);
    if (!std::exchange(has_counted_connection_, true) && losses_ < kLossesMax) ++losses_;
    if (losses_ == kLossesMax) reject_until_ = now + kRejectFor;
  }
  void on_response(size_t bytes) {
    if (bytes >= smallest_lost_) *this = OversizedWrites(safe_bytes_);
  }
  bool rejects(size_t bytes, MonoTime now) const {
    return losses_ == kLossesMax && bytes >= smallest_lost_ && now < reject_until_;
  }

 private:
  size_t safe_bytes_;
  size_t smallest_lost_ = SIZE_MAX;
  int losses_ = 0;  // since the last response to a write of at least smallest_lost_
  bool has_counted_connection_ = false;
  MonoTime reject_until_{};
};

}  // namespace quokka
