// The ListOffsets requests that this broker sends to others.
#pragma once

#include <vector>

#include "broker/log/log_tiering.h"
#include "broker/peers/broker_client.h"

namespace quokka {

struct OffsetLookup {
  static constexpr int64_t kLatest = -1, kEarliest = -2, kEarliestLocal = -4;

  std::vector<TopicPartition> partitions;  // in any order; duplicates are sent once
  int64_t timestamp = kLatest;
  BrokerId replica_id{-1};  // -1 is a consumer, and -2 may also ask a follower
  bool is_read_committed = false;
  LeaderEpoch leader_epoch{};  // the leader checks it unless it is -1
};

struct PartitionOffset {
  TopicPartition partition;
  ErrorCode error = ErrorCode::NONE;
  Offset offset;  // -1 if no record has such a timestamp
};
using PartitionOffsets = std::vector<PartitionOffset>;

// `done` gets an error if there is no response, as in BrokerClient::send().
void request_offsets(BrokerClient& client, Recipient recipient, const OffsetLookup& lookup,
                     const SendOptions& options, Function<void(Result<PartitionOffsets>)> done);

// A follower's request on the connection of its fetcher.
struct LeaderQuery {
  ClientConnection* connection = nullptr;  // nullptr if the leader is not registered
  BrokerId follower;
  TopicPartition partition;
  LeaderEpoch leader_epoch;
};

// Call these on the connection's loop. `done` runs once on that loop, possibly within the call.
void request_leader_offset(const LeaderQuery& query, int16_t version, int64_t timestamp,
                           Function<void(Result<Offset>)> done);
// Follows OFFSET_MOVED_TO_TIERED_STORAGE. The leader describes its remote records itself, so a new
// replica catches up even while the object store is unavailable.
void request_remote_prefix(const LeaderQuery& query, Function<void(Result<RemotePrefix>)> done);

}  // namespace quokka
