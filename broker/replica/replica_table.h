// The partitions of which this broker has a replica, and the controller's changes to them. Lookups are any thread's; changes come one at a time.
#pragma once

#include <array>
#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "broker/replica/partition.h"
#include "broker/replica/partition_role.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/mutex.h"
#include "protocol/base/per_loop.h"

namespace quokka {

// Copies partitions from their leaders. Any thread.
class Fetchers {
 public:
  virtual ~Fetchers() = default;
  // Fetches from `leader` until unfollow, or follow with another leader.
  virtual void follow(PartitionPtr partition, BrokerId leader) = 0;
  virtual void unfollow(const TopicPartition& partition) = 0;
};

class ReplicaTable {
 public:
  struct Ports {
    LogDirectories& directories;
    IsrProposals& proposals;
    Fetchers& fetchers;
    Loop& clock;
    Registry& metrics;
  };
  using ConfigOf = std::function<LogConfigPtr(const std::string& topic)>;

  ReplicaTable(BrokerId self, Duration replica_lag_max, Ports ports, ConfigOf config_of);

  // --- Any thread. nullptr if this broker has no replica of it, or it is offline.
  PartitionPtr find(std::string_view topic, PartitionIndex partition) const;
  // The replica is assigned to this broker but its directory is offline.
  bool is_offline(const TopicPartition& partition) const;
  std::vector<PartitionPtr> all() const;
  // Logs the changes of this broker's partitions that a controller of Apache Kafka made between the two views.
  void log_observed_changes(const ClusterView& before, const ClusterView& after, const std::vector<TopicPartition>& changed);
  ControlNews& control_news() { return surroundings_.control_news; }
  MirroredTopics& mirrors() { return surroundings_.mirrors; }
  AckHold& ack_hold() { return surroundings_.ack_hold; }
  // An isolated minority does not name leaders or coordinators for a while, because its clients would not ask another broker as long as it responds.
  void set_withholds_metadata(bool withholds) { withholds_metadata_ = withholds; }
  bool withholds_metadata() const { return withholds_metadata_; }
  // Kafka's numbers about all of them.
  void collect(MetricSink& sink) const;

  // The id in the logs of a topic, given the transaction that created its znode. Zero: there is no log of it, or none has an id.
  TopicId topic_id_of_logs(const std::string& topic, int64_t created, const std::vector<PartitionIndex>& partitions) const;

  // --- Control requests: one caller at a time, on a pool thread (logs are created).
  struct RoleChange {
    TopicPartition partition;
    TopicId topic_id;  // zero if the topic has none
    BrokerEpoch registration{-1};  // the life of this broker that the controller speaks to; -1 if the request does not say
    PartitionRole role;
    int64_t topic_created = -1;  // czxid of the topic's znode; -1 if the controller does not tell it, as Kafka's does not
  };
  // LeaderAndIsr. One error for each change, in order: NONE, STALE_CONTROLLER_EPOCH (an epoch that is not newer than what the replica knows),
  // INCONSISTENT_TOPIC_ID (a late word about a topic that is no longer there), UNKNOWN_TOPIC_OR_PARTITION (not assigned here), KAFKA_STORAGE_ERROR. A
  // log with another topic id is kept if the topic is the same, and set aside as a stray if it was deleted and created again (H28; KAFKA-14616).
  //
  // If a write to the log is blocked, the new role is postponed, and the result is NONE. The replica ends its current role at once, unless it stays
  // the leader in the next epoch. A log that would have to be created, opened or first removed on a disk that hangs yields KAFKA_STORAGE_ERROR, and
  // the controller repeats the role after the disk has recovered.
  std::vector<ErrorCode> become(const std::vector<RoleChange>& changes);
  bool is_role_postponed(const TopicPartition& partition) const { return postponed_roles_.contains(partition); }
  // Any thread.
  bool has_postponed_roles() const { return has_postponed_roles_; }
  // Applies the postponed roles whose logs are no longer blocked, and returns them. A newer role or a StopReplica discards a postponed one.
  std::vector<RoleChange> apply_postponed_roles();
  // A log directory has ceased to hang. Its followers resume, and its postponed removals are performed.
  void on_disk_recovered();
  // UpdateMetadata, from which a follower learns that it has joined the ISR, and a leader which replicas are on full disks.
  void on_states(const std::vector<TopicView>& topics);
  // StopReplica. `leader_epoch` -1 is none given, -2 that of a topic which is deleted or gone. Errors: FENCED_LEADER_EPOCH, KAFKA_STORAGE_ERROR.
  // `outage_while_away` is the partition's outage epoch if the replica was removed while this broker was down. If that outage followed the log's last
  // record, the log may be the only copy of some records, so it is set aside instead. So is any log with records during an unconfirmed restore,
  // or if `state`, from this broker's metadata, has no leader or fewer than min.insync.replicas other replicas with all committed records.
  // On a disk that hangs, the replica stops, the removal of its log is postponed, and the result is KAFKA_STORAGE_ERROR.
  ErrorCode stop(const TopicPartition& partition, LeaderEpoch leader_epoch, bool remove_log, std::optional<LeaderEpoch> outage_while_away = std::nullopt,
                 const std::optional<PartitionView>& state = std::nullopt);
  // Returns true if a StopReplica that names a topic id does not mean the log that this broker has: the log belongs to another topic, or has records
  // from after the removal in `leader_epoch`. A recorded removal can be that old, for example in a restored ZooKeeper.
  bool has_other_log(const TopicPartition& partition, const TopicId& topic_id, LeaderEpoch leader_epoch) const;
  // AlterReplicaLogDirs. Moves the replica to another log directory while it is used (LogMoves). For a replica that is not here yet, the directory is
  // remembered, and the replica is created there. Errors: REPLICA_NOT_AVAILABLE then, or UNKNOWN_TOPIC_OR_PARTITION unless `exists`;
  // LOG_DIR_NOT_FOUND, KAFKA_STORAGE_ERROR (the directory or the replica is offline), INVALID_TOPIC_EXCEPTION.
  ErrorCode move(const TopicPartition& name, const std::string& directory, bool exists);
  // The topic's settings changed.
  void reconfigure(const std::string& topic, const LogConfigPtr& config);
  // A directory failed: its partitions are served no more.
  void on_directory_offline(const std::vector<TopicPartition>& partitions);

  // This broker's registration has ended although it runs. Leaders refuse records until the controller has given or confirmed their role in a later one.
  // The controller may have spoken to that one already.
  void on_registration_lost(BrokerEpoch registration);

  // The registered brokers, whenever they change.
  void on_live_brokers(const BrokerViews& brokers);

  // Every half of replica.lag.time.max.ms: replicas that lag leave the in-sync sets.
  void on_tick();

 private:
  // The reasons to set a removed replica's log aside. See stop().
  struct Removal {
    std::optional<LeaderEpoch> outage_while_away;
    bool is_needed = false;
    bool topic_stays = false;
  };
  ErrorCode remove_stopped_log(const TopicPartition& name, const Removal& removal);
  struct Hash {
    using is_transparent = void;
    size_t operator()(std::string_view topic, PartitionIndex p) const { return std::hash<std::string_view>()(topic) * 31 + static_cast<size_t>(p.value); }
    size_t operator()(const TopicPartition& tp) const { return (*this)(tp.topic, tp.partition); }
    size_t operator()(const std::pair<std::string_view, PartitionIndex>& tp) const { return (*this)(tp.first, tp.second); }
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(const TopicPartition& a, const TopicPartition& b) const { return a == b; }
    bool operator()(const std::pair<std::string_view, PartitionIndex>& a, const TopicPartition& b) const {
      return a.first == b.topic && a.second == b.partition;
    }
    bool operator()(const TopicPartition& a, const std::pair<std::string_view, PartitionIndex>& b) const { return (*this)(b, a); }
  };
  struct Shard {
    mutable ReadMostlyMutex mutex;
    // A null pointer marks an offline replica.
    std::unordered_map<TopicPartition, PartitionPtr, Hash, Equal> partitions GUARDED_BY(mutex);
  };

  static constexpr size_t kShards = 16;
  Shard& shard_of(std::string_view topic, PartitionIndex partition) const;
  size_t offline_count() const;
  void put(const TopicPartition& name, PartitionPtr partition);
  void erase(const TopicPartition& name);
  // The controller spoke to an earlier registration of this broker.
  bool is_late(const RoleChange& change) const;
  Result<PartitionLogPtr> log_for(const RoleChange& change);
  Result<PartitionLogPtr> create_log(const RoleChange& change);
  Result<PartitionPtr> find_or_create(const RoleChange& change);
  // Whether a log with another topic id belongs to the topic that the controller speaks of.
  bool is_same_topic(const RoleChange& change, const std::optional<PartitionMetadata>& of_log) const;
  // Keeps the log for a topic whose id was replaced, or sets it aside if its topic is gone.
  Status resolve_other_id(const RoleChange& change, const PartitionLogPtr& log);
  // The same for a log that is offline because of `damage`: it stays so if it is the topic's.
  Status resolve_offline_log(const RoleChange& change, const Error& damage);
  // INCONSISTENT_TOPIC_ID, STALE_CONTROLLER_EPOCH, or the table holds no replica of another topic id.
  ErrorCode reconcile_topic_id(const RoleChange& change);
  // Creates the directories of new logs together if a request brings many of them.
  void prepare_logs(const std::vector<RoleChange>& changes);
  ErrorCode become_one(const RoleChange& change);
  ErrorCode apply_role(const PartitionPtr& partition, const RoleChange& change);
  void postpone_role(Partition& partition, const RoleChange& change);
  // Removes the log if a StopReplica could not, because its log directory hung. If the directory still hangs, the removal is postponed again.
  void finish_postponed_removal(const TopicPartition& name);
  void discard_postponed_role(const TopicPartition& name);
  // The leader epoch of the replica's latest role, which may be postponed.
  LeaderEpoch given_epoch(const Partition& partition) const;

  Partition::Surroundings surroundings_;
  Fetchers& fetchers_;
  const ConfigOf config_of_;
  mutable std::array<Shard, kShards> shards_;
  std::atomic<int64_t> registration_{-1};  // the latest that a controller spoke to since one was lost
  using LiveBrokers = std::shared_ptr<const std::vector<BrokerId>>;
  LiveBrokers live_brokers() const EXCLUDES(live_mutex_);
  static constexpr size_t kPreparedTogether = 32;  // fewer new logs are synced one by one, so that nothing else waits for a whole file system
  static constexpr size_t kWishedDirectoriesMax = 100'000;
  std::map<TopicPartition, std::string> wished_directories_;  // of replicas that are not here yet; of control requests
  // Control requests own these two maps. They have at most one entry for each log.
  std::map<TopicPartition, RoleChange> postponed_roles_;
  std::map<TopicPartition, Removal> postponed_removals_;
  std::atomic<bool> has_postponed_roles_{false}, withholds_metadata_{false};
  mutable Mutex live_mutex_;
  LiveBrokers live_ GUARDED_BY(live_mutex_);  // null until told: then all count as live
};

}  // namespace quokka
