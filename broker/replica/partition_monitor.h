// Implements Partition: a monitor around the log and the core of its role. Only partition.cc and
// partition_offsets.cc include it.
//
// Work that may wait for a disk is planned under the lock and done outside. A request is parked in
// the same hold of the lock that checked its condition, and is notified after unlocking. While this
// broker follows, PartitionFollower appends to the log and truncates it.
#pragma once

#include <map>
#include <variant>

#include "broker/producer/hand_over.h"
#include "broker/producer/leader_fence.h"
#include "broker/replica/append_admission.h"
#include "broker/replica/held_acks.h"
#include "broker/replica/lagging_followers.h"
#include "broker/replica/partition.h"
#include "broker/replica/partition_follower.h"
#include "broker/replica/replica_control.h"

namespace quokka {

class PartitionMonitor final : public Partition,
                               public ReplicaControl,
                               public std::enable_shared_from_this<PartitionMonitor> {
 public:
  PartitionMonitor(TopicPartition name, TopicId topic_id, PartitionLogPtr log,
                   Surroundings& surroundings);

 private:
  struct NoRole {};
  // See RoleState::Role::deferred_leader.
  struct DeferredLeader {
    PartitionRole role;
    std::optional<MonoTime> until{};  // nullopt if it waits without a time limit
    FullReplicas full{};
  };
  struct Leadership {
    Leader core;
    bool reassigning;
    std::shared_ptr<const std::atomic<bool>> is_stamp_pending;
    LaggingFollowers lagging{};
    bool is_isolated = false, redirects_consumers = false;  // see on_isolation()
  };

  // Work to perform after the lock is released.
  struct Afterwards {
    std::optional<IsrProposal> proposal;
    ReleasedRequests released;
    bool flush = false;
    bool stores_record = false;
    std::optional<MonoTime> end_holds_at;
  };

  ReplicaControl& control() override { return *this; }
  PartitionFollower& follower() override { return follower_; }
  Result<bool> take_role(const PartitionRole& role) override EXCLUDES(*log_->mutex);
  void confirm_role(BrokerEpoch registration) override EXCLUDES(*log_->mutex);
  void suspend_role() override EXCLUDES(*log_->mutex);
  void on_registration_lost() override EXCLUDES(*log_->mutex);
  bool step_down(BrokerId leader, LeaderEpoch epoch) override EXCLUDES(*log_->mutex);
  void on_isolation(const BrokerIsolation& isolation) override EXCLUDES(*log_->mutex);
  bool hold_acks(MonoTime until, AckCallback replicated) override EXCLUDES(*log_->mutex);
  void stop(ErrorCode for_waiters) override EXCLUDES(*log_->mutex);
  LeaderEpoch leader_epoch() const override EXCLUDES(*log_->mutex);
  void set_config(LogConfigPtr config) override EXCLUDES(*log_->mutex);
  Standing standing(BrokerId replica) const override EXCLUDES(*log_->mutex);
  void on_live_brokers(const std::vector<BrokerId>& live) override EXCLUDES(*log_->mutex);
  void on_full_replicas(const FullReplicas& full) override EXCLUDES(*log_->mutex);
  LogConfigPtr config() const override EXCLUDES(*log_->mutex);
  Result<AppendPermit> permit_append(int16_t acks, const std::optional<ProducerBatch>& batch,
                                     bool is_backlogged,
                                     const std::optional<ProducerBatch>& rejected_early) override
      EXCLUDES(*log_->mutex);
  void append_together(std::span<Append* const> appends) override EXCLUDES(*log_->mutex);
  Status append_mirrored(LeaderEpoch epoch, Mirrored kind,
                         const std::function<Status(Log&)>& append) override EXCLUDES(*log_->mutex);
  Result<std::optional<TransactionGuard>> begin_verification(const ProducerBatch& batch) override
      EXCLUDES(*log_->mutex);
  Result<std::vector<ProducerEntry>> producers() const override EXCLUDES(*log_->mutex);
  Result<ReadAnswer> read(const Read& read) override EXCLUDES(*log_->mutex);
  std::vector<InSyncFollower> holders(Offset offset) const override EXCLUDES(*log_->mutex);
  bool park(const FetchWaiterPtr& waiter, Isolation isolation, Offset end,
            LeaderEpoch current_leader_epoch) override EXCLUDES(*log_->mutex);
  Result<OffsetView> offsets(LeaderEpoch current_leader_epoch, bool leader_only) const override
      EXCLUDES(*log_->mutex);
  Result<TimestampSearch> plan_timestamp_search(LeaderEpoch current_leader_epoch, bool leader_only,
                                                std::optional<int64_t> timestamp) const override
      EXCLUDES(*log_->mutex);
  Result<SegmentTimes> segment_times(bool leader_only) const override EXCLUDES(*log_->mutex);
  Result<EpochEnd> end_of_epoch(LeaderEpoch current_leader_epoch, LeaderEpoch asked,
                                bool leader_only) const override EXCLUDES(*log_->mutex);
  Result<Offset> delete_records(Offset before) override EXCLUDES(*log_->mutex);
  Result<Offset> low_watermark(Offset target, const FetchWaiterPtr& waiter) override
      EXCLUDES(*log_->mutex);
  void on_isr_written(const IsrProposal& proposal, ProposalOutcome outcome,
                      std::optional<CommittedPartitionState> answer) override
      EXCLUDES(*log_->mutex);
  void on_tick() override EXCLUDES(*log_->mutex);
  State state() const override EXCLUDES(*log_->mutex);
  RoleState role_state(const PartitionLog& locked) const override REQUIRES(*locked.mutex);
  Status raise_log_start(LeaderEpoch epoch, Offset offset) override EXCLUDES(*log_->mutex);
  Status insist_on_waiting(LeaderEpoch epoch) override EXCLUDES(*log_->mutex);
  bool end_deferral_if(const std::function<bool(const RoleState&)>& is_due) override
      EXCLUDES(*log_->mutex);

  // Every change of the role goes through here. Parked requests fail with `for_waiters`, unless the
  // next role is a leadership.
  template <class Role>
  void change_role(Role next, Afterwards& after,
                   ErrorCode for_waiters = ErrorCode::NOT_LEADER_OR_FOLLOWER)
      REQUIRES(*log_->mutex);
  // These return nullptr in other roles. The role can change during a write to the log.
  Leadership* leadership() REQUIRES(*log_->mutex) { return std::get_if<Leadership>(&role_); }
  DeferredLeader* deferred() REQUIRES(*log_->mutex) { return std::get_if<DeferredLeader>(&role_); }
  Leader* leading() REQUIRES(*log_->mutex) { return leadership() ? &leadership()->core : nullptr; }
  const Leader* leading() const REQUIRES(*log_->mutex) {
    const auto* const current = std::get_if<Leadership>(&role_);
    return current ? &current->core : nullptr;
  }

  // Makes the log report its flushes to this partition.
  void attach() EXCLUDES(*log_->mutex);
  bool make_leader(const PartitionRole& role, Afterwards& after) REQUIRES(*log_->mutex);
  bool make_follower(const PartitionRole& role, Afterwards& after) REQUIRES(*log_->mutex);
  std::optional<DeferredLeader> defer_if_unsure(const PartitionRole& role) REQUIRES(*log_->mutex);
  void start_leading(const PartitionRole& role, Afterwards& after) REQUIRES(*log_->mutex);
  Status raise_log_start(Offset offset, Afterwards& after) REQUIRES(*log_->mutex);
  Leader::Settings leader_settings(const LogConfig& config) const;
  AppendAdmission::Facts admission_facts(LeaderEpoch epoch) const REQUIRES(*log_->mutex);
  Result<Appended> add(Append& append, WallTime now, AppendRun& run) REQUIRES(*log_->mutex);
  // Parks the callback of an appended batch, unless it can be acknowledged at once.
  void await_ack(Append& append, Afterwards& after) REQUIRES(*log_->mutex);
  void record_ack_epoch(Afterwards& after) REQUIRES(*log_->mutex);
  void on_ack_epoch_recorded() EXCLUDES(*log_->mutex);
  // Runs when a timer of HeldAcks expires.
  void end_holds() EXCLUDES(*log_->mutex);
  Result<std::optional<Offset>> check_sender(const Append& append) REQUIRES(*log_->mutex);
  void check_purges(const Read& read, ReadAnswer& answer) REQUIRES(*log_->mutex);
  void update_purge_limit() REQUIRES(*log_->mutex);
  ErrorCode check_epoch(LeaderEpoch asked) const REQUIRES(*log_->mutex);
  ErrorCode check_readable(LeaderEpoch current_leader_epoch, bool leader_only) const
      REQUIRES(*log_->mutex);
  Result<OffsetView> view_offsets(LeaderEpoch current_leader_epoch, bool leader_only) const
      REQUIRES(*log_->mutex);
  Offset end_for(Isolation isolation) const REQUIRES(*log_->mutex);
  void collect(const Leader::Effects& effects, Afterwards& after) REQUIRES(*log_->mutex);
  void on_log_grown(Afterwards& after) REQUIRES(*log_->mutex);
  void collect_acks(Afterwards& after) REQUIRES(*log_->mutex);
  void want_flush(Afterwards& after) REQUIRES(*log_->mutex);
  void on_flushed() EXCLUDES(*log_->mutex);
  void perform(Afterwards after) EXCLUDES(*log_->mutex);

  Surroundings& surroundings_;

  BrokerId leader_id_ GUARDED_BY(*log_->mutex);
  LeaderEpoch leader_epoch_ GUARDED_BY(*log_->mutex);
  LeaderEpoch successor_epoch_ GUARDED_BY(*log_->mutex);  // set only after step_down()
  std::variant<NoRole, Follower, DeferredLeader, Leadership> role_ GUARDED_BY(*log_->mutex);
  Follower* following_ GUARDED_BY(*log_->mutex) = nullptr;  // into role_, shared with follower_
  // The registration in which the controller last gave or confirmed the role; -1 if unknown.
  BrokerEpoch role_registration_ GUARDED_BY(*log_->mutex);
  bool is_confirmed_ GUARDED_BY(*log_->mutex) = false;  // that registration was not lost
  std::vector<BrokerId> adding_ GUARDED_BY(*log_->mutex);
  mutable MirroredTopics::Cache mirror_ GUARDED_BY(*log_->mutex);
  AppendAdmission admission_ GUARDED_BY(*log_->mutex);
  HandOver hand_over_ GUARDED_BY(*log_->mutex);
  LeaderFence fence_ GUARDED_BY(*log_->mutex);
  ParkedRequests parked_ GUARDED_BY(*log_->mutex);
  int pending_records_ GUARDED_BY(*log_->mutex) = 0;  // writes that record_ack_epoch() has begun
  HeldAcks held_acks_ GUARDED_BY(*log_->mutex);
  PartitionFollower follower_;
};

}  // namespace quokka
