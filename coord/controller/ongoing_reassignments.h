// Partitions that are being reassigned to other replicas (reassignment.h has the rules). A
// reassignment goes through these steps, and what a step writes is in ZooKeeper before anything
// follows from it:
//
//   leave     Replicas of an earlier target that was given up leave the in-sync set and are
//   removed. The state is written even if none of them was in
//             the set, which shows that this broker is still the controller.
//   record    The topic's znode names the target, the new replicas and those that will be removed.
//   A new controller goes on from here. advance   If a replica of the target is not in sync: the
//   leader epoch rises, and LeaderAndIsr goes to the old and the new replicas. The reassignment
//             then rests until an in-sync set grows or a broker starts. If all are in sync: the
//             other replicas leave the set, the leader changes if it is one of them, and they are
//             removed.
//   finish    The topic's znode names the target alone, and clients are told.
//
// Owned by ControllerCore, which writes what next_writes() returns and reports when it is written.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coord/controller/effects.h"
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
  // All of them outlive it.
  OngoingReassignments(Picture& picture, Outbox& outbox, RemovedReplicas& removed,
                       const LogInquiries& inquiries)
      : picture_(picture), outbox_(outbox), removed_(removed), inquiries_(inquiries) {}

  // ---- Beginning and going on

  // AlterPartitionReassignments: take_answer() has a result for each partition when the requests
  // are recorded.
  void request(const std::vector<ReassignRequest>& requests);
  // The content of /admin/reassign_partitions. Entries that were there before are being carried out
  // already.
  void request_by_znode(const std::map<TopicPartition, Replicas>& partitions);
  // A new controller goes on with everything that the topics' znodes name.
  void resume_all();
  void resume_after_start(const std::set<BrokerId>& started);
  // The partition had no leader because its replicas were asked for their logs, and has one now.
  void resume_after_inquiry(const TopicPartition& tp);
  // The state of the partition changed: its target may be in sync now.
  void resume_if_complete(const TopicPartition& tp);
  // The topic is deleted or gone.
  void forget_topic(const std::string& topic);

  // ---- Steps

  struct Writes {
    std::vector<std::pair<TopicPartition, LeaderAndIsr>> states;
    std::vector<AssignmentWrite> assignments;
    std::vector<TopicPartition>
        without_leader;  // nothing is written: their first leader must be elected before
  };
  // The next step of every reassignment that does not rest.
  Writes next_writes();
  void on_state_written(const TopicPartition& tp);
  // The assignments of the last next_writes().
  void on_assignments_written();

  std::optional<PartitionOutcomes> take_answer() { return std::exchange(answer_, std::nullopt); }
  // Entries of /admin/reassign_partitions that are finished, refused or replaced.
  std::vector<ReassignmentRemoval> take_request_removals() {
    return std::exchange(request_removals_, {});
  }

  // Partitions that are being reassigned, of those named or of all.
  std::map<TopicPartition, Assignment> find(
      const std::optional<std::vector<TopicPartition>>& partitions) const;
  // True if every reassignment rests.
  bool is_at_rest() const { return moves_.empty(); }

 private:
  enum class Step { leave, record, advance, finish };
  struct Move {
    Assignment to;
    Step step = Step::leave;
    bool completes = false;  // the state that `advance` proposed has the target alone
  };

  void begin(const TopicPartition& tp, Assignment to) { moves_[tp] = Move{std::move(to)}; }
  Result<Assignment> check(const TopicPartition& tp, const std::optional<Replicas>& target,
                           bool must_be_live) const;
  // False: the reassignment has ended, or rests.
  bool propose(const TopicPartition& tp, Move& move, Writes& writes);
  void finish(const TopicPartition& tp);
  void refuse(const TopicPartition& tp, const Error& why);
  void remove_request(const TopicPartition& tp);

  Picture& picture_;
  Outbox& outbox_;
  RemovedReplicas& removed_;
  const LogInquiries& inquiries_;
  std::map<TopicPartition, Replicas>
      requested_;  // entries of /admin/reassign_partitions that are being carried out

  // Of the event that is being handled; empty when it has ended.
  std::map<TopicPartition, Move> moves_;
  std::vector<AssignmentWrite> recording_;  // being written
  std::vector<ReassignmentRemoval> request_removals_;
  std::optional<PartitionOutcomes> answer_;
};

}  // namespace quokka
