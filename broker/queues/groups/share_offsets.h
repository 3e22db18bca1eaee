// Reads the start offsets and the lag of a share group, for DescribeShareGroupOffsets.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/queues/groups/share_values.h"
#include "broker/queues/state/share_state_store.h"
#include "protocol/base/loop.h"

namespace quokka {

using EndOffsets = std::map<TopicPartition, Offset>;
// Asks the leaders for the high watermarks. A partition whose leader does not respond has no entry.
using ReadEndOffsets = std::function<void(std::vector<TopicPartition>, Function<void(EndOffsets)>)>;

// What share groups need from other parts of the broker. Any thread may call the functions, and
// their callbacks may run on any thread.
struct ShareGroupPorts {
  std::function<ShareStateStore&()> store;
  ReadEndOffsets read_end_offsets;
};

struct ShareOffsetsQuery {
  std::string group;
  std::optional<std::vector<TopicPartition>> partitions;  // nullopt: all of the topics with state
  bool wants_lag = false;
};

struct SharePartitionOffset {
  TopicPartition partition;
  TopicId topic_id{};  // zero if the topic does not exist
  Offset start{-1};
  LeaderEpoch leader_epoch{0};
  int64_t lag = -1;
  Status status{};
};
using ShareOffsets = std::vector<SharePartitionOffset>;

// Call it on `loop`, where `done` also runs. `ports` must outlive the read. The result has the
// order of the query. A partition without state has no error. Its start offset is 0 if other
// partitions of its topic have state, and otherwise -1.
void read_share_offsets(Loop& loop, const ShareGroupPorts& ports, const GroupTopics& topics,
                        const ShareGroupState& state, const ShareOffsetsQuery& query,
                        Function<void(ShareOffsets)> done);

}  // namespace quokka
