// Decides when the work of each tiered replica runs.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>

#include "broker/remote/byte_budget.h"
#include "broker/remote/store_monitor.h"
#include "broker/remote/tiered_partition.h"
#include "broker/remote/upload_throttle.h"
#include "broker/replica/replica_table.h"
#include "broker/subsystem/ports.h"

namespace quokka {

// Keeps a TieredPartition for each tiered replica, and runs at most one task of it at a time: once
// per interval, and at once after a change of its leader or configs. Partitions take turns with
// their transfers, one segment each, within the copy quota. TieringSubsystem owns it and calls it
// on the coordination loop. Any thread may call the const methods.
class TierScheduler final : public TieringStatus {
 public:
  TierScheduler(TierContext& context, const RemotePorts& ports, ReplicaTable& replicas,
                StoreMonitor& monitor, ByteBudget copy_quota)
      : context_(context),
        ports_(ports),
        replicas_(replicas),
        monitor_(monitor),
        copy_quota_(copy_quota) {}

  void poll();
  void set_copy_rate(int64_t bytes_per_second) { copy_quota_.set_rate(bytes_per_second); }
  // Starts no more tasks, and calls `done` when none is running.
  void stop(Task done);

  // The deferred leaders that have waited long enough for the store.
  std::vector<PartitionPtr> overdue_leaders() const;
  // The sums of TieredPartition::held_records() by topic.
  std::map<std::string, ExpiredRecords> held_records() const;
  // Returns the topics whose leaders here have not counted those under their current configs.
  std::set<std::string> uncounted_topics() const;
  // Returns nullptr until a poll has seen the replica.
  TieredPartitionPtr tiered(const Partition& partition) const;

  StoreStatus store() const override { return monitor_.status(); }
  std::optional<PartitionTiering> find(const TopicPartition& partition) const override;
  std::vector<PartitionTiering> partitions() const override;
  std::optional<Error> topic_deletion_error() const override;
  bool rejects_append(const TopicPartition& partition, MonoTime now) const override {
    return throttle_.rejects(partition, now);
  }
  Duration charge_append(const TopicPartition& partition, int64_t bytes,
                         MonoTime now) const override {
    return throttle_.charge(partition, bytes, now);
  }
  void set_topic_deletion_error(std::optional<Error> error);

 private:
  struct Slot {
    explicit Slot(TieredPartitionPtr partition) : tiered(std::move(partition)) {}

    const TieredPartitionPtr tiered;
    bool is_running = false;
    std::optional<int64_t> queued_bytes;  // set while it is in `transfer_queue_`
    int failures = 0;
    MonoTime due;
    // These are as of the beginning of its last upkeep.
    LeaderEpoch leader_epoch;
    LogConfigPtr config;
    bool had_store = false;
    bool was_unconfirmed = false;
  };
  using SlotPtr = std::shared_ptr<Slot>;

  SlotPtr slot_of(const TopicPartition& partition) const;
  std::vector<SlotPtr> all_slots() const;
  bool is_obsolete(const Slot& slot) const;
  PartitionTiering status_of(const Slot& slot) const;
  void update_throttle();
  void start_upkeep(const SlotPtr& slot);
  void start_transfers();
  // Returns false if the task has failed, or if the broker is stopping.
  bool end_task(Slot& slot, const Status& status);

  TierContext& context_;
  const RemotePorts ports_;
  ReplicaTable& replicas_;
  StoreMonitor& monitor_;
  ByteBudget copy_quota_;
  UploadThrottle throttle_;
  MonoTime throttle_due_;
  std::deque<SlotPtr> transfer_queue_;
  int tasks_ = 0, transfers_ = 0;  // that are running
  bool is_stopping_ = false;
  Task on_stopped_;

  mutable Mutex mutex_;  // No other lock is taken under it.
  std::map<TopicPartition, SlotPtr> slots_ GUARDED_BY(mutex_);
  std::optional<Error> topic_deletion_error_ GUARDED_BY(mutex_);
};

}  // namespace quokka
