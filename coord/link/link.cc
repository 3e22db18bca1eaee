#include "coord/link/link.h"

#include <algorithm>
#include <functional>

#include "protocol/base/check.h"

namespace quokka::links {

void Link::check_invariants() const {
  for (const auto& [topic, mirror] : mirrors) {
    const std::vector<int32_t>& stopped = mirror.stopped_partitions;
    QUOKKA_CHECK(std::ranges::adjacent_find(stopped, std::greater_equal()) == stopped.end(),
                 "a binary search would miss a stopped partition of " + topic);
    if (!stopped.empty()) QUOKKA_CHECK_LT(stopped.back(), mirror.partition_count);
    if (mirror.state < MirrorState::promoting)
      QUOKKA_CHECK(mirror.promotion == Promotion(), "a promotion was undone for " + topic);
    QUOKKA_CHECK_LE(std::ssize(mirror.promotion.aborted), mirror.promotion.aborted_count);
    if (mirror.fork_offsets.empty()) continue;
    QUOKKA_CHECK(mirror.state != MirrorState::creating && mirror.state != MirrorState::mirroring,
                 "an ordinary mirror has fork offsets: " + topic);
    if (mirror.state == MirrorState::promoted)
      QUOKKA_CHECK_EQ(std::ssize(mirror.fork_offsets), mirror.partition_count);
  }
}

}  // namespace quokka::links
