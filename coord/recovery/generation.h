// Operations on /cluster/quokka_generation. Their callbacks run on the session's loop.
#pragma once

#include "coord/session/compare_and_set.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

// Records that the controller has marked all partition states as restored. If this write is lost,
// the next controller only compares the logs once more.
void mark_generation_applied(ZookeeperSession& session, int32_t generation);

// Sets Generation::is_mixed, and ends the controller's term so that its successor reads the flag.
void mark_generation_mixed(ZookeeperSession& session, int32_t generation,
                           Function<void(Status)> done);

// Returns true if Kafka or an earlier release has won the latest controller election. The arguments
// are /controller_epoch, kControllerRun and kGeneration. Read the epoch first, or write on
// condition that the others are unchanged.
bool is_latest_controller_foreign(const StoredZnode& epoch, const StoredZnode& run,
                                  const StoredZnode& generation);

// Marks a broker that cannot report by itself as reported, if it is in Generation::scanned. If this
// write is lost, the next change of the brokers or of the controller repeats it.
void report_scanned_broker(ZookeeperSession& session, BrokerId broker);

// Begins a generation above `lost`, unless one exists. It activates the DeletionHold but starts no
// elections, because the caller knows only that a config was lost.
void hold_deletions(ZookeeperSession& session, int32_t lost, Function<void(Status)> done);

// Allows deletions again. Partitions that only the awaited brokers can have become offline ones,
// because clients cannot use a topic with gaps in its partition numbers.
// Fails if the cluster is in another generation than the operator has seen, or if an awaited broker
// is running and `quokka recover-metadata` has not scanned its logs.
void confirm_restore(ZookeeperSession& session, int32_t generation, Function<void(Status)> done);

// Fails with LEADER_NOT_AVAILABLE while a broker may have topics that ZooKeeper lacks. A new topic
// could take the name of one of them.
void check_all_topics_known(ZookeeperSession& session, Function<void(Status)> done);

// Appends the operations that create a leaderless state, which makes the controller compare the
// logs. `variation` is passed to epoch_of_restore_mark().
void add_restored_state(const StoredZnode& parent, const StoredZnode& znode, BrokerId replica,
                        uint64_t variation, std::vector<ZkOp>& ops);

}  // namespace quokka
