// Makes the controller's decisions: leader elections, ISR changes and the removal of replicas. It
// performs no I/O. Each event (events.h) returns Effects (effects.h), which the runner completes
// before it delivers the next event. A core lives from the controller's election to its
// resignation. It also ends when a write fails the check of /controller_epoch.
//
// An event marks the partitions that it affects. Each marked partition is then decided from its
// current state, regardless of its history, so a missed, merged or repeated event does no harm.
//
// Picture holds the core's view of the cluster, and Outbox collects its requests to brokers. These
// parts have their own state and rules:
//
// - LogInquiries elects leaders by comparing the replicas' logs, after a power failure or when the
//   state in ZooKeeper is stale.
// - EligibleReplicas tracks the replicas outside the ISR that have every committed record.
// - TopicDeletions tracks the remaining replicas of topics that are being deleted.
// - OngoingReassignments drives partition reassignments.
// - RemovedReplicas tracks the logs that these two leave behind, until their brokers delete them.
// - RequestedElections runs the elections that clients, tools or the leader imbalance check
//   request.
// - Maintenance keeps leaderships away from suspects, from the brokers that an operator has named,
//   from the replicas that FullDisks lists, and from those that cannot use the object store.
// - SuspectedReplicas takes suspects out of ISRs.
// - ProposalFences invalidates the ISR proposals of Kafka and earlier releases.
//
// Only one thread at a time may call it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coord/controller/effects.h"
#include "coord/controller/eligible_replicas.h"
#include "coord/controller/events.h"
#include "coord/controller/log_inquiries.h"
#include "coord/controller/maintenance.h"
#include "coord/controller/ongoing_reassignments.h"
#include "coord/controller/outbox.h"
#include "coord/controller/picture.h"
#include "coord/controller/proposal_fences.h"
#include "coord/controller/removed_replicas.h"
#include "coord/controller/requested_elections.h"
#include "coord/controller/suspected_replicas.h"
#include "coord/controller/topic_deletions.h"
#include "protocol/base/time.h"

namespace quokka {

struct ControllerConfig {
  BrokerId id;
  bool auto_leader_rebalance = true;  // auto.leader.rebalance.enable
  int leader_imbalance_percent = 10;  // leader.imbalance.per.broker.percentage
  Duration leader_imbalance_check =
      Duration::seconds(300);  // leader.imbalance.check.interval.seconds
  Duration leader_imbalance_first_check = Duration::seconds(5);  // after the election
  bool delete_topics = true;                                     // delete.topic.enable
  EligibleReplicas::ConfiguredMinimum min_insync_replicas{};
};

// Metric values, named and counted as in Kafka.
struct ControllerCounts {
  size_t active_brokers = 0;
  size_t topics = 0;
  size_t partitions = 0;                   // partitions that have ever had a leader
  size_t offline_partitions = 0;           // of those, the ones without a live leader
  size_t preferred_replica_imbalance = 0;  // of those, the ones not led by the first replica
  size_t topics_to_delete = 0;
  size_t topics_ineligible_to_delete = 0;  // deletions that wait for an offline broker
  size_t unclean_leader_elections = 0;     // since this controller was elected
  size_t queued_events = 0;                // requests and timers that wait; set by the runner
};

class ControllerCore {
 public:
  explicit ControllerCore(ControllerConfig config) : config_(config) {}
  ControllerCore(const ControllerCore&) = delete;
  ControllerCore& operator=(const ControllerCore&) = delete;

  // ControllerElected must be the first event, and must be delivered only once.
  Effects handle(const ControllerEvent& event);

  const Picture& picture() const { return picture_; }
  // The partitions whose replicas are being queried for their log end offsets.
  const std::map<TopicPartition, LogInquiry>& inquiries() const { return inquiries_.all(); }
  // See LogInquiries::doubt_registrations(). It may be called at any time.
  void doubt_registrations(bool doubts) { inquiries_.doubt_registrations(doubts); }
  const znodes::Generation& generation() const { return inquiries_.generation(); }
  Replicas awaited_brokers() const { return inquiries_.awaited_brokers(); }
  // If this is true, the runner must deliver LogInquiryHalfOver after half of the waiting time.
  bool has_inquiries_to_end() const { return inquiries_.has_any_to_end(); }
  // If this is true, the runner must deliver PostponedMetadataDue soon.
  bool has_postponed_metadata() const { return outbox_.has_postponed(); }
  // Returns the offline brokers that block the deletion of the topic because they host replicas of
  // it. The result is empty if the deletion is progressing or there is none.
  std::set<BrokerId> deletion_waits_for(const std::string& topic) const {
    return deletions_.waits_for(topic);
  }
  // Returns the znode that blocks the removal of the topic's znodes, or an empty string.
  std::string deletion_blocked_by(const std::string& topic) const {
    return deletions_.blocking_znode(topic);
  }
  bool is_deletion_stuck(const std::string& topic) const {
    return !deletion_waits_for(topic).empty() || !deletion_blocked_by(topic).empty();
  }
  // Returns the reassignments in progress for `partitions`, or for all partitions if it is nullopt.
  std::map<TopicPartition, Assignment> reassignments(
      const std::optional<std::vector<TopicPartition>>& partitions) const {
    return reassignments_.find(partitions);
  }
  ControllerCounts counts() const;

 private:
  // The reason for proposing a state. It determines what the controller does after the write has
  // succeeded or failed.
  enum class Cause { marked, election, alter_partition, reassignment };
  struct Proposal {
    TopicPartition tp;
    Cause cause = Cause::marked;
    LeaderAndIsr state;
    bool is_new = false;                // the partition's first state
    std::optional<size_t> answer = {};  // for alter_partition: the index in alter_answer_
    ElectionType election = ElectionType::preferred;  // for Cause::election
    bool is_version_0 = false;                        // for alter_partition
  };

  Effects on(const ControllerElected& event);
  Effects on(const BrokersChanged& event);
  Effects on(const TopicsChanged& event);
  Effects on(const TopicChanged& event);
  Effects on(const TopicDeletionsRequested& event);
  Effects on(const TopicRemovalsDue& event);
  Effects on(const PartitionStatesRepaired& event);
  Effects on(const PreferredElectionRequested& event);
  Effects on(const ReassignmentZnodeChanged& event);
  Effects on(const UncleanElectionEnabled& event);
  Effects on(const LogDirsFailed& event);
  Effects on(const MaintenanceChanged& event);
  Effects on(const RetiredBrokersChanged& event);
  Effects on(const SuspicionsChanged& event);
  Effects on(const ControlledShutdownRequested& event);
  Effects on(const AlterPartitionRequested& event);
  Effects on(const ReassignmentsRequested& event);
  Effects on(const ElectionsRequested& event);
  Effects on(const LeaderAndIsrAnswered& event);
  Effects on(const LogsProbed& event);
  Effects on(const RecordsCompared& event);
  Effects on(const StopReplicaAnswered& event);
  Effects on(const LeaderImbalanceCheckDue& event);
  Effects on(const LogInquiryHalfOver& event);
  Effects on(const PostponedMetadataDue& event);
  Effects on(const MetadataOutdated& event);
  Effects on(const UncleanElectionsAllowed& event);
  Effects on(const WritesFinished& event);

  // ---- The steps that complete an event (core_steps.cc)

  // Returns the next effects of the current event.
  Effects next();
  void mark(const TopicPartition& tp) { marked_.insert(tp); }
  // Proposes new states for the marked partitions, or first queries whether unclean elections are
  // allowed.
  void propose_marked(Effects& effects);
  void propose_elections(Effects& effects);
  void propose_reassignments(Effects& effects);
  void propose(Effects& effects, Proposal proposal);
  // Returns the new state of a partition. Returns nullopt if nothing changes, or if
  // effects.ask_unclean must be resolved first.
  std::optional<LeaderAndIsr> decide(const TopicPartition& tp, const PartitionPicture& partition,
                                     Effects& effects) const;
  // True if a distrusted replica is live, and all other live logs may have been lost.
  bool are_all_records_distrusted(const TopicPartition& tp) const;
  bool has_restarted(BrokerId id) const;
  // Returns true if propose() would replace the leader of `state` or shrink its ISR.
  bool can_improve(const TopicPartition& tp, const LeaderAndIsr& state) const;
  bool must_rewrite(const TopicPartition& tp, const LeaderAndIsr& state) const;
  std::optional<LeaderAndIsr> decide_by_logs(const TopicPartition& tp, Effects& effects) const;
  // Returns nullopt if the config must be queried first. All marked partitions are then decided
  // again.
  std::optional<bool> unclean_allowed(const std::string& topic, Effects& effects) const;
  void announce();
  void remove_finished(Effects& effects);
  void answer_shutdown(Effects& effects);

  // Call it before the picture has the new state. Returns nullopt for a partition that is new or
  // being deleted, and if the leader and the ISR stay the same.
  std::optional<StateChange> describe_change(const Proposal& proposal) const;
  bool is_unclean_election(const Proposal& proposal) const;
  bool can_metadata_wait(const Proposal& proposal) const;
  void on_state_written(const Proposal& proposal);
  void on_state_refused(const Proposal& proposal, const StateOutcome& outcome);
  void on_state_unreadable(const Proposal& proposal);

  // ---- Brokers and topics (core.cc)

  void distrust_all_states();
  void mark_on(const std::set<BrokerId>& brokers);
  void stop_brokers(const std::set<BrokerId>& gone);
  void start_brokers(const std::vector<LiveBroker>& started);
  void add_topic(const TopicAssignment& topic);
  void repair_topic(const TopicAssignment& read);
  void forget_topic(const std::string& name);
  void request_deletions(const DeletionRequests& requests);
  void propose_isr_changes(Effects& effects, const AlterIsrRequest& request);
  void propose_isr_change(Effects& effects, const AlterIsrRequest& request, const AlterIsr& asked,
                          AlterIsrAnswer::Partition& answer);
  ErrorCode raise_leader_epoch(Effects& effects, BrokerId leader, const TopicPartition& tp,
                               const AlterIsr& asked);

  ControllerConfig config_;
  ControllerEpoch epoch_;
  ControllerEpoch own_controllers_since_;
  Picture picture_;
  FullDisks full_disks_;
  Outbox outbox_{picture_, full_disks_, config_.id};
  LogInquiries inquiries_{picture_, outbox_};
  EligibleReplicas eligible_{picture_, inquiries_, config_.min_insync_replicas};
  SuspectedReplicas suspected_{picture_, eligible_, config_.id};
  ProposalFences fences_{picture_};
  RemovedReplicas removed_replicas_{picture_, outbox_};
  TopicDeletions deletions_{picture_, outbox_, removed_replicas_};
  OngoingReassignments reassignments_{picture_, outbox_, removed_replicas_, inquiries_, eligible_};
  Maintenance maintenance_{picture_, full_disks_, {}, &eligible_};
  RequestedElections elections_{picture_, inquiries_, maintenance_};
  MonoTime next_imbalance_check_;
  size_t unclean_leader_elections_ = 0;

  // The state of the current event. These fields are empty between events.
  std::set<TopicPartition> marked_;
  // Brokers that get a LeaderAndIsr for all their partitions once these are decided.
  std::set<BrokerId> announce_to_;
  std::vector<LiveBroker> restarted_;  // brokers to start after their failure has been handled
  // Whether each topic allows unclean elections. It is queried again for every event, because the
  // config can change.
  std::map<std::string, bool> unclean_;
  std::map<std::string, TopicRepair> repairs_;  // written before anything else
  std::vector<Proposal> proposals_;             // being written
  std::vector<std::string> removing_;           // topics whose znodes are being removed
  // Deletion requests for topics that do not exist.
  std::vector<std::string> void_deletions_;
  bool remove_preferred_election_ = false;
  std::optional<AlterIsrAnswer> alter_answer_;
  std::optional<BrokerId> shutdown_;  // the broker that asked for a controlled shutdown
};

}  // namespace quokka
