// Reads the high watermarks of partitions from their leaders.
#pragma once

#include <vector>

#include "broker/peers/broker_link.h"
#include "broker/queues/groups/share_offsets.h"

namespace quokka {

// Sends ListOffsets with this broker's principal, for the lag of share groups. CoordinatorSubsystem
// owns it. Any thread may call read(), and `done` runs on `loop`.
class EndOffsetReader {
 public:
  EndOffsetReader(Loop& loop, Streams& streams, const ViewHolder& view, LinkSettings link)
      : loop_(loop), view_(view), links_(loop, streams, view, std::move(link)) {}

  // See ReadEndOffsets.
  void read(std::vector<TopicPartition> partitions, Function<void(EndOffsets)> done);

 private:
  void ask_leaders(const std::vector<TopicPartition>& partitions, Function<void(EndOffsets)> done);

  Loop& loop_;
  const ViewHolder& view_;
  BrokerLinks links_;
};

}  // namespace quokka
