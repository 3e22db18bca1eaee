#include "coord/balance/move_progress.h"

#include <algorithm>

namespace quokka {

void MoveProgress::on_sizes(int64_t bytes, int64_t copied, MonoTime now) {
  copied = std::min(copied, bytes);
  const int64_t left = bytes - copied;
  if (copied > copied_) copied_at_ = now;
  const bool has_gained = !least_left_ || left < *least_left_;
  if (has_gained) progressed_at_ = now;
  // After a stall, the least value may be out of reach for long although the move gains again.
  if (has_gained || now - progressed_at_ > Duration::seconds(60)) least_left_ = left;
  bytes_ = bytes;
  copied_ = copied;
}

std::string MoveProgress::stall(Duration timeout, MonoTime now) const {
  if (now - progressed_at_ < timeout) return "";
  if (now - copied_at_ < timeout)
    return "Records are written faster than the move copies them. Raise the rate with `quokka "
           "balance --resume --throttle BYTES --execute`.";
  if (bytes_ == copied_)
    return "The copy is complete, but a replica has not joined the ISR. `quokka explain --topic` "
           "reports the cause.";
  return "Nothing is being copied. Check the replication throttles and the logs of the brokers.";
}

}  // namespace quokka
