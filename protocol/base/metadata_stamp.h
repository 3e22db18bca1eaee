// The record by which a broker recognizes a ZooKeeper that has gone back in time. PURE.
#pragma once

#include <cstdint>
#include <set>

#include "protocol/base/ids.h"

namespace quokka {

// The controller raises `count` in a znode of its term after it has created a partition or removed
// a replica from an ISR or ELR. A leader stores the stamp before it commits under the new state. It
// can thus prove the change even if ZooKeeper fails before the broker's own stamp is raised.
struct TermStamp {
  // The upper half is the controller epoch. The lower one is random, because a restored ZooKeeper
  // hands out epochs again. Controllers of Kafka and of earlier releases send 0.
  int64_t term = 0;
  int64_t count = 0;

  static TermStamp begin(ControllerEpoch epoch, uint64_t random) {
    return {int64_t{epoch.value} << 32 | static_cast<uint32_t>(random), 0};
  }
  ControllerEpoch epoch() const { return ControllerEpoch(static_cast<int32_t>(term >> 32)); }
  bool covers(const TermStamp& other) const {
    return other.count == 0 || (term == other.term && count >= other.count);
  }
  auto operator<=>(const TermStamp&) const = default;
};

// After a change of the metadata, a broker raises `count` in a znode that only it writes, and then
// stores the stamp in its log directories. A count on disk that is above the znode's therefore
// proves that ZooKeeper has lost data, regardless of what other brokers have written since.
struct MetadataStamp {
  static constexpr int64_t kNextCount = INT64_MAX;  // for `foreign_count`, until `count` is raised

  int64_t count = 0;
  int32_t generation = 0;  // the number of restores that the cluster has recovered from
  ControllerEpoch controller_epoch{0};
  int64_t producer_id_max = -1;  // the end of the latest block of producer ids
  std::set<BrokerId> peers{};    // the brokers that are live or have replicas
  BrokerId owner{};
  TermStamp term{};  // the latest from a controller, unless `count` was raised after it
  // The value of `count` just after Kafka or an earlier release last wrote these logs or was their
  // controller, or 0. If those programs run on a backup, they reuse the lost leader epochs.
  int64_t foreign_count = 0;

  bool operator==(const MetadataStamp&) const = default;
};

}  // namespace quokka
