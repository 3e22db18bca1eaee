// Decides, for one partition that this broker leads, who is in sync and what is committed. Performs nothing: no log, no network, no clock. PURE.
//
// The rules are Kafka 3.9's in ZooKeeper mode: KIP-497 (the controller writes the in-sync set, one proposal in flight), KIP-841 and KIP-903
// (who may join), KAFKA-15583 (the high watermark stands still while the in-sync set is below min.insync.replicas).
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "broker/replica/follower_progress.h"
#include "protocol/base/guard.h"
#include "protocol/base/ids.h"
#include "protocol/base/space_level.h"
#include "protocol/base/time.h"

namespace quokka {

// What the controller has agreed to, as LeaderAndIsr or an AlterPartition answer brought it.
struct CommittedPartitionState {
  LeaderEpoch leader_epoch{0};
  PartitionEpoch partition_epoch{0};
  std::vector<BrokerId> isr;
  bool recovering = false;  // unclean leader whose first in-sync set has not been written yet (KIP-704)
  // The controller may elect replicas outside the ISR (KIP-966), so nothing is committed until it has ended their eligibility.
  bool has_eligible = false;
  Offset shared_end{};  // see Eligibility
  // The leader has rewritten the state znode, so ZooKeeper has a later epoch than `partition_epoch`. The next proposal fails, and the
  // leader then asks the controller for that epoch with a withdrawal.
  bool is_rewritten = false;
};

// A change of the in-sync set for the controller (AlterPartition), tagged with the epochs it was proposed under.
struct IsrProposal {
  LeaderEpoch leader_epoch;
  PartitionEpoch partition_epoch;
  std::vector<BrokerId> isr;             // in the order the controller stores it
  std::vector<BrokerEpoch> broker_epochs;  // of isr, index by index; -1 not known (KIP-903)
  std::optional<size_t> joining;         // of isr: who is not in the controller's set yet
  bool may_be_written = false;           // it was sent before, and its answer is not known
  int32_t min_insync_replicas = 0;       // an ISR of this size ends the eligibility of other replicas
  Offset shared_end{};                   // the log end offset, or -1 if `receivers` is not reported
  std::vector<BrokerId> receivers{};     // see Eligibility
  bool is_for_cut = false;               // It removes followers because of the `cut_lag_max` of Leader::on_tick().
  // The controller has rejected the proposal, but an earlier copy of it may still arrive there. The leader now asks only for a later
  // partition epoch, which invalidates that copy.
  bool is_withdrawn = false;
  // The joining broker's epoch if `broker_epochs` lacks it. It comes from the metadata, or else from ZooKeeper before the first attempt.
  BrokerEpoch registration{};
  MonoTime fetched_at{};  // the time of the fetch with which the joining replica caught up

  // Sent again it is the same.
  bool operator==(const IsrProposal& other) const {
    return leader_epoch == other.leader_epoch && partition_epoch == other.partition_epoch && isr == other.isr && broker_epochs == other.broker_epochs && joining == other.joining &&
           shared_end == other.shared_end && receivers == other.receivers;
  }
};

// How a proposal ended. Kafka's leader takes a pending set back only when told that nothing was applied.
enum class ProposalOutcome {
  done,         // the answer carries the new state
  not_applied,  // INELIGIBLE_REPLICA, OPERATION_NOT_ATTEMPTED: this copy changed nothing
  superseded,   // FENCED_LEADER_EPOCH, INVALID_UPDATE_VERSION and their like: newer truth is on its way by LeaderAndIsr; keep what is pending,
                // but send the addition again after a withdrawal, and a withdrawal once after a rewrite
  failed,       // any other error of the partition: sent again as what is unknown
  unknown,      // lost answer, NOT_CONTROLLER in a response: the same proposal is to be sent again
  not_sent,     // This attempt did not leave the broker. The proposal is sent again.
};

class Leader {
 public:
  struct Settings {
    Duration replica_lag_max;       // replica.lag.time.max.ms
    int32_t min_insync_replicas = 1;
    bool durable = false;            // flush.messages=1: of this log only what is on the device counts, as of the followers', who ask from there on
  };
  struct Start {
    BrokerId self;
    CommittedPartitionState committed;
    std::vector<BrokerId> replicas;  // assignment, preferred leader first
    Offset log_end;                  // also the start offset of this leader epoch
    Offset high_watermark;
    Offset synced_end{0};            // everything below is on the device
    bool awaits_stamp = false;       // Nothing is committed before on_stamp_stored().
  };
  struct Effects {
    std::optional<IsrProposal> propose;    // ask the controller, then answer through on_isr_written
    std::optional<Offset> high_watermark;  // publish; parked produces and fetches up to it may wake
    std::optional<IsrUpdate> isr_update = {};

    bool operator==(const Effects&) const = default;
  };

  // The high watermark waits at least this long for the next fetch of a follower that is about to join the ISR.
  static constexpr Duration kJoinPatienceMin = Duration::seconds(5);

  Leader(const Start& start, Settings settings, MonoTime now);
  // This broker led the partition before under an older epoch: what it knows of the lives of brokers counts on. Where their logs end does not, for
  // another leader may have had them truncate meanwhile; each follower tells it anew.
  void remember_brokers(const Leader& before);

  // Records were appended; `log_end` is the end after them.
  Effects on_appended(Offset log_end, MonoTime now);
  // A flush ended: everything below `synced_end` is on the device.
  Effects on_synced(Offset synced_end, MonoTime now);
  // A follower asked for records from `fetch_offset` on: it has all before it. A fetch that is answered with a diverging epoch must not be reported
  // here (KAFKA-13141). One of an earlier life of the broker, by its epoch, does not count: the log may have lost its end since (KIP-903).
  Effects on_follower_fetch(const ReplicaFetch& fetch, MonoTime now);
  // `answer` is set exactly with `done`.
  Effects on_isr_written(const IsrProposal& proposal, ProposalOutcome outcome, const std::optional<CommittedPartitionState>& answer,
                         MonoTime now);
  // Every replica_lag_max / 2: replicas that lag leave the in-sync set.
  // While acks=1 waits because of a network cut, so do those that have not fetched for `cut_lag_max`.
  Effects on_tick(MonoTime now, std::optional<Duration> cut_lag_max = std::nullopt);
  // The TermStamp of the role is on disk. The next event advances the high watermark.
  void on_stamp_stored() { awaits_stamp_ = false; }
  Effects on_settings(Settings settings, MonoTime now);
  // The brokers that are registered, ascending. A replica on another one neither joins nor holds the high watermark back (KAFKA-15021).
  Effects on_live_brokers(const std::vector<BrokerId>& live, MonoTime now);
  // The replicas on full disks, as the controller has published them. A follower that has less room than the leader leaves the ISR as soon as it
  // lacks a record, and stays out, unless min.insync.replicas needs it.
  Effects on_full_replicas(FullReplicas full, MonoTime now);
  // Retention or DeleteRecords moved the log's start past the high watermark (H20).
  Effects on_log_start(Offset log_start);

  const CommittedPartitionState& committed() const { return committed_; }
  const std::vector<BrokerId>& replicas() const { return replicas_; }
  Offset high_watermark() const { return high_watermark_; }
  Offset epoch_start() const { return epoch_start_; }
  // True if the follower must get no records yet, because an election after a crash of this broker would not wait for it.
  bool withholds_from(BrokerId follower) const;
  bool has_enough_replicas() const { return static_cast<int32_t>(committed_.isr.size()) >= effective_min_isr(); }
  // The same for what is committed already: members about to join have it too.
  bool had_enough_replicas() const;
  // One less, and there are too few.
  bool has_just_enough_replicas() const { return static_cast<int32_t>(committed_.isr.size()) == effective_min_isr(); }
  // True if only followers with full disks can commit new records.
  bool followers_lack_space() const;
  bool is_fuller(BrokerId follower) const { return level_of(full_, follower) > level_of(full_, self_); }
  // True if `replica` is assigned; its fetches count.
  bool is_replica(BrokerId replica) const { return followers_.contains(replica); }
  // The smallest log start among this log (`log_start`) and the live followers: what DeleteRecords waits for.
  Offset low_watermark(Offset log_start) const;
  // The lowest log end offset in the ISR, including members about to join. It is -1 until all of
  // them have fetched in this leader epoch without diverging.
  Offset isr_end() const;
  // Members of the in-sync set whose logs hold `offset`.
  std::vector<InSyncFollower> holders(Offset offset) const;
  // Assigned replicas that are not in the in-sync set.
  std::vector<OutOfSyncFollower> absent() const;
  int32_t effective_min_isr() const;
  // True if the replica is in the ISR, or if its addition is in flight.
  bool in_maximal_isr(BrokerId id) const;
  // True if the follower has already fetched with a later broker epoch than `epoch`. A fetch with `epoch` was then sent before a restart.
  bool is_outdated(BrokerId follower, BrokerEpoch epoch) const;
  bool has_proposal_in_flight() const { return pending_.has_value(); }

 private:
  // Tracks whether a follower outside the ISR is among the stored Eligibility::receivers.
  enum class Sharing {
    none,
    waits,         // The follower gets no records until the controller lists it.
    has_received,  // The follower already has records. A sole leader commits nothing until the controller lists it.
    recorded,
  };
  struct Follower {
    Offset log_end{-1};
    Offset log_start{-1};
    BrokerEpoch broker_epoch;
    MonoTime last_caught_up;         // it had everything that was there at this time
    Offset leader_end_at_last_fetch{-1};
    MonoTime last_fetch;
    bool live = true;
    MonoTime refused_until;          // the controller does not take it now: it shuts down, or began another life
    std::optional<MonoTime> absent_since{};  // while it is not in the in-sync set
    MonoTime quiet_until{};
    MonoTime active_until{};  // Until then, further fetches are expected.
    Sharing sharing = Sharing::none;
  };

  // How long a replica that the controller refused is left alone, unless it begins another life before.
  static constexpr Duration kRefusalPause = Duration::seconds(1);

  bool is_eligible(BrokerId id, const Follower& follower, MonoTime now) const {
    return (follower.live || !guard_on("H16 b")) && now >= follower.refused_until && !(is_fuller(id) && has_enough_replicas()) && !withholds_from(id);
  }
  bool in_isr(BrokerId id) const;
  bool names_receivers() const { return committed_.shared_end.value >= 0 && committed_.isr.size() == 1; }
  bool has_follower_in(Sharing sharing) const;
  void note_sharing(BrokerId id, Follower& follower, MonoTime now);
  void credit_quiet_followers(MonoTime now);
  void note_absent(MonoTime now);
  bool is_caught_up(const Follower& follower, MonoTime now) const;
  bool may_have_died(const Follower& follower, MonoTime now) const;
  std::optional<Offset> advance_high_watermark(MonoTime now);
  // Removes full followers, or else updates the Eligibility.
  std::optional<IsrProposal> adjust_isr(MonoTime now);
  std::optional<IsrProposal> update_eligibility(MonoTime now);
  std::optional<IsrProposal> propose(std::vector<BrokerId> isr, std::optional<size_t> joining);

  const BrokerId self_;
  Settings settings_;
  const std::vector<BrokerId> replicas_;
  CommittedPartitionState committed_;
  std::optional<IsrProposal> pending_;      // at most one in flight
  std::map<BrokerId, Follower> followers_;  // the assigned ones but self
  FullReplicas full_;
  Offset epoch_start_;
  Offset log_end_;
  Offset synced_end_;
  Offset high_watermark_;
  bool awaits_stamp_;
};

}  // namespace quokka
