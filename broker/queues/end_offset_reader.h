// Reads the high watermarks of partitions from their leaders.
#pragma once

#include <vector>

#include "broker/queues/groups/share_offsets.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// Sends ListOffsets with this broker's principal, for the lag of share groups. CoordinatorSubsystem
// owns it. Any thread may call read(), and `done` runs on the coordination loop.
class EndOffsetReader {
 public:
  EndOffsetReader(const NodeContext& context, Duration timeout)
      : client_(context.broker_client("share-lag", timeout)) {}

  // See ReadEndOffsets.
  void read(std::vector<TopicPartition> partitions, Function<void(EndOffsets)> done);

 private:
  void ask_leaders(const std::vector<TopicPartition>& partitions, Function<void(EndOffsets)> done);

  BrokerClient client_;
};

}  // namespace quokka
