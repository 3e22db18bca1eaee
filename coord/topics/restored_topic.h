// The pseudo-config of CreateTopics with which `quokka remote restore` creates a topic again.
//
//   value := store_id ':' topic_id ':' first_leader_epoch
//
// The broker consumes it and does not store it. It is a config instead of a tagged field, because a
// broker that does not know it must reject the request rather than create an empty topic.
#pragma once

#include <string>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace quokka {

inline constexpr const char* kRestoreConfig = "quokka.remote.restore";
// The other half of the range remains for elections.
inline constexpr int32_t kFirstLeaderEpochMax = INT32_MAX / 2;

// The errors of a cluster that has not accepted a store yet, or that has accepted another one.
inline constexpr ErrorCode kClusterHasNoStore = ErrorCode::KAFKA_STORAGE_ERROR;
inline constexpr ErrorCode kClusterHasOtherStore = ErrorCode::INCONSISTENT_CLUSTER_ID;

struct RestoredTopic {
  Uuid store_id;  // of the store that has the topic's objects
  TopicId id;
  LeaderEpoch first_leader_epoch;  // above 0, so that the first leaders read the manifests

  bool operator==(const RestoredTopic&) const = default;
};

std::string encode_restored_topic(const RestoredTopic& topic);
Result<RestoredTopic> parse_restored_topic(std::string_view value);

}  // namespace quokka
