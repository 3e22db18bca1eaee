#include "coord/controller/ongoing_reassignments.h"

#include "protocol/base/guard.h"

namespace quokka {
namespace {

// Kafka in KRaft mode rejects this too. In ZooKeeper mode it would delete the last replica that has
// all records.
Error would_lose_records(const Assignment& to) {
  return Error{ErrorCode::INVALID_REPLICA_ASSIGNMENT,
               "None of the replicas " + str(to.replicas) +
                   " that would remain is in sync and live: records would be lost."};
}

}  // namespace

// ---- Starting and resuming

void OngoingReassignments::request(const std::vector<ReassignRequest>& requests) {
  answer_.emplace();
  std::map<TopicPartition, const ReassignRequest*> last;
  for (const ReassignRequest& request : requests) last[request.tp] = &request;
  for (const auto& [tp, request] : last) {
    PartitionOutcome& outcome = (*answer_)[tp];
    const PartitionPicture* partition = picture_.partition(tp);
    if (request->expected && partition != nullptr && partition->assignment != *request->expected) {
      outcome = {ErrorCode::REASSIGNMENT_IN_PROGRESS, "The assignment has changed."};
      continue;
    }
    Result<Assignment> to = check(tp, request->target, true);
    if (!to) {
      outcome = {to.code(), to.error().message};
      continue;
    }
    if (request->keeps_replication_factor && request->target) {
      const size_t factor = target_of(partition->assignment).size();
      if (request->target->size() != factor) {
        outcome = {ErrorCode::INVALID_REPLICATION_FACTOR,
                   "The replication factor would change from " + std::to_string(factor) + " to " +
                       std::to_string(request->target->size()) + ", which the request forbids."};
        continue;
      }
    }
    remove_request(tp);  // the newest request wins, whether it came by API or by znode
    begin(tp, *std::move(to));
  }
}

void OngoingReassignments::request_by_znode(const std::map<TopicPartition, Replicas>& partitions) {
  std::erase_if(requested_, [&](const auto& known) { return !partitions.contains(known.first); });
  for (const auto& [tp, target] : partitions) {
    const auto known = requested_.find(tp);
    if (known != requested_.end() && known->second == target) continue;
    Result<Assignment> to = check(tp, target, false);
    if (!to) {
      requested_.erase(tp);
      request_removals_.push_back({tp, std::nullopt});
      continue;
    }
    requested_[tp] = target;
    begin(tp, *std::move(to));
  }
}

// For an API request, the new replicas must be live. As in Kafka, the znode may name brokers that
// have not started yet.
Result<Assignment> OngoingReassignments::check(const TopicPartition& tp,
                                               const std::optional<Replicas>& target,
                                               bool must_be_live) const {
  const PartitionPicture* partition = picture_.partition(tp);
  const Assignment current = partition == nullptr ? Assignment() : partition->assignment;
  if (!target && !is_reassigned(current))
    return Error{ErrorCode::NO_REASSIGNMENT_IN_PROGRESS,
                 "No partition reassignment is in progress."};
  if (target)
    if (Status legal = check_target(*target); !legal) return legal.error();
  Assignment to = reassigned(current, target ? *target : origin_of(current));
  for (BrokerId id : to.adding)
    if (target && must_be_live && !picture_.is_eligible(id))
      return Error{
          ErrorCode::INVALID_REPLICA_ASSIGNMENT,
          "Replica assignment has brokers that are not alive. Replica list: " + str(to.adding) +
              ", of which broker " + std::to_string(id.value) + " is not."};
  if (partition == nullptr || picture_.is_deleting(tp.topic))
    return Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "The partition does not exist."};
  if (!partition->state) return to;
  // A retained replica may be the only one in sync, and then stays until the target has its
  // records.
  if (!retained_of(current).empty()) to = with_needed_replicas(tp, to);
  if (!without_abandoned(*partition->state, to.replicas, picture_.online(tp, *partition)))
    return would_lose_records(to);
  return to;
}

void OngoingReassignments::resume_all() {
  for (const auto& [tp, assignment] : find(std::nullopt))
    if (!moves_.contains(tp)) begin(tp, assignment);
}

// If a started broker is in the target, its replica is started unless that has already happened,
// and the reassignment may complete.
void OngoingReassignments::resume_after_start(const std::set<BrokerId>& started) {
  for (const TopicPartition& tp : picture_.partitions_on(started)) {
    const Assignment& assignment = picture_.partition(tp)->assignment;
    if (!is_reassigned(assignment) || picture_.is_deleting(tp.topic) || moves_.contains(tp))
      continue;
    for (BrokerId id : target_of(assignment))
      if (started.contains(id)) begin(tp, assignment);
  }
}

void OngoingReassignments::resume_after_inquiry(const TopicPartition& tp) {
  const Assignment& assignment = picture_.partition(tp)->assignment;
  const auto requested = requested_.find(tp);
  if (requested != requested_.end())
    begin(tp, reassigned(assignment, requested->second));
  else if (is_reassigned(assignment))
    begin(tp, assignment);
}

void OngoingReassignments::resume_if_complete(const TopicPartition& tp) {
  const PartitionPicture* partition = picture_.partition(tp);
  if (!partition->state || !is_reassigned(partition->assignment) ||
      picture_.is_deleting(tp.topic) || moves_.contains(tp))
    return;
  const Assignment& assignment = partition->assignment;
  if (is_complete(assignment, *partition->state, picture_.online(tp, *partition)) ||
      with_needed_replicas(tp, assignment).replicas.size() < assignment.replicas.size())
    begin(tp, assignment);
}

// Records were committed with the help of an adding replica that had joined the ISR. Without it,
// fewer than min.insync.replicas copies could be left, and the loss of one disk could lose them.
Assignment OngoingReassignments::with_needed_replicas(const TopicPartition& tp,
                                                      const Assignment& to) const {
  const PartitionPicture& partition = *picture_.partition(tp);
  int32_t minimum = eligible_.estimated_minimum(tp.topic, partition.assignment);
  // The controller may not know the topic's min.insync.replicas until a replica has reported it in
  // a LeaderAndIsr response, so it assumes the replication factor until then.
  if (!eligible_.has_report(tp.topic))
    minimum = static_cast<int32_t>(origin_of(partition.assignment).size());
  if (!guard_on("E7")) minimum = 0;
  return with_retained(to, partition.assignment, *partition.state, minimum);
}

void OngoingReassignments::forget_topic(const std::string& topic) {
  for (auto at = requested_.begin(); at != requested_.end();) {
    if (at->first.topic != topic) {
      ++at;
      continue;
    }
    request_removals_.push_back({at->first, std::nullopt});
    at = requested_.erase(at);
  }
}

std::map<TopicPartition, Assignment> OngoingReassignments::find(
    const std::optional<std::vector<TopicPartition>>& partitions) const {
  std::map<TopicPartition, Assignment> found;
  auto consider = [&](const TopicPartition& tp, const PartitionPicture* partition) {
    if (partition != nullptr && is_reassigned(partition->assignment))
      found.emplace(tp, partition->assignment);
  };
  if (partitions) {
    for (const TopicPartition& tp : *partitions) consider(tp, picture_.partition(tp));
    return found;
  }
  for (const auto& [name, topic] : picture_.topics())
    for (const auto& [index, partition] : topic.partitions) consider({name, index}, &partition);
  return found;
}

// ---- Steps

OngoingReassignments::Writes OngoingReassignments::next_writes() {
  Writes writes;
  for (auto at = moves_.begin(); at != moves_.end();) {
    const bool goes_on = propose(at->first, at->second, writes);
    at = goes_on ? std::next(at) : moves_.erase(at);
  }
  recording_ = writes.assignments;
  return writes;
}

bool OngoingReassignments::propose(const TopicPartition& tp, Move& move, Writes& writes) {
  const PartitionPicture* partition = picture_.partition(tp);
  if (partition == nullptr || picture_.is_deleting(tp.topic)) {
    refuse(tp, {ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "The partition does not exist."});
    return false;
  }
  if (picture_.is_unreadable(tp)) {
    refuse(tp, unreadable_state(tp));
    return false;
  }
  // Replicas that this request has just added must still learn of the partition.
  if (move.step == Step::leave && inquiries_.is_contested(tp)) {
    if (answer_ && answer_->contains(tp)) refuse(tp, waits_for_logs(tp));
    return false;  // until resume_after_inquiry
  }
  const Replicas online = picture_.online(tp, *partition);
  if (move.step == Step::leave) {
    if (partition->state) move.to = with_needed_replicas(tp, move.to);
    const Replicas abandoned = difference(partition->assignment.replicas, move.to.replicas);
    if (partition->state && !abandoned.empty()) {
      auto left = without_abandoned(*partition->state, move.to.replicas, online);
      if (!left) {
        refuse(tp, would_lose_records(move.to));
        return false;
      }
      writes.states.emplace_back(tp, std::move(*left));
      return true;
    }
    move.step = Step::record;
  }
  if (move.step == Step::record) {
    if (move.to != partition->assignment) {
      writes.assignments.push_back({tp, move.to});
      return true;
    }
    move.step = Step::advance;
  }
  if (move.step == Step::advance) {
    if (!partition->state) {
      writes.without_leader.push_back(tp);
      return false;
    }
    move.completes = is_complete(move.to, *partition->state, online);
    writes.states.emplace_back(tp, move.completes
                                       ? with_target_only(*partition->state, move.to, online)
                                       : with_new_replicas(*partition->state));
    return true;
  }
  Assignment target{target_of(move.to), {}, {}};
  if (target == move.to) {
    finish(tp);
    return false;
  }
  writes.assignments.push_back({tp, std::move(target)});
  return true;
}

void OngoingReassignments::on_state_written(const TopicPartition& tp) {
  Move& move = moves_.at(tp);
  const PartitionPicture* partition = picture_.partition(tp);
  if (move.step == Step::leave) {
    removed_.remove(tp, difference(partition->assignment.replicas, move.to.replicas));
    outbox_.metadata(tp);  // A removed replica decides by this state whether to keep its log.
    move.step = Step::record;
    return;  // the remaining replicas are notified in the `advance` step
  }
  if (!move.completes) {
    // An adding replica that is in the ISR already has a log, so it is not flagged as new. If its
    // log directory has failed, the log must not be recreated.
    const Replicas adding = difference(move.to.adding, retained_of(move.to));
    outbox_.tell_replicas(tp, difference(adding, partition->state->isr));
    moves_.erase(tp);
    return;
  }
  // Brokers learn the target before the znode is written. A controller that is elected in between
  // finds the reassignment complete and repeats this step.
  picture_.put_assignment(tp, {target_of(move.to), {}, {}});
  outbox_.tell_replicas(tp);
  removed_.remove(tp, move.to.removing);
  move.step = Step::finish;
}

void OngoingReassignments::on_assignments_written() {
  for (const AssignmentWrite& write : std::exchange(recording_, {})) {
    if (picture_.partition(write.tp) == nullptr) continue;
    Move& move = moves_.at(write.tp);
    if (move.step == Step::record) {
      picture_.put_assignment(write.tp, write.assignment);
      move.step = Step::advance;
      continue;
    }
    finish(write.tp);
    moves_.erase(write.tp);
  }
}

void OngoingReassignments::finish(const TopicPartition& tp) {
  outbox_.postpone_metadata(tp);
  const Replicas& replicas = picture_.partition(tp)->assignment.replicas;
  const auto requested = requested_.find(tp);
  if (requested == requested_.end() || requested->second != replicas) return;
  requested_.erase(requested);
  request_removals_.push_back({tp, replicas});
}

void OngoingReassignments::refuse(const TopicPartition& tp, const Error& why) {
  if (answer_ && answer_->contains(tp)) (*answer_)[tp] = {why.code, why.message};
  remove_request(tp);
}

void OngoingReassignments::remove_request(const TopicPartition& tp) {
  if (requested_.erase(tp) > 0) request_removals_.push_back({tp, std::nullopt});
}

}  // namespace quokka
