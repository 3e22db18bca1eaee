// The operations a client is told it may do (KIP-430), of those that make sense for the resource: bit n stands for the operation with Kafka's code n.
#pragma once

#include <cstdint>

#include "broker/security/authorizer.h"

namespace quokka {

inline constexpr int32_t kTopicOperations = 1 << 3 | 1 << 4 | 1 << 5 | 1 << 6 | 1 << 7 | 1 << 8 | 1 << 10 | 1 << 11;
inline constexpr int32_t kGroupOperations = 1 << 3 | 1 << 6 | 1 << 8 | 1 << 10 | 1 << 11;
inline constexpr int32_t kClusterOperations = 1 << 5 | 1 << 7 | 1 << 8 | 1 << 9 | 1 << 10 | 1 << 11 | 1 << 12;

// A client that may not describe the cluster is told of no operation at all, as in Kafka.
inline int32_t cluster_operations(const Access& access) {
  const int32_t allowed = access.operations(kClusterOperations, ResourceType::cluster, kClusterResource);
  return (allowed & 1 << static_cast<int>(Operation::describe)) != 0 ? allowed : 0;
}

}  // namespace quokka
