// The member epochs, topics and assignments that consumer groups and share groups both use. PURE.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"

namespace quokka {

// Special member epochs: the member joins, leaves, or leaves for a while (a static member, whose
// partitions are kept for it).
inline constexpr int32_t kJoinEpoch = 0, kLeaveEpoch = -1, kStaticLeaveEpoch = -2;

// No entry is empty.
using AssignedPartitions = std::map<TopicId, std::set<PartitionIndex>>;

struct TopicFacts {
  TopicId id;
  int32_t partitions = 0;

  bool operator==(const TopicFacts&) const = default;
};

// Tells the coordinator which topics exist, by this broker's latest cluster metadata.
class GroupTopics {
 public:
  // Returns nullopt if the topic does not exist.
  virtual std::optional<TopicFacts> find(const std::string& topic) const = 0;
  virtual LeaderEpoch leader_epoch(const TopicPartition& partition) const = 0;  // -1 if unknown
  // Changes whenever topics may have changed. 0: the metadata has not arrived yet, and find() must
  // not be used.
  virtual uint64_t revision() const = 0;

 protected:
  ~GroupTopics() = default;
};

using SubscribedTopics = std::map<std::string, TopicFacts>;  // only topics that exist

}  // namespace quokka
