// What a link knows about its source cluster. PURE.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "coord/link/link.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/client/host_port.h"

namespace quokka::links {

struct SourceLeader {
  BrokerId broker;
  LeaderEpoch epoch;

  bool operator==(const SourceLeader&) const = default;
};

struct SourceTopic {
  ErrorCode error = ErrorCode::NONE;
  TopicId id{};
  std::vector<SourceLeader> leaders{};  // by partition
  int32_t replication_factor = 1;
  int32_t operations = INT32_MIN;  // one bit for each allowed Operation, if it was requested
};

struct SourceCluster {
  std::string id{};
  std::map<BrokerId, HostPort> brokers{};
  std::map<std::string, SourceTopic> topics{};
  int32_t operations = INT32_MIN;  // on the cluster
  bool lacks_coordinator = false;  // of some groups

  // Adds the view of another broker. For each partition, the higher leader epoch counts.
  void merge(const SourceCluster& other);
};

// Offsets of the source's partitions, by their names in the source.
using SourceOffsets = std::map<TopicPartition, Offset>;

// The errors that mean that the source no longer has what the mirror has copied.
inline constexpr ErrorCode kSourceReplaced = ErrorCode::INCONSISTENT_CLUSTER_ID;
inline constexpr ErrorCode kSourceTopicGone = ErrorCode::INCONSISTENT_TOPIC_ID;

// Returns the topic that the mirror copies. Fails with kSourceTopicGone if it was deleted or
// replaced, and otherwise with the topic's error.
Result<const SourceTopic*> find_source_topic(const SourceCluster& source, const Mirror& mirror);

// Describes an error code of the source about `subject`, such as "partition orders-3". For a
// denial, it names the ACL that the link's user needs.
Error source_error(ErrorCode code, const std::string& subject);

}  // namespace quokka::links
