// The record by which a broker recognizes a ZooKeeper that has gone back in time. PURE.
#pragma once

#include <cstdint>
#include <set>

#include "protocol/base/ids.h"

namespace quokka {

// After a change of the metadata, a broker raises `count` in a znode that only it writes, and then
// stores the stamp in its log directories. A count on disk that is above the znode's therefore
// proves that ZooKeeper has lost data, regardless of what other brokers have written since.
struct MetadataStamp {
  int64_t count = 0;
  int32_t generation = 0;  // the number of restores that the cluster has recovered from
  ControllerEpoch controller_epoch{0};
  int64_t producer_id_max = -1;  // the end of the latest block of producer ids
  std::set<BrokerId> peers{};    // the brokers that are live or have replicas

  bool operator==(const MetadataStamp&) const = default;
};

}  // namespace quokka
