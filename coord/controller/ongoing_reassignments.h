// Drives the partition reassignments in progress; reassignment.h has the rules. A reassignment goes
// through these steps, and each step is stored in ZooKeeper before it takes effect:
//
// - leave: The replicas of an abandoned earlier target leave the ISR and are removed, unless they
//   must be retained. The state is written even if none of them was in the ISR, which proves that
//   this broker is still the controller.
// - record: The target, the adding replicas and the removing replicas are written to the topic's
//   znode. A new controller resumes from here.
// - advance: If a target replica is not in sync, the leader epoch is bumped and LeaderAndIsr is
//   sent to the old and new replicas. The reassignment is then idle until the ISR grows or a broker
//   starts. If all target replicas are in sync, the other replicas leave the ISR and are removed,
//   and a new leader is elected if one of them was the leader.
// - finish: Only the target is written to the topic's znode, and UpdateMetadata is sent.
//
// ControllerCore owns it, performs the writes that next_writes() returns, and reports their
// completion.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coord/controller/effects.h"
#include "coord/controller/eligible_replicas.h"
#include "coord/controller/events.h"
#include "coord/controller/log_inquiries.h"
#include "coord/controller/outbox.h"
#include "coord/controller/picture.h"
#include "coord/controller/reassignment.h"
#include "coord/controller/removed_replicas.h"
#include "protocol/base/result.h"

namespace quokka {

class OngoingReassignments {
 public:
  // All arguments must outlive this object.
  OngoingReassignments(Picture& picture, Outbox& outbox, RemovedReplicas& removed,
                       const LogInquiries& inquiries, const EligibleReplicas& eligible)
      : picture_(picture),
        outbox_(outbox),
        removed_(removed),
        inquiries_(inquiries),
        eligible_(eligible) {}

  // ---- Starting and resuming

  // Handles AlterPartitionReassignments. Once the requests are recorded, take_answer() returns a
  // result for each partition.
  void request(const std::vector<ReassignRequest>& requests);
  // Handles the content of /admin/reassign_partitions. Entries that were seen before are already in
  // progress.
  void request_by_znode(const std::map<TopicPartition, Replicas>& partitions);
  // Resumes all reassignments recorded in the topics' znodes, after a controller failover.
  void resume_all();
  void resume_after_start(const std::set<BrokerId>& started);
  // Called when a log inquiry has ended and the partition has a leader again.
  void resume_after_inquiry(const TopicPartition& tp);
  // Called when the partition's state has changed, because its target may now be in sync, or a
  // retained replica may be no longer needed.
  void resume_if_complete(const TopicPartition& tp);
  // Called when the topic is being deleted or is gone.
  void forget_topic(const std::string& topic);

  // ---- Steps

  struct Writes {
    std::vector<std::pair<TopicPartition, LeaderAndIsr>> states;
    std::vector<AssignmentWrite> assignments;
    // Partitions for which nothing is written, because they need their first leader election.
    std::vector<TopicPartition> without_leader;
  };
  // Returns the writes for the next step of every reassignment that is not idle.
  Writes next_writes();
  void on_state_written(const TopicPartition& tp);
  // Called when the assignments from the last next_writes() have been written.
  void on_assignments_written();

  std::optional<PartitionOutcomes> take_answer() { return std::exchange(answer_, std::nullopt); }
  // Returns the entries of /admin/reassign_partitions that are finished, rejected or replaced.
  std::vector<ReassignmentRemoval> take_request_removals() {
    return std::exchange(request_removals_, {});
  }

  // Returns the reassignments in progress for `partitions`, or for all partitions if it is nullopt.
  std::map<TopicPartition, Assignment> find(
      const std::optional<std::vector<TopicPartition>>& partitions) const;
  // Returns true if every reassignment is idle.
  bool is_at_rest() const { return moves_.empty(); }

 private:
  enum class Step { leave, record, advance, finish };
  struct Move {
    Assignment to;
    Step step = Step::leave;
    bool completes = false;  // the state that `advance` proposed contains only the target
  };

  void begin(const TopicPartition& tp, Assignment to) { moves_[tp] = Move{std::move(to)}; }
  Result<Assignment> check(const TopicPartition& tp, const std::optional<Replicas>& target,
                           bool must_be_live) const;
  // The partition must have a state.
  Assignment with_needed_replicas(const TopicPartition& tp, const Assignment& to) const;
  // Returns false if the reassignment has ended or is idle.
  bool propose(const TopicPartition& tp, Move& move, Writes& writes);
  void finish(const TopicPartition& tp);
  void refuse(const TopicPartition& tp, const Error& why);
  void remove_request(const TopicPartition& tp);

  Picture& picture_;
  Outbox& outbox_;
  RemovedReplicas& removed_;
  const LogInquiries& inquiries_;
  const EligibleReplicas& eligible_;
  // The entries of /admin/reassign_partitions that are in progress.
  std::map<TopicPartition, Replicas> requested_;

  // The state of the current event. These fields are empty between events.
  std::map<TopicPartition, Move> moves_;
  std::vector<AssignmentWrite> recording_;  // being written
  std::vector<ReassignmentRemoval> request_removals_;
  std::optional<PartitionOutcomes> answer_;
};

}  // namespace quokka
