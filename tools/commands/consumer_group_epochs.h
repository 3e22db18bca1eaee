// The epochs that kafka-consumer-groups --describe --verbose prints since Kafka 4.0 (KIP-1099).
#pragma once

#include <map>
#include <string>

#include "protocol/client/blocking_client.h"
#include "tools/commands/consumer_group_text.h"

namespace quokka {

// Returns the leader epochs that the group has committed with its offsets.
Result<std::map<TopicPartition, LeaderEpoch>> committed_leader_epochs(BlockingClient& client,
                                                                      const std::string& group);

// Each returns a table in the layout of Kafka 4.4. A classic group has no epochs, and its members
// keep the layout of Kafka 3.9, which scripts parse.
Result<std::string> verbose_members_text(BlockingClient& client,
                                         const DescribedConsumerGroup& group);
Result<std::string> verbose_state_text(BlockingClient& client, const DescribedConsumerGroup& group);

}  // namespace quokka
