// What the controller's core decides: writes to ZooKeeper, requests to brokers, answers to callers.
// The runner performs it. Values only.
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
#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "protocol/base/uuid.h"

namespace quokka {

// ---- What is written, each with a check of /controller_epoch in the same multi

// The state of one partition. `state.partition_epoch` is the expected version of the znode, -1 to
// create it.
struct StateWrite {
  TopicPartition tp;
  LeaderAndIsr state;
  int64_t topic_created = -1;  // of the topic that is meant
};

// The replicas of one partition in its topic's znode; what else that holds stays. Nothing happens
// when the topic is gone: the list of topics will say so.
struct AssignmentWrite {
  TopicPartition tp;
  Assignment assignment;
};

// What a tool that does not know it has dropped from a topic's znode, or what the znode never had.
struct TopicRepair {
  TopicId id;
  std::map<PartitionIndex, Assignment> moving;  // partitions that are being reassigned
};

// An entry of /admin/reassign_partitions that is finished or refused; the znode goes with the last
// one.
struct ReassignmentRemoval {
  TopicPartition tp;
  std::optional<Replicas> replicas;  // only while it asks for these
};

// All znodes of a topic whose replicas are gone, in the documented order, last its entry of
// /admin/delete_topics.
struct TopicRemoval {
  std::string topic;
  std::vector<PartitionIndex> partitions;
};

// ---- What is sent. Requests to one broker arrive in this order.

// UpdateMetadata: all live brokers, and the partitions of `update`. Serialised once for all
// receivers.
struct MetadataSend {
  std::vector<std::pair<BrokerId, BrokerEpoch>> to;
  std::shared_ptr<const ClusterUpdate> update;
  bool has_all_topics =
      false;  // the receiver drops other topics, which were deleted while it was away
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
  std::vector<BrokerId> live_leaders;  // whose addresses the request carries, ascending
};

struct StopReplicaSend {
  struct Partition {
    TopicPartition tp;
    LeaderEpoch leader_epoch;  // -2 while the topic is being deleted
    bool remove = false;       // delete the log
  };
  BrokerId to;
  BrokerEpoch to_epoch;
  std::vector<Partition> partitions;  // ascending
};

inline constexpr LeaderEpoch kEpochDuringDelete{-2};

using Send = std::variant<MetadataSend, LeaderAndIsrSend, StopReplicaSend>;

// ---- What requests are answered with

struct AlterIsrAnswer {
  struct Partition {
    std::string topic;  // "" when the id is not known
    TopicId topic_id;
    PartitionIndex partition;
    ErrorCode error = ErrorCode::NONE;
    LeaderAndIsr state;  // with NONE
  };
  ErrorCode error = ErrorCode::NONE;  // of the whole request: then there are no partitions
  std::vector<Partition> partitions;
};

// One partition of an answer; `message` says why when there is an error and more to say than its
// name.
struct PartitionOutcome {
  ErrorCode error = ErrorCode::NONE;
  std::string message;
  BrokerId leader{-1};  // of an election that was successful
};
using PartitionOutcomes = std::map<TopicPartition, PartitionOutcome>;

struct ShutdownAnswer {
  ErrorCode error = ErrorCode::NONE;
  std::vector<TopicPartition> remaining;  // still led by the broker: nobody else could be elected
};

// ---- All of it, in the order of performance

// What ControllerCore::handle returns. The runner performs one Effects to its end before it hands
// in the next event: first sends and answers. If ask_unclean names topics, it then answers with the
// event UncleanElectionsAllowed; else, if there are writes, it performs them and reports
// WritesFinished. Both return the next Effects of the same event. An Effects without questions and
// writes ends the event.
struct Effects {
  std::vector<Send> sends;
  // Topics whose unclean.leader.election.enable must be known to go on. Writes are then empty.
  std::set<std::string> ask_unclean;

  std::map<std::string, TopicRepair>
      topic_repairs;  // by topic. Alone in their Effects: nobody hears of an id that is not written
  std::vector<StateWrite> state_writes;
  std::vector<AssignmentWrite> assignment_writes;
  std::vector<TopicRemoval> topic_removals;
  std::vector<std::string>
      deletion_request_removals;  // entries of /admin/delete_topics that name no topic, or with
                                  // delete.topic.enable=false
  bool remove_preferred_election = false;  // delete /admin/preferred_replica_election
  std::vector<ReassignmentRemoval> reassignment_removals;

  std::optional<AlterIsrAnswer> alter_answer;
  std::optional<PartitionOutcomes> reassign_answer;
  std::optional<PartitionOutcomes> elect_answer;
  std::optional<ShutdownAnswer> shutdown_answer;
  std::optional<MonoTime>
      wake_at;  // the event LeaderImbalanceCheckDue is due then; replaces the time set before

  bool has_writes() const {
    return !topic_repairs.empty() || !state_writes.empty() || !assignment_writes.empty() ||
           !topic_removals.empty() || !deletion_request_removals.empty() ||
           remove_preferred_election || !reassignment_removals.empty();
  }
  bool ends_event() const { return ask_unclean.empty() && !has_writes(); }
};

}  // namespace quokka
