// The controller's decisions: who leads each partition, who is in sync, which replicas are removed.
// It performs nothing: every event (events.h) returns Effects, which the runner performs to their
// end before it hands in the next event (effects.h). One core lives from an election to the
// resignation; a write that is refused because of /controller_epoch ends it.
//
// Events mark the partitions that they concern, and each marked partition is then decided as it
// stands now, whatever happened to it. So an event that was missed, merged with another or repeated
// does no harm.
//
// What the core knows is in Picture, what it tells brokers in Outbox. Parts with a state and rules
// of their own:
//
//   LogInquiries          leaders that are chosen by the logs of the replicas, after a power cut or
//   with an old state in ZooKeeper TopicDeletions        replicas of deleted topics that are not
//   gone yet OngoingReassignments  partitions that move to other replicas, and RemovedReplicas,
//   which they leave behind RequestedElections    elections that clients, tools or the leader
//   imbalance ask for
//
// One thread at a time.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coord/controller/effects.h"
#include "coord/controller/events.h"
#include "coord/controller/log_inquiries.h"
#include "coord/controller/ongoing_reassignments.h"
#include "coord/controller/outbox.h"
#include "coord/controller/picture.h"
#include "coord/controller/removed_replicas.h"
#include "coord/controller/requested_elections.h"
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
};

// Numbers for metrics, as Kafka names and counts them.
struct ControllerCounts {
  size_t active_brokers = 0;
  size_t topics = 0;
  size_t partitions = 0;          // that have had a leader
  size_t offline_partitions = 0;  // of these: whose leader is gone, and nobody could be elected
  size_t preferred_replica_imbalance = 0;  // of these: led by another one than the first replica
  size_t topics_to_delete = 0;
  size_t topics_ineligible_to_delete = 0;  // waiting for a broker that is not there
  size_t unclean_leader_elections = 0;     // since this controller was elected
};

class ControllerCore {
 public:
  explicit ControllerCore(ControllerConfig config) : config_(config) {}
  ControllerCore(const ControllerCore&) = delete;
  ControllerCore& operator=(const ControllerCore&) = delete;

  // ControllerElected comes first, and once.
  Effects handle(const ControllerEvent& event);

  const Picture& picture() const { return picture_; }
  // Partitions whose replicas are asked where their logs end.
  const std::map<TopicPartition, LogInquiry>& inquiries() const { return inquiries_.all(); }
  // The event LogInquiryHalfOver is due after half of the waiting time.
  bool has_inquiries_to_end() const { return inquiries_.has_any_to_end(); }
  // Why a deletion does not go on: brokers that are offline and have replicas of the topic. Empty
  // if it goes on, or if there is none.
  std::set<BrokerId> deletion_waits_for(const std::string& topic) const {
    return deletions_.waits_for(topic);
  }
  // Partitions that are being reassigned, of those named or of all.
  std::map<TopicPartition, Assignment> reassignments(
      const std::optional<std::vector<TopicPartition>>& partitions) const {
    return reassignments_.find(partitions);
  }
  ControllerCounts counts() const;

 private:
  // Why the controller proposes a state. This decides what it does once the state was written or
  // refused.
  enum class Cause { marked, election, alter_partition, reassignment };
  struct Proposal {
    TopicPartition tp;
    Cause cause = Cause::marked;
    LeaderAndIsr state;
    bool is_new = false;                              // the partition's first state
    std::optional<size_t> answer = {};                // alter_partition: place in alter_answer_
    ElectionType election = ElectionType::preferred;  // election
  };

  Effects on(const ControllerElected& event);
  Effects on(const BrokersChanged& event);
  Effects on(const TopicsChanged& event);
  Effects on(const TopicChanged& event);
  Effects on(const TopicDeletionsRequested& event);
  Effects on(const PartitionStatesRepaired& event);
  Effects on(const PreferredElectionRequested& event);
  Effects on(const ReassignmentZnodeChanged& event);
  Effects on(const UncleanElectionEnabled& event);
  Effects on(const LogDirsFailed& event);
  Effects on(const ControlledShutdownRequested& event);
  Effects on(const AlterPartitionRequested& event);
  Effects on(const ReassignmentsRequested& event);
  Effects on(const ElectionsRequested& event);
  Effects on(const LeaderAndIsrAnswered& event);
  Effects on(const StopReplicaAnswered& event);
  Effects on(const LeaderImbalanceCheckDue& event);
  Effects on(const LogInquiryHalfOver& event);
  Effects on(const UncleanElectionsAllowed& event);
  Effects on(const WritesFinished& event);

  // ---- From an event to its end (core_steps.cc)

  // What is to be done next for the event that is being handled.
  Effects next();
  void mark(const TopicPartition& tp) { marked_.insert(tp); }
  // Proposes the new states of the marked partitions, or asks whether unclean elections are
  // allowed.
  void propose_marked(Effects& effects);
  void propose_elections(Effects& effects);
  void propose_reassignments(Effects& effects);
  void propose(Effects& effects, Proposal proposal);
  // The new state of a partition; nullopt if nothing changes, or if effects.ask_unclean must be
  // answered first.
  std::optional<LeaderAndIsr> decide(const TopicPartition& tp, const PartitionPicture& partition,
                                     Effects& effects) const;
  bool has_restarted(BrokerId id) const;
  std::optional<LeaderAndIsr> decide_by_logs(const TopicPartition& tp, Effects& effects) const;
  // nullopt: it is asked, and everything is decided once more.
  std::optional<bool> unclean_allowed(const std::string& topic, Effects& effects) const;
  void announce();
  void remove_finished(Effects& effects);
  void answer_shutdown(Effects& effects);

  void on_state_written(const Proposal& proposal);
  void on_state_refused(const Proposal& proposal, const StateOutcome& outcome);
  void on_state_unreadable(const Proposal& proposal);

  // ---- Brokers and topics (core.cc)

  void mark_on(const std::set<BrokerId>& brokers);
  void stop_brokers(const std::set<BrokerId>& gone);
  void start_brokers(const std::vector<LiveBroker>& started);
  void add_topic(const TopicAssignment& topic);
  void repair_topic(const TopicAssignment& read);
  void forget_topic(const std::string& name);
  void request_deletions(const std::set<std::string>& names);

  ControllerConfig config_;
  ControllerEpoch epoch_;
  Picture picture_;
  Outbox outbox_{picture_, config_.id};
  LogInquiries inquiries_{picture_, outbox_};
  TopicDeletions deletions_{picture_, outbox_};
  RemovedReplicas removed_replicas_{picture_, outbox_};
  OngoingReassignments reassignments_{picture_, outbox_, removed_replicas_, inquiries_};
  RequestedElections elections_{picture_, inquiries_};
  MonoTime next_imbalance_check_;
  size_t unclean_leader_elections_ = 0;

  // Of the event that is being handled; empty when it has ended.
  std::set<TopicPartition> marked_;
  std::set<BrokerId>
      announce_to_;  // get LeaderAndIsr of all their partitions when these are decided
  std::vector<LiveBroker> restarted_;    // start when their failure has been dealt with
  std::map<std::string, bool> unclean_;  // by topic: whether unclean elections are allowed. Asked
                                         // in every event, since settings change
  std::map<std::string, TopicRepair> repairs_;  // written before anything else
  std::vector<Proposal> proposals_;             // being written
  std::vector<std::string> removing_;           // topics whose znodes are being removed
  std::vector<std::string>
      void_deletions_;  // requests for the deletion of topics that do not exist
  bool remove_preferred_election_ = false;
  std::optional<AlterIsrAnswer> alter_answer_;
  std::optional<BrokerId> shutdown_;  // the broker that asked for a controlled shutdown
};

}  // namespace quokka
