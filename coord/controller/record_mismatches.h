// The input and the result of a comparison of the replicas' records after a restore. PURE.
//
// Two logs with the same leader epoch at an offset are normally equal up to that offset. But a
// controller of Kafka or an earlier release reuses the epochs that a restored ZooKeeper has lost.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "coord/controller/election.h"

namespace quokka {

struct RecordQuery {
  uint64_t serial = 0;  // It is unique within a controller's term.
  ReplicaLogs logs;
  // The cluster has such a broker, so records that cannot be compared count as a mismatch.
  bool needs_proof = false;
};

// The pairs of replicas whose records differ at the same offset, or could not be compared.
class RecordMismatches {
 public:
  // The two logs differ at `offset`, or their records could not be compared if it is -1.
  void add(BrokerId a, BrokerId b, Offset offset) { offsets_[std::minmax(a, b)] = offset; }
  std::optional<Offset> find(BrokerId a, BrokerId b) const {
    const auto found = offsets_.find(std::minmax(a, b));
    return found == offsets_.end() ? std::nullopt : std::optional(found->second);
  }
  bool differ(BrokerId a, BrokerId b) const { return find(a, b) >= Offset(0); }
  std::set<BrokerId> differing() const {
    std::set<BrokerId> brokers;
    for (const auto& [pair, offset] : offsets_)
      if (offset.value >= 0) brokers.insert({pair.first, pair.second});
    return brokers;
  }
  bool has_uncompared() const {
    return std::ranges::any_of(offsets_, [](const auto& each) { return each.second.value < 0; });
  }

 private:
  std::map<std::pair<BrokerId, BrokerId>, Offset> offsets_;
};

struct RecordResult {
  uint64_t serial = 0;  // of the query
  RecordMismatches mismatches;
};

}  // namespace quokka
