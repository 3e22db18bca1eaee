// The requests that describe and change a share group. Each goes to the group's coordinator, and is
// retried while that moves or loads. An error has the broker's message.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/client/blocking_client.h"
#include "tools/client/group_offsets.h"

namespace quokka::share_client {

// Returns the error for a broker that lacks the APIs of share groups.
Error lacks_share_groups(const BlockingConnection& broker);

// Returns the connection to the group coordinator. Fails with UNSUPPORTED_VERSION if that broker
// has no share groups.
Result<BlockingConnection*> share_coordinator(BlockingClient& client, const std::string& group);

struct MemberDescription {
  std::string id, host, client_id;
  int32_t epoch = 0;
  std::set<TopicPartition> assignment;
};

struct GroupDescription {
  std::string id, state;
  int32_t epoch = 0, assignment_epoch = 0;
  BlockingClient::Coordinator coordinator;
  std::vector<MemberDescription> members;  // sorted by id
};

// Fails with GROUP_ID_NOT_FOUND if there is no such share group.
Result<GroupDescription> describe_group(BlockingClient& client, const std::string& group);

// A value is negative if the broker does not know it.
struct PartitionProgress {
  Offset start;
  LeaderEpoch leader_epoch;
  int64_t lag = -1;
};

struct GroupProgress {
  std::map<TopicPartition, PartitionProgress> partitions;
  std::vector<Error> errors;  // one for each partition that is missing above
};

// Returns all partitions for which the group has state. It also retries the errors of partitions.
Result<GroupProgress> describe_offsets(BlockingClient& client, const std::string& group);

// The group must have no members, and is created if it does not exist. Returns the first error.
Status alter_offsets(BlockingClient& client, const std::string& group,
                     const OffsetsByPartition& offsets);

// Returns the outcome for each topic, or the error for the whole group.
Result<std::map<std::string, Status>> delete_offsets(BlockingClient& client,
                                                     const std::string& group,
                                                     const std::set<std::string>& topics);

// DeleteGroups deletes a group of any type, so the caller must know that this is a share group.
Status delete_group(BlockingClient& client, const std::string& group);

}  // namespace quokka::share_client
