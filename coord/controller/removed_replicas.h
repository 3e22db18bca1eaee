// Tracks the replicas that a reassignment or a topic deletion has removed, until their broker
// confirms that it has deleted the log. Every removal is recorded in ZooKeeper, because a broker
// that is still registered may have failed. Any later controller repeats the StopReplica request.
//
// Until then, the broker's replica of a new topic with the same name counts as offline. The old log
// therefore cannot pass for the new one, even if it has no topic id or the broker is Kafka.
// A replica with znodes::Distrust is removed in the same way, and then copies its leader's log.
//
// ControllerCore owns it, and performs the writes that take_writes() returns before a removed
// replica disappears from its topic's znode.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coord/controller/outbox.h"
#include "coord/controller/picture.h"

namespace quokka {

class RemovedReplicas {
 public:
  // Both arguments must outlive this object.
  RemovedReplicas(Picture& picture, Outbox& outbox) : picture_(picture), outbox_(outbox) {}

  // Adopts the records of earlier controllers. The picture must be complete.
  void load(const RecordedRemovals& recorded);
  // Queues StopReplica requests that delete these replicas, which a reassignment has removed.
  void remove(const TopicPartition& tp, const Replicas& replicas);
  // Takes over a replica of a topic whose deletion no longer waits for the broker.
  void remove_later(BrokerId broker, const TopicPartition& tp);
  // Takes effect when the state is no longer marked as restored. Distrust::none withdraws it.
  void distrust(BrokerId broker, const TopicPartition& tp, LeaderEpoch leader_epoch,
                znodes::Distrust distrust);
  // Returns true if a live replica still has its distrusted log. The partition must exist.
  bool has_live_distrusted(const TopicPartition& tp) const;

  void on_role_answered(BrokerId broker, const TopicPartition& tp, ErrorCode error);
  void on_log_dirs_changed(const std::set<BrokerId>& brokers);
  void on_broker_started(BrokerId broker);
  void on_brokers_failed(const std::set<BrokerId>& brokers);
  void on_stop_replica_answered(BrokerId broker, const TopicPartition& tp, ErrorCode error);
  // Queues StopReplica requests for the brokers that have returned, and drops obsolete removals.
  void advance();

  std::vector<RemovalRecordWrite> take_writes();
  bool has_writes() const { return !changed_.empty(); }
  // Returns the partitions with a replica that no longer waits for the deletion of an older log.
  std::vector<TopicPartition> take_released() { return std::exchange(released_, {}); }

 private:
  enum class Step {
    pending,
    requested,      // the next StopReplica response for the partition is the result
    storage_error,  // the log directory has failed, so the request is repeated after a restart
    recreating,     // the next LeaderAndIsr response shows whether a distrusted log is gone
  };
  struct Removal {
    znodes::RemovedReplica replica;
    Step step = Step::pending;
    // The broker had a replica of a newer topic when this controller was elected. A controller that
    // ignores the records may have let it replace the log.
    bool may_be_replaced = false;
    // A distrusted log stays until the leader has accepted its role, because it may have failed.
    BrokerId confirmed_leader{};
  };

  // Returns nullptr if the broker still has to delete the log of an earlier topic of this name.
  Removal* add(BrokerId broker, const TopicPartition& tp, LeaderEpoch leader_epoch,
               znodes::Distrust distrust = znodes::Distrust::none);
  Removal* find_distrusted(BrokerId broker, const TopicPartition& tp);
  void end_distrust_of_deleted_topics();
  void release(BrokerId broker, const TopicPartition& tp);
  void forget(BrokerId broker, const TopicPartition& tp);
  bool is_assigned(BrokerId broker, const TopicPartition& tp) const;
  bool is_obsolete(BrokerId broker, const TopicPartition& tp, const Removal& removal) const;
  bool is_trusted_again(BrokerId broker, const TopicPartition& tp, znodes::Distrust distrust) const;
  bool may_have_last_copy(BrokerId broker, const TopicPartition& tp, const Removal& removal) const;

  Picture& picture_;
  Outbox& outbox_;
  std::map<BrokerId, std::map<TopicPartition, Removal>> removals_;

  // The state of the current event. These fields are empty between events.
  std::set<std::pair<BrokerId, std::string>> changed_;  // the records to write, by broker and topic
  std::vector<TopicPartition> released_;
};

}  // namespace quokka
