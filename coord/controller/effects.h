// The output of ControllerCore: ZooKeeper writes, requests to brokers and responses to callers.
// These are plain values, which the runner executes.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "coord/controller/election.h"
#include "coord/view/cluster_view.h"
#include "coord/view/state_change.h"
#include "coord/znodes/removed_replica.h"
#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/base/metadata_stamp.h"
#include "protocol/base/time.h"
#include "protocol/base/uuid.h"

namespace quokka {

// ---- ZooKeeper writes. Each one checks /controller_epoch in the same multi operation.

// The state of one partition. `state.partition_epoch` is the expected version of the znode, -1 to
// create it.
struct StateWrite {
  TopicPartition tp;
  LeaderAndIsr state;
  int64_t topic_created = -1;  // identifies the topic, see TopicAssignment::created
};

// Updates the replicas of one partition in its topic's znode and preserves the rest of the znode.
// It does nothing if the topic is gone, which a later TopicsChanged event reports.
struct AssignmentWrite {
  TopicPartition tp;
  Assignment assignment;
};

// Fields to write to a topic's znode because an old tool dropped them or the znode never had them.
struct TopicRepair {
  TopicId id;
  std::map<PartitionIndex, Assignment> moving;  // partitions that are being reassigned
};

// Removes a finished or rejected entry from /admin/reassign_partitions. The znode is deleted
// together with its last entry.
struct ReassignmentRemoval {
  TopicPartition tp;
  std::optional<Replicas> replicas;  // remove the entry only if it still has this target
};

// Removes all znodes of a topic whose replicas have been deleted, in the documented order. Its
// entry in /admin/delete_topics is removed last. In a cluster with remote storage, the deletion is
// recorded first, so that the topic's objects are deleted too.
struct TopicRemoval {
  std::string topic;
  std::vector<PartitionIndex> partitions;
  TopicId id = {};
};

// Replaces the record of a broker's removed replicas of one topic. An empty record is deleted.
struct RemovalRecordWrite {
  BrokerId broker;
  std::string topic;
  znodes::RemovalRecord record;
};

// ---- Requests to brokers. Each broker receives its requests in this order.

// UpdateMetadata: all live brokers, and the partitions of `update`. Serialised once for all
// receivers.
struct MetadataSend {
  std::vector<std::pair<BrokerId, BrokerEpoch>> to{};
  std::shared_ptr<const ClusterUpdate> update{};
  // If set, the receiver drops all other topics, which were deleted while it was offline.
  bool has_all_topics = false;
  bool begins_term = false;  // a new controller sends the states of all partitions
  // Only MetadataDeltas sets these, for the receivers that have the rest.
  bool omits_brokers = false;
  bool omits_partitions = false;
};

struct LeaderAndIsrSend {
  struct Partition {
    PartitionIndex index;
    LeaderAndIsr state;
    Assignment assignment;
    bool is_new = false;
  };
  struct Topic {
    std::string name;
    TopicId id;
    int64_t created = -1;
    std::vector<Partition> partitions;
  };
  BrokerId to;
  BrokerEpoch to_epoch;
  std::vector<Topic> topics;
  std::vector<BrokerId> live_leaders;  // the leaders whose endpoints are included, ascending
};

struct StopReplicaSend {
  struct Partition {
    TopicPartition tp;
    LeaderEpoch leader_epoch;  // -2 while the topic is being deleted
    bool remove = false;       // delete the log
    TopicId topic_id = {};     // if it is not zero, a log with another topic id is left alone
  };
  BrokerId to;
  BrokerEpoch to_epoch;
  std::vector<Partition> partitions;  // ascending
};

inline constexpr LeaderEpoch kEpochDuringDelete{-2};

using Send = std::variant<MetadataSend, LeaderAndIsrSend, StopReplicaSend>;

// ---- Responses to requests

struct AlterIsrAnswer {
  struct Partition {
    std::string topic;  // "" when the id is not known
    TopicId topic_id;
    PartitionIndex partition;
    ErrorCode error = ErrorCode::NONE;
    LeaderAndIsr state;  // valid if `error` is NONE
  };
  ErrorCode error = ErrorCode::NONE;  // the top-level error; if set, there are no partitions
  std::vector<Partition> partitions;
  TermStamp stamp{};  // The runner adds it.
};

// The result for one partition. `message` has details if the error code alone does not explain the
// failure.
struct PartitionOutcome {
  ErrorCode error = ErrorCode::NONE;
  std::string message;
  // Set after a successful election, unless the controller is still comparing the logs.
  BrokerId leader{-1};
};
using PartitionOutcomes = std::map<TopicPartition, PartitionOutcome>;

struct ShutdownAnswer {
  ErrorCode error = ErrorCode::NONE;
  std::vector<TopicPartition> remaining;  // still led by the broker for lack of another candidate
};

// ---- All effects, in the order of execution

// The result of ControllerCore::handle. The runner completes one Effects before it delivers the
// next event. It first sends the requests and responses. If ask_unclean names topics, it then
// delivers UncleanElectionsAllowed. Otherwise, if there are writes, it performs them and delivers
// WritesFinished. Both return the next Effects of the same event. An Effects with neither
// ask_unclean nor writes ends the event.
struct Effects {
  // The changes of leaders and ISRs that the preceding writes have made, for the log.
  std::vector<StateChange> state_changes;
  std::vector<Send> sends;
  // These partitions have a new LogInquiry::query. The runner delivers RecordsCompared for it.
  std::vector<TopicPartition> record_queries;
  // Topics whose unclean.leader.election.enable the core needs in order to continue. If there are
  // any, there are no writes.
  std::set<std::string> ask_unclean;

  // Keyed by topic. Repairs get an Effects of their own, so that no broker learns a topic id before
  // it is stored.
  std::map<std::string, TopicRepair> topic_repairs;
  // These are stored before the states of the same Effects, and before any assignment changes.
  std::vector<RemovalRecordWrite> removal_records;
  std::vector<StateWrite> state_writes;
  std::vector<AssignmentWrite> assignment_writes;
  std::vector<TopicRemoval> topic_removals;
  // Entries to remove from /admin/delete_topics, because the topic does not exist or is newer than
  // the entry, or because delete.topic.enable is false.
  std::vector<std::string> deletion_request_removals;
  bool remove_preferred_election = false;  // delete /admin/preferred_replica_election
  std::vector<ReassignmentRemoval> reassignment_removals;

  std::optional<AlterIsrAnswer> alter_answer;
  std::optional<PartitionOutcomes> reassign_answer;
  std::optional<PartitionOutcomes> elect_answer;
  std::optional<ShutdownAnswer> shutdown_answer;
  // The time at which to deliver LeaderImbalanceCheckDue. It replaces any earlier timer.
  std::optional<MonoTime> wake_at;

  bool has_writes() const {
    return !topic_repairs.empty() || !removal_records.empty() || !state_writes.empty() ||
           !assignment_writes.empty() || !topic_removals.empty() ||
           !deletion_request_removals.empty() || remove_preferred_election ||
           !reassignment_removals.empty();
  }
  bool ends_event() const { return ask_unclean.empty() && !has_writes(); }
};

}  // namespace quokka
