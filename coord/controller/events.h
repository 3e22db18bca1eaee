// The events that ControllerCore::handle takes: what was read in ZooKeeper, what brokers and
// clients ask of the controller, what brokers answered, and what became of the core's own effects.
// The runner hands them in one at a time. Values only.
//
// An event says how things stand, not what changed: one that was missed is made up for by the next
// of its kind, and one that comes twice does no harm.
#pragma once

#include <concepts>
#include <cstdint>
#include <map>
#include <optional>
#include <ostream>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "coord/controller/election.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "protocol/base/uuid.h"

namespace quokka {

// ---- What was read in ZooKeeper

// A registered broker. The broker epoch differs between two registrations of the same broker id
// (KIP-380).
struct LiveBroker {
  BrokerView view;
  BrokerEpoch epoch;
};

// The content of /brokers/topics/<topic>.
struct TopicAssignment {
  std::string name;
  TopicId id;  // zero if the znode has none
  std::map<PartitionIndex, Assignment> partitions;
  int64_t created = -1;  // transaction that created the znode; a different one means a different
                         // topic of the same name
  bool was_led = false;  // its partitions have had leaders, so their replicas know the topic id
  // Ids that the core may choose from if the znode has none.
  TopicId known_id = {};  // by which this broker knew a topic of the name; zero if it did not
  TopicId new_id = {};    // a random one that no topic has
};

// This broker has won the election and has read everything that a controller needs. The first event
// of every core, which gets it once.
struct ControllerElected {
  ControllerEpoch controller_epoch;
  std::vector<LiveBroker> brokers;
  std::vector<TopicAssignment> topics;
  std::vector<TopicAssignment>
      vanished;  // topics that this broker's metadata still has although their znodes are gone
  std::map<TopicPartition, LeaderAndIsr> states;  // partition epoch -1: the znode is gone, and this
                                                  // is the last state that this broker knew
  std::set<TopicPartition> unreadable;  // partitions whose state znode exists but cannot be parsed
  std::map<BrokerId, BrokerEpoch>
      in_sync_since;  // by broker: transaction of the oldest state that has it in sync
  std::set<std::string> deletions;                   // children of /admin/delete_topics
  std::vector<TopicPartition> preferred_election;    // content of /admin/preferred_replica_election
  std::map<TopicPartition, Replicas> reassignments;  // content of /admin/reassign_partitions
  MonoTime now;
};

// A broker registered, went or changed its endpoints.
struct BrokersChanged {
  std::vector<LiveBroker> brokers;  // all that are registered now
};

// A topic's znode was created or removed.
struct TopicsChanged {
  std::set<std::string> names;         // all children of /brokers/topics
  std::vector<TopicAssignment> added;  // the content of those that the core does not know yet
};

// The znode of one topic was written, created or removed.
struct TopicChanged {
  std::string name;
  std::optional<TopicAssignment> topic;  // nullopt: the znode is gone
};

// Somebody asked for the deletion of topics. The core has been told of every topic that existed
// when the requests were read.
struct TopicDeletionsRequested {
  std::set<std::string> topics;  // all children of /admin/delete_topics
};

// State znodes that could not be parsed (Picture::unreadable) were repaired or removed.
struct PartitionStatesRepaired {
  std::map<TopicPartition, std::optional<LeaderAndIsr>>
      states;  // nullopt: removed, and the state is not known from elsewhere
};

// Somebody wrote /admin/preferred_replica_election.
struct PreferredElectionRequested {
  std::vector<TopicPartition> partitions;
};

// Somebody wrote or removed /admin/reassign_partitions.
struct ReassignmentZnodeChanged {
  std::map<TopicPartition, Replicas> partitions;  // its whole content, so also entries that are
                                                  // being carried out; empty if it is gone
};

// unclean.leader.election.enable was switched on.
struct UncleanElectionEnabled {
  std::optional<std::string> topic;  // nullopt: for all topics that do not set it themselves
};

// Log directories of these brokers failed. Their next answers to LeaderAndIsr say which replicas
// are lost.
struct LogDirsFailed {
  std::set<BrokerId> brokers;
};

// ---- What brokers and clients ask. The answer is a field of Effects.

// A broker is about to stop (ControlledShutdown) and wants its leaderships moved. Answer:
// shutdown_answer.
struct ControlledShutdownRequested {
  BrokerId broker;
  BrokerEpoch broker_epoch;  // -1: not checked
};

// One partition of AlterPartition (KIP-497).
struct AlterIsr {
  std::string topic;  // ignored if topic_id is not zero
  TopicId topic_id;
  PartitionIndex partition;
  LeaderEpoch leader_epoch;
  PartitionEpoch partition_epoch;
  Replicas isr;
  std::vector<BrokerEpoch>
      isr_epochs;  // empty, or one for each member of isr; -1 if not known (KIP-903)
  bool recovering = false;
};
struct AlterIsrRequest {
  BrokerId broker;
  BrokerEpoch broker_epoch;
  int16_t version = 3;  // of the API: before version 2 the error for a member that is not live is
                        // OPERATION_NOT_ATTEMPTED
  std::vector<AlterIsr> partitions;
};

// A leader proposes in-sync sets (AlterPartition). Answer: alter_answer.
struct AlterPartitionRequested {
  AlterIsrRequest request;
};

// One partition of AlterPartitionReassignments (KIP-455).
struct ReassignRequest {
  TopicPartition tp;
  std::optional<Replicas> target;  // nullopt: cancel, and go back to the replicas of before
};

// A client starts, replaces or cancels reassignments (AlterPartitionReassignments). Answer:
// reassign_answer, when the requests are recorded in the topics' znodes; the reassignments
// themselves go on. If a partition is named twice, the last request counts.
struct ReassignmentsRequested {
  std::vector<ReassignRequest> requests;
};

enum class ElectionType { preferred, unclean };

// A client asks for elections (ElectLeaders). Answer: elect_answer.
struct ElectionsRequested {
  ElectionType type = ElectionType::preferred;
  std::vector<TopicPartition> partitions;
};

// ---- What brokers answered to requests that they served as a whole

// One partition of an answer to LeaderAndIsr or StopReplica.
struct ReplicaAnswer {
  ReplicaAnswer(ErrorCode its_error = ErrorCode::NONE, ReplicaLog its_log = {})
      : error(its_error), log(its_log) {}
  ErrorCode error;
  ReplicaLog log;  // only of LeaderAndIsr, and not from Kafka's brokers
};
using ReplicaAnswers = std::map<TopicPartition, ReplicaAnswer>;

struct LeaderAndIsrAnswered {
  BrokerId broker;
  BrokerEpoch broker_epoch;  // to which the request was sent
  ReplicaAnswers partitions;
};

struct StopReplicaAnswered {
  BrokerId broker;
  BrokerEpoch broker_epoch;  // to which the request was sent
  ReplicaAnswers partitions;
};

// ---- Timers

// The time that the last Effects::wake_at named has come.
struct LeaderImbalanceCheckDue {
  MonoTime now;
};

// Half of the time has passed for which the controller waits for absent in-sync replicas after all
// of them failed. It comes again and again while ControllerCore::has_inquiries_to_end().
struct LogInquiryHalfOver {};

// ---- What became of the last Effects. These continue the event that is being handled.

// The answer to Effects::ask_unclean.
struct UncleanElectionsAllowed {
  std::set<std::string> topics;  // those asked for that are missing here do not allow it
};

// What became of a StateWrite. If the version did not match, or the connection was lost, the runner
// reads the znode again and says what is there now. That may be what was proposed: then it is done.
struct StateOutcome {
  bool done = false;
  // The rest counts if it is not done.
  std::optional<LeaderAndIsr> current;  // the state read again; nullopt if there is no state znode,
                                        // which somebody must have removed
  bool unreadable = false;              // the znode cannot be parsed
  bool topic_gone = false;  // the topic's own znode is gone or was created anew: TopicsChanged will
                            // say so, and nothing is written until then
};

// All writes of the last Effects were performed.
struct WritesFinished {
  std::vector<StateOutcome> outcomes;  // of Effects::state_writes, in their order. All other writes
                                       // succeeded, or what they change is gone
};

using ControllerEvent = std::variant<
    ControllerElected, BrokersChanged, TopicsChanged, TopicChanged, TopicDeletionsRequested,
    PartitionStatesRepaired, PreferredElectionRequested, ReassignmentZnodeChanged,
    UncleanElectionEnabled, LogDirsFailed, ControlledShutdownRequested, AlterPartitionRequested,
    ReassignmentsRequested, ElectionsRequested, LeaderAndIsrAnswered, StopReplicaAnswered,
    LeaderImbalanceCheckDue, LogInquiryHalfOver, UncleanElectionsAllowed, WritesFinished>;

// The event's name and its main fields: "BrokersChanged: 1@101, 2@102". Long lists are cut.
std::string describe(const ControllerEvent& event);

// For log messages. A template because a plain function would also take what converts to an event,
// such as a set of broker ids.
template <std::same_as<ControllerEvent> Event>
std::ostream& operator<<(std::ostream& out, const Event& event) {
  return out << describe(event);
}

}  // namespace quokka
