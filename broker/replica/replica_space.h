// The rules by which a replica uses the reserve of its log directory.
#pragma once

#include <cstdint>

#include "coord/view/cluster_view.h"
#include "protocol/base/space_level.h"

namespace quokka {

class Partition;

// Returns the level of a replica from that of its directory. The reserve exists for the internal
// topics, so they are one level better off.
SpaceLevel replica_level(const TopicPartition& partition, SpaceLevel directory);

// True if a follower at `level` appends what it fetches. It uses the reserve only while the
// partition needs it to commit transaction markers and the last accepted records. The leader then
// accepts no more records of clients (Leader::followers_lack_space). The second half of the reserve
// is only for members of the ISR that the leader knows to be full. `partition` is nullptr if the
// broker has no metadata of it.
bool may_replicate(BrokerId self, SpaceLevel level, const PartitionView* partition,
                   int32_t min_insync_replicas);
// The opposite of may_replicate() by the current metadata. An idle partition stays in sync anyway.
bool lacks_room(const Partition& follower, BrokerId self, SpaceLevel level, const ViewHolder& view);

}  // namespace quokka
