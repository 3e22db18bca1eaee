// The fixed versions and times of the replica fetchers.
#pragma once

#include <cstdint>

#include "protocol/base/time.h"

namespace quokka {

constexpr int16_t kFetchVersionOfNames = 12;
constexpr int16_t kFirstOfReplicaState = 15;
constexpr Duration kRegistrationPause = Duration::millis(100);
// The leader reports a new high watermark only with its next response. If no more records follow,
// this bounds how long a follower that becomes the leader may lack it: below min.insync.replicas it
// could not advance the high watermark itself, and would hide acknowledged records.
constexpr Duration kWaitAfterRecordsMax = Duration::millis(20);
// A follower on a full disk still fetches, to follow the leader's log start offset.
constexpr Duration kFullDiskPause = Duration::seconds(2);
// After this time, a fetcher examines every partition, because retention may have moved the start
// of its log. The time is longer for very many partitions.
constexpr Duration kQuietMax = Duration::seconds(5);
constexpr Duration kQuietPerPartition = Duration::millis(2);

}  // namespace quokka
