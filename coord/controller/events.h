// The input of ControllerCore::handle: data read from ZooKeeper, requests from brokers and clients,
// responses from brokers, and the results of the core's own effects. These are plain values, which
// the runner delivers one at a time.
//
// An event carries the current state, not a delta. The next event of the same kind therefore makes
// up for a missed one, and a duplicate does no harm.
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
#include "coord/controller/record_mismatches.h"
#include "coord/view/cluster_view.h"
#include "coord/view/suspicions.h"
#include "coord/znodes/recovery.h"
#include "coord/znodes/removed_replica.h"
#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/base/store_access.h"
#include "protocol/base/time.h"
#include "protocol/base/uuid.h"

namespace quokka {

// ---- Data read from ZooKeeper

// A registered broker. The broker epoch differs between two registrations of the same broker id
// (KIP-380).
struct LiveBroker {
  BrokerView view;
  BrokerEpoch epoch;
  bool has_eligibility = false;       // see znodes::Broker
  bool has_metadata_digests = false;  // see znodes::Broker
  bool has_generations = false;       // see znodes::Broker
};

// The content of /brokers/topics/<topic>.
struct TopicAssignment {
  std::string name;
  TopicId id;  // zero if the znode has none
  std::map<PartitionIndex, Assignment> partitions;
  // The zxid that created the znode. It distinguishes topics that had the same name.
  int64_t created = -1;
  bool was_led = false;  // its partitions have had leaders, so their replicas know the topic id
  // Ids that the core may choose from if the znode has none.
  TopicId known_id = {};  // the id that this broker had for this topic name, or zero
  TopicId new_id = {};    // a random, unused id

  LeaderEpoch first_leader_epoch{0};  // see znodes::Topic
};

// The content of /cluster/quokka_removed_replicas.
using RecordedRemovals = std::map<BrokerId, std::map<TopicPartition, znodes::RemovedReplica>>;

// Children of /admin/delete_topics, each with the zxid that created it, or 0 if that is unknown.
using DeletionRequests = std::map<std::string, int64_t>;

// This broker has won the controller election and has read the cluster state. Every core receives
// this event first, and only once.
struct ControllerElected {
  ControllerEpoch controller_epoch;
  std::vector<LiveBroker> brokers;
  std::vector<TopicAssignment> topics;
  // Topics that are still in this broker's metadata although their znodes are gone.
  std::vector<TopicAssignment> vanished;
  // A partition epoch of -1 means that the znode is gone, and that this is the last state that this
  // broker knew.
  std::map<TopicPartition, LeaderAndIsr> states;
  std::set<TopicPartition> unreadable;  // partitions whose state znode exists but cannot be parsed
  // For each broker, the zxid of the oldest partition state that has it in the ISR.
  std::map<BrokerId, BrokerEpoch> in_sync_since;
  DeletionRequests deletions;
  std::vector<TopicPartition> preferred_election;    // content of /admin/preferred_replica_election
  std::map<TopicPartition, Replicas> reassignments;  // content of /admin/reassign_partitions
  std::set<BrokerId> maintenance;                    // see MaintenanceChanged
  std::set<BrokerId> retired;                        // see RetiredBrokersChanged
  Suspicions suspicions;                             // see SuspicionsChanged
  RecordedRemovals removals;
  znodes::Generation generation;
  ControllerEpoch own_controllers_since;  // see znodes::ControllerRun
  MonoTime now;
};

// A broker registered, deregistered or changed its endpoints.
struct BrokersChanged {
  std::vector<LiveBroker> brokers;  // all currently registered brokers
};

// A topic's znode was created or removed.
struct TopicsChanged {
  std::set<std::string> names;         // all children of /brokers/topics
  std::vector<TopicAssignment> added;  // the topics that the core does not know yet
};

// The znode of one topic was written, created or removed.
struct TopicChanged {
  std::string name;
  std::optional<TopicAssignment> topic;  // nullopt: the znode is gone
};

// The deletion of topics was requested. The core already knows every topic that existed when the
// requests were read.
struct TopicDeletionsRequested {
  DeletionRequests topics;  // may omit some, which does not withdraw them
};

// The removal of the topics in WritesFinished::blocked_topics is tried again.
struct TopicRemovalsDue {};

// State znodes that could not be parsed (Picture::unreadable) were repaired or removed.
struct PartitionStatesRepaired {
  // A nullopt state means that the znode was removed and no other source has the state.
  std::map<TopicPartition, std::optional<LeaderAndIsr>> states;
};

// /admin/preferred_replica_election was written.
struct PreferredElectionRequested {
  std::vector<TopicPartition> partitions;
};

// /admin/reassign_partitions was written or removed.
struct ReassignmentZnodeChanged {
  // The whole content of the znode, including entries in progress. Empty if the znode is gone.
  std::map<TopicPartition, Replicas> partitions;
};

// unclean.leader.election.enable was switched on.
struct UncleanElectionEnabled {
  std::optional<std::string> topic;  // nullopt: for all topics that do not set it themselves
};

// Log directories of these brokers have failed, are full or have room again, or their access to the
// object store has changed. Their next LeaderAndIsr responses show which replicas are affected.
struct LogDirsFailed {
  std::set<BrokerId> brokers;
};

// An operator has changed the set of brokers in maintenance. Such a broker leads a partition only
// while no other in-sync replica can.
struct MaintenanceChanged {
  std::set<BrokerId> brokers;  // all brokers in maintenance
};

// The set of retired brokers has changed. These are the decommissioned brokers, and those that the
// balancer's mode `auto` has given up. The deletion of a topic does not wait for them.
struct RetiredBrokersChanged {
  std::set<BrokerId> brokers;  // all retired brokers
};

// Brokers have reported that registered brokers or their disks have failed, or have withdrawn such
// reports. A suspicion may be wrong.
struct SuspicionsChanged {
  Suspicions suspicions;  // all of them
};

// ---- Requests from brokers and clients. Each response is a field of Effects.

// A broker requests a controlled shutdown, which moves its leaderships to other brokers. The
// response is Effects::shutdown_answer.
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
  int32_t min_insync_replicas = 0;  // the value that the leader applies; 0 if it does not report it
  // If this is not -1, the leader proposes no ISR, but asks for a leader epoch above this one.
  LeaderEpoch leader_epoch_above{};
  Offset shared_end{};   // the leader's log end offset, or -1 if `receivers` is not reported
  Replicas receivers{};  // see Eligibility
  // The leader proposes no ISR, but asks for a partition epoch above `partition_epoch`, so that a
  // late copy of its previous proposal fails.
  bool is_withdrawal = false;
};
struct AlterIsrRequest {
  BrokerId broker;
  BrokerEpoch broker_epoch;
  // The API version. Before version 2, an ineligible replica causes OPERATION_NOT_ATTEMPTED.
  int16_t version = 3;
  std::vector<AlterIsr> partitions;
  MonoTime connected_at{};  // This identifies the connection on which the request has arrived.
};

// A leader proposes ISR changes (AlterPartition). The response is Effects::alter_answer.
struct AlterPartitionRequested {
  AlterIsrRequest request;
  // Allows the controller to delay the UpdateMetadata for an ISR expansion, the removal of a
  // suspect or a step of a reassignment. It is sent with the next other update, or at the event
  // PostponedMetadataDue.
  bool may_postpone_metadata = false;
  // Requests of other leaders, whose states are written together with those of `request`. Their
  // partitions follow its partitions in the response. None of them may fail as a whole.
  std::vector<AlterIsrRequest> merged{};
};

struct PostponedMetadataDue {};

// These brokers lack metadata that the runner has omitted from their UpdateMetadata requests.
struct MetadataOutdated {
  std::set<BrokerId> brokers;
};

// One partition of AlterPartitionReassignments (KIP-455).
struct ReassignRequest {
  TopicPartition tp;
  std::optional<Replicas> target;  // nullopt cancels and restores the original replicas
  // If it is set and the partition has another assignment, the request fails with
  // REASSIGNMENT_IN_PROGRESS. The balancer thus never replaces a reassignment that it has not seen.
  std::optional<Assignment> expected{};
  // The target must have as many replicas as the partition, or as the target of its ongoing
  // reassignment. Otherwise the request fails with INVALID_REPLICATION_FACTOR (KIP-860).
  bool keeps_replication_factor = false;
};

// A client starts, replaces or cancels reassignments (AlterPartitionReassignments). The response,
// Effects::reassign_answer, is sent once the requests are recorded in the topics' znodes; the
// reassignments continue afterwards. If a partition is listed twice, the last entry wins.
struct ReassignmentsRequested {
  std::vector<ReassignRequest> requests;
  bool may_postpone_metadata = false;  // as in AlterPartitionRequested
};

enum class ElectionType { preferred, unclean };

// A client requests elections (ElectLeaders). The response is Effects::elect_answer.
struct ElectionsRequested {
  ElectionType type = ElectionType::preferred;
  std::vector<TopicPartition> partitions;
};

// ---- Responses from brokers that have no top-level error

// One partition of a LeaderAndIsr or StopReplica response.
struct ReplicaAnswer {
  ReplicaAnswer(ErrorCode its_error = ErrorCode::NONE, ReplicaLog its_log = {},
                SpaceLevel its_space = SpaceLevel::ample,
                StoreAccess its_store = StoreAccess::unknown)
      : error(its_error), log(std::move(its_log)), space(its_space), store(its_store) {}
  ErrorCode error;
  ReplicaLog log;            // only in LeaderAndIsr responses, and not from Apache Kafka brokers
  SpaceLevel space;          // the same
  StoreAccess store;         // the same
  bool needs_probe = false;  // If an election needs the log, LogsProbed will describe it.
};
using ReplicaAnswers = std::map<TopicPartition, ReplicaAnswer>;

struct LeaderAndIsrAnswered {
  BrokerId broker;
  BrokerEpoch broker_epoch;  // the epoch that the request was sent to
  ReplicaAnswers partitions;
  bool may_postpone_metadata = false;  // as in AlterPartitionRequested
};

struct LogsProbed {
  BrokerId broker;
  BrokerEpoch broker_epoch;
  std::map<TopicPartition, ReplicaLog> partitions;
};

struct RecordsCompared {
  std::map<TopicPartition, RecordResult> partitions;
};

struct StopReplicaAnswered {
  BrokerId broker;
  BrokerEpoch broker_epoch;  // the epoch that the request was sent to
  ReplicaAnswers partitions;
};

// ---- Timers

// The timer set by the last Effects::wake_at has expired.
struct LeaderImbalanceCheckDue {
  MonoTime now;
};

// Half of the time has passed that the controller waits for offline ISR members after the whole ISR
// has failed. The event repeats while ControllerCore::has_inquiries_to_end() is true.
struct LogInquiryHalfOver {};

// ---- Results of the last Effects. These continue the current event.

// The result of Effects::ask_unclean.
struct UncleanElectionsAllowed {
  std::set<std::string> topics;  // the queried topics that allow unclean elections
};

// The result of a StateWrite. After a version mismatch or a connection loss, the runner reads the
// znode again and reports its content. If that equals the proposed state, the write counts as done.
struct StateOutcome {
  bool done = false;
  // The remaining fields apply only if `done` is false.
  std::optional<LeaderAndIsr> current;
  bool unreadable = false;  // the znode cannot be parsed
  // The topic's znode was removed or recreated. Nothing is written until TopicsChanged reports it.
  bool topic_gone = false;
};

// The writes of the last Effects have ended. The core learns only the results that are listed here.
struct WritesFinished {
  // The results of Effects::state_writes, in the same order.
  std::vector<StateOutcome> outcomes;
  // The topics of Effects::topic_removals that remain, each with the znode that blocks its removal.
  // The runner delivers TopicRemovalsDue later.
  std::map<std::string, std::string> blocked_topics{};
  // These remain because their deletion mark is gone. The runner reports them as new topics later.
  std::set<std::string> withdrawn_topics{};
};

using ControllerEvent =
    std::variant<ControllerElected, BrokersChanged, TopicsChanged, TopicChanged,
                 TopicDeletionsRequested, TopicRemovalsDue, PartitionStatesRepaired,
                 PreferredElectionRequested, ReassignmentZnodeChanged, UncleanElectionEnabled,
                 LogDirsFailed, MaintenanceChanged, RetiredBrokersChanged, SuspicionsChanged,
                 ControlledShutdownRequested, AlterPartitionRequested, ReassignmentsRequested,
                 ElectionsRequested, LeaderAndIsrAnswered, LogsProbed, RecordsCompared,
                 StopReplicaAnswered, LeaderImbalanceCheckDue, LogInquiryHalfOver,
                 PostponedMetadataDue, MetadataOutdated, UncleanElectionsAllowed, WritesFinished>;

// Returns the event's name and main fields, such as "BrokersChanged: 1@101, 2@102". Long lists are
// abbreviated.
std::string describe(const ControllerEvent& event);

// Formats an event for log messages. It is a template because a plain function would also accept
// types that convert to an event, such as a set of broker ids.
template <std::same_as<ControllerEvent> Event>
std::ostream& operator<<(std::ostream& out, const Event& event) {
  return out << describe(event);
}

}  // namespace quokka
