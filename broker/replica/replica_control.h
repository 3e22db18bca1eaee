// The calls that drive a replica's role: from the controller, from replication and from tiered
// storage. Request handlers need only partition.h.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/replica/broker_isolation.h"
#include "broker/replica/leader.h"
#include "broker/replica/partition.h"
#include "broker/replica/partition_role.h"
#include "broker/replica/role_state.h"

namespace quokka {

// Sends ISR proposals to the controller. Any thread may call it. The responses arrive through
// ReplicaControl::on_isr_written.
class IsrProposals {
 public:
  virtual ~IsrProposals() = default;
  virtual void propose(std::shared_ptr<Partition> partition, IsrProposal proposal) = 0;
};

// Partition::control() returns it, and the partition owns it. Any thread may call it, but not under
// the partition lock.
class ReplicaControl {
 public:
  virtual ~ReplicaControl() = default;

  // --- Roles. One caller at a time: control requests run one after another.
  // The role is recorded only after the transition has succeeded (KAFKA-9769). Returns whether this
  // broker is a new leader, or follows anew. Fails with kWriteIsBlocked, and changes nothing, if a
  // write keeps the lock for more than a moment.
  static constexpr ErrorCode kWriteIsBlocked = ErrorCode::REQUEST_TIMED_OUT;
  virtual Result<bool> take_role(const PartitionRole& role) = 0;
  // The controller gave or confirmed the role in this registration of the broker; -1 if it does not
  // say in which.
  virtual void confirm_role(BrokerEpoch registration) = 0;
  // One more registration was lost. A role that was given or confirmed in a later one stays
  // confirmed.
  virtual void on_registration_lost() = 0;
  // A leader rejects records until the next confirm_role.
  virtual void suspend_role() = 0;
  // Ends the current role until the next take_role, because `leader` has been elected in a later
  // epoch. Requests get NOT_LEADER_OR_FOLLOWER with that leader. It does not wait for a blocked
  // write. Returns false if this replica knows that epoch already.
  virtual bool step_down(BrokerId leader, LeaderEpoch epoch) = 0;
  // A leader that `isolation` blocks fails its writes with NOT_LEADER_OR_FOLLOWER, until the next
  // call or role. While the isolation is recent, so do the fetches of consumers that have caught
  // up.
  virtual void on_isolation(const BrokerIsolation& isolation) = 0;
  // Prepares a planned leader change: until `until`, acks=1 waits for replication. Returns false if
  // the ISR has all records so far, or if this broker does not lead. Otherwise `replicated` is
  // called once, on any thread, when the ISR has those records or the hold has ended.
  virtual bool hold_acks(MonoTime until, AckCallback replicated) = 0;
  // Ends reads and appends after StopReplica or a failed directory. Parked requests get the error.
  virtual void stop(ErrorCode for_waiters) = 0;
  virtual void set_config(LogConfigPtr config) = 0;
  // `live` has the registered brokers, in ascending order.
  virtual void on_live_brokers(const std::vector<BrokerId>& live) = 0;
  // See Leader::on_full_replicas.
  virtual void on_full_replicas(const FullReplicas& full) = 0;

  // --- The ISR.
  virtual void on_isr_written(const IsrProposal& proposal, ProposalOutcome outcome,
                              std::optional<CommittedPartitionState> answer) = 0;
  // Must be called twice per replica.lag.time.max.ms.
  virtual void on_tick() = 0;

  // --- The role, for tiered storage (PartitionTier). A method with a leader epoch fails with
  // role_has_changed() if the replica no longer has its role of that epoch.
  // `locked` is *log(), whose lock the caller holds so that it sees the role and the log together.
  virtual RoleState role_state(const PartitionLog& locked) const REQUIRES(*locked.mutex) = 0;
  // Raises a leader's log start offset, at most to the high watermark.
  virtual Status raise_log_start(LeaderEpoch epoch, Offset offset) = 0;
  // Makes a deferred leader wait without a time limit.
  virtual Status insist_on_waiting(LeaderEpoch epoch) = 0;
  // Pool. Makes a deferred leader lead if `is_due`, which runs under the lock. Returns whether it
  // did.
  virtual bool end_deferral_if(const std::function<bool(const RoleState&)>& is_due) = 0;
};

}  // namespace quokka
