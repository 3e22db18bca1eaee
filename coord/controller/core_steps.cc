// The steps that complete every event: decide the marked partitions, write their new states and
// notify the brokers.
#include <algorithm>
#include <utility>

#include "coord/controller/change_causes.h"
#include "coord/controller/core.h"
#include "protocol/base/check.h"
#include "protocol/base/guard.h"

namespace quokka {

Effects ControllerCore::next() {
  Effects effects;
  effects.topic_repairs = std::exchange(repairs_, {});
  if (!effects.topic_repairs.empty()) return effects;
  // The accepted ISR changes have been written by now.
  effects.alter_answer = std::exchange(alter_answer_, std::nullopt);
  while (true) {
    propose_marked(effects);
    if (!effects.ends_event()) break;
    announce();
    if (!restarted_.empty()) {
      // The failure of these brokers has been handled, so they can start.
      start_brokers(std::exchange(restarted_, {}));
      continue;
    }
    propose_elections(effects);
    if (!effects.ends_event()) break;
    effects.removal_records = removed_replicas_.take_writes();
    if (!effects.ends_event()) break;
    propose_reassignments(effects);
    if (!effects.ends_event()) break;
    for (const TopicPartition& tp : removed_replicas_.take_released()) mark(tp);
    if (!marked_.empty()) continue;
    deletions_.skip_retired();
    removed_replicas_.advance();
    if (removed_replicas_.has_writes()) continue;
    remove_finished(effects);
    if (!effects.ends_event()) break;
    effects.reassign_answer = reassignments_.take_answer();
    effects.elect_answer = elections_.take_answer();
    answer_shutdown(effects);
    break;
  }
  if (!effects.state_writes.empty()) effects.removal_records = removed_replicas_.take_writes();
  effects.record_queries = inquiries_.take_queries();
  if (guard_on("H37")) effects.sends = outbox_.take_first(epoch_);
  // An assignment write erases replicas from ZooKeeper, so their StopReplica must be sent first.
  if (effects.ends_event() || !effects.assignment_writes.empty())
    for (Send& send : outbox_.take_last(epoch_)) effects.sends.push_back(std::move(send));
  return effects;
}

// ---- Deciding

void ControllerCore::propose_marked(Effects& effects) {
  Effects decided;
  std::vector<Proposal> proposals;
  for (const TopicPartition& tp : marked_) {
    const PartitionPicture* partition = picture_.partition(tp);
    if (partition == nullptr) continue;
    if (picture_.is_unreadable(tp)) {
      if (picture_.is_deleting(tp.topic)) deletions_.remove_replicas(tp);
      continue;
    }
    if (inquiries_.update(tp)) reassignments_.resume_after_inquiry(tp);
    std::optional<LeaderAndIsr> state = decide(tp, *partition, decided);
    if (!state && partition->state && must_rewrite(tp, *partition->state) &&
        !picture_.is_deleting(tp.topic)) {
      state = partition->state;
      state->leader_epoch = state->leader_epoch.next();
    }
    if (!state && partition->state && !picture_.is_deleting(tp.topic) && !inquiries_.contains(tp) &&
        can_improve(tp, *partition->state))
      state = partition->state;
    if (state)
      proposals.push_back({tp, Cause::marked, std::move(*state), !partition->state});
    else if (picture_.is_deleting(tp.topic))
      deletions_.remove_replicas(tp);
  }
  if (!decided.ask_unclean.empty()) {
    // All marked partitions are decided again once the configs are known.
    for (const std::string& topic : decided.ask_unclean) unclean_.emplace(topic, false);
    effects.ask_unclean = std::move(decided.ask_unclean);
    return;
  }
  marked_.clear();
  for (Proposal& proposal : proposals) propose(effects, std::move(proposal));
}

std::optional<LeaderAndIsr> ControllerCore::decide(const TopicPartition& tp,
                                                   const PartitionPicture& partition,
                                                   Effects& effects) const {
  const Replicas& replicas = partition.assignment.replicas;
  const Replicas online = picture_.online(tp, partition);
  if (!partition.state) {
    if (picture_.is_deleting(tp.topic)) return std::nullopt;
    std::optional<LeaderAndIsr> first = elect_new(replicas, online);
    if (first) first->leader_epoch = picture_.topic(tp.topic)->first_leader_epoch;
    return first;
  }
  const LeaderAndIsr& state = *partition.state;

  if (picture_.is_deleting(tp.topic)) {
    if (state.leader.value < 0) return std::nullopt;
    // Kafka also shrinks the ISR to one replica. If that broker had just lost its disk, it would
    // refuse to start as the only in-sync replica, while the deletion waits for it.
    LeaderAndIsr none = state;
    none.leader = kNoLeader;
    none.leader_epoch = state.leader_epoch.next();
    if (none.isr.empty()) none.isr = {state.leader};
    return none;
  }
  if (inquiries_.contains(tp)) return decide_by_logs(tp, effects);
  // The only replica has restarted. No other replica can have records, so it stays the leader,
  // which avoids writing a leaderless state that would be replaced immediately.
  if (replicas.size() == 1 && state.isr == replicas && has_restarted(replicas.front())) {
    LeaderAndIsr again = state;
    again.leader = replicas.front();
    again.leader_epoch = state.leader_epoch.next();
    return again;
  }
  // While the leader is online, the only change is that offline replicas leave the ISR.
  if (contains(online, state.leader)) return without_replicas(state, difference(state.isr, online));

  const Replicas present = picture_.present(tp, partition);
  std::optional<LeaderAndIsr> elected;
  if (contains(present, state.leader)) {
    elected = elect_controlled_shutdown(state, replicas, online, difference(present, online));
  } else {
    bool unclean = false;
    // If logs can be compared, the partition first loses its leader, and an inquiry follows.
    if (only_unclean(state, replicas, online) && !inquiries_.can_compare(tp)) {
      const std::optional<bool> allowed = unclean_allowed(tp.topic, effects);
      if (!allowed) return std::nullopt;
      unclean = *allowed;
    }
    elected = elect_offline(state, replicas, online, unclean);
  }
  if (elected) return elected;
  Replicas gone = difference(state.isr, present);
  if (state.leader.value >= 0 && !contains(present, state.leader) && !contains(gone, state.leader))
    gone.push_back(state.leader);
  return without_replicas(state, gone);
}

bool ControllerCore::are_all_records_distrusted(const TopicPartition& tp) const {
  const PartitionPicture* partition = picture_.partition(tp);
  if (partition == nullptr || !partition->state || picture_.is_unreadable(tp)) return false;
  const LogInquiry* inquiry = inquiries_.find(tp);
  const auto has_lost_its_log = [&](BrokerId id) {
    if (inquiry == nullptr || !inquiry->logs.contains(id)) return false;
    const ReplicaLog& log = inquiry->logs.at(id);
    const LeaderAndIsr& state = *partition->state;
    const bool is_holder = contains(state.isr, id) || contains(state.eligibility.eligible, id);
    return may_have_lost_all_records(log.end, log.integrity, is_holder);
  };
  return removed_replicas_.has_live_distrusted(tp) &&
         std::ranges::all_of(picture_.present(tp, *partition), has_lost_its_log);
}

bool ControllerCore::has_restarted(BrokerId id) const {
  return std::any_of(restarted_.begin(), restarted_.end(),
                     [id](const LiveBroker& broker) { return broker.view.id == id; });
}

bool ControllerCore::must_rewrite(const TopicPartition& tp, const LeaderAndIsr& state) const {
  if (state.partition_epoch.value < 0) return true;  // The state znode is gone.
  // A foreign controller does not maintain the shared end, and a leader learns it only in a new
  // epoch.
  return state.controller_epoch < own_controllers_since_ && state.leader.value >= 0 &&
         !inquiries_.contains(tp) && eligible_.after(tp, state).shared_end.value >= 0;
}

bool ControllerCore::can_improve(const TopicPartition& tp, const LeaderAndIsr& state) const {
  return maintenance_.substitute_leader(tp, state) || !suspected_.leaving(tp, state).empty();
}

std::optional<LeaderAndIsr> ControllerCore::decide_by_logs(const TopicPartition& tp,
                                                           Effects& effects) const {
  if (are_all_records_distrusted(tp)) return inquiries_.decide(tp, false);
  const LogInquiries::Progress progress = inquiries_.progress(tp);
  bool may_elect = progress == LogInquiries::Progress::complete;
  if (progress == LogInquiries::Progress::needs_unclean) {
    // The config of a backup is not the operator's decision.
    const LogInquiry& inquiry = *inquiries_.find(tp);
    const std::optional<bool> allowed = inquiry.is_forced || inquiry.is_restored
                                            ? inquiry.is_forced
                                            : unclean_allowed(tp.topic, effects);
    if (!allowed) return std::nullopt;
    may_elect = *allowed;
  }
  return inquiries_.decide(tp, may_elect);
}

std::optional<bool> ControllerCore::unclean_allowed(const std::string& topic,
                                                    Effects& effects) const {
  const auto answer = unclean_.find(topic);
  if (answer != unclean_.end()) return answer->second;
  effects.ask_unclean.insert(topic);
  return std::nullopt;
}

Effects ControllerCore::on(const UncleanElectionsAllowed& event) {
  for (const std::string& topic : event.topics) unclean_[topic] = true;
  return next();
}

// ---- Proposing

void ControllerCore::propose(Effects& effects, Proposal proposal) {
  const PartitionPicture& before = *picture_.partition(proposal.tp);
  if (proposal.cause != Cause::alter_partition)
    maintenance_.replace_leader(proposal.tp, proposal.state, proposal.cause == Cause::election);
  if (proposal.cause == Cause::marked && !inquiries_.contains(proposal.tp))
    suspected_.shrink(proposal.tp, proposal.state);
  if (proposal.cause == Cause::reassignment)
    proposal.state.eligibility = eligible_.after_reassignment(proposal.tp, proposal.state);
  else if (proposal.cause != Cause::alter_partition)
    proposal.state.eligibility = eligible_.after(proposal.tp, proposal.state);
  const LogInquiry* inquiry = inquiries_.find(proposal.tp);
  const bool is_restored = inquiry != nullptr && inquiry->is_restored;
  const Replicas& replicas = before.assignment.replicas;
  const bool ends_outage =
      proposal.state.leader.value >= 0 &&
      (is_restored || (before.state && before.state->leader.value < 0 && replicas.size() > 1));
  const bool may_reuse_epoch = before.state && proposal.state.leader.value >= 0 &&
                               proposal.state.leader_epoch > before.state->leader_epoch &&
                               std::ranges::any_of(before.state->isr, [this](BrokerId id) {
                                 return inquiries_.is_doubted(id);
                               });
  if ((ends_outage || may_reuse_epoch) && guard_on("H21 k"))
    proposal.state.leader_epoch = epoch_after_outage(proposal.state, replicas, is_restored);
  if (ends_outage) proposal.state.eligibility.outage_epoch = proposal.state.leader_epoch;
  if (ends_outage && is_restored)
    for (const BrokerId id : replicas)
      removed_replicas_.distrust(id, proposal.tp, proposal.state.leader_epoch,
                                 inquiries_.distrust_of(id, proposal.tp, proposal.state));
  proposal.state.controller_epoch = epoch_;
  effects.state_writes.push_back(
      {proposal.tp, proposal.state, picture_.topic(proposal.tp.topic)->created});
  proposals_.push_back(std::move(proposal));
}

void ControllerCore::propose_elections(Effects& effects) {
  for (RequestedElections::Elected& elected : elections_.next())
    propose(effects, {elected.tp, Cause::election, std::move(elected.state), false, std::nullopt,
                      elected.type});
}

void ControllerCore::propose_reassignments(Effects& effects) {
  OngoingReassignments::Writes writes = reassignments_.next_writes();
  for (auto& [tp, state] : writes.states)
    propose(effects, {tp, Cause::reassignment, std::move(state)});
  effects.assignment_writes = std::move(writes.assignments);
  for (const TopicPartition& tp : writes.without_leader) mark(tp);
}

// Queues LeaderAndIsr for all partitions of the brokers that have not received any state yet.
void ControllerCore::announce() {
  if (announce_to_.empty()) return;
  for (const TopicPartition& tp : picture_.partitions_on(announce_to_)) {
    const PartitionPicture* partition = picture_.partition(tp);
    if (!partition->state || picture_.is_deleting(tp.topic)) continue;
    for (BrokerId id : partition->assignment.replicas)
      if (announce_to_.contains(id)) outbox_.leader_and_isr(id, tp, false);
  }
  announce_to_.clear();
}

// Removes the znodes of deleted topics and of completed requests.
void ControllerCore::remove_finished(Effects& effects) {
  removing_ = deletions_.finished();
  for (const std::string& topic : removing_) {
    TopicRemoval removal{topic, {}, picture_.topic(topic)->id};
    for (const auto& [index, partition] : picture_.topic(topic)->partitions)
      removal.partitions.push_back(index);
    effects.topic_removals.push_back(std::move(removal));
  }
  effects.deletion_request_removals = std::exchange(void_deletions_, {});
  effects.remove_preferred_election = std::exchange(remove_preferred_election_, false);
  effects.reassignment_removals = reassignments_.take_request_removals();
}

void ControllerCore::answer_shutdown(Effects& effects) {
  if (!shutdown_) return;
  ShutdownAnswer answer;
  for (const TopicPartition& tp : picture_.partitions_on({*shutdown_})) {
    const PartitionPicture* partition = picture_.partition(tp);
    if (partition->state && partition->state->leader == *shutdown_ &&
        partition->assignment.replicas.size() > 1 && !picture_.is_deleting(tp.topic))
      answer.remaining.push_back(tp);
  }
  effects.shutdown_answer = std::move(answer);
  shutdown_.reset();
}

// ---- Results of the writes

Effects ControllerCore::on(const WritesFinished& event) {
  QUOKKA_CHECK_EQ(event.outcomes.size(), proposals_.size());
  const std::vector<Proposal> proposals = std::exchange(proposals_, {});
  std::vector<StateChange> changes;
  for (size_t i = 0; i < proposals.size(); ++i) {
    const StateOutcome& outcome = event.outcomes[i];
    if (auto change = outcome.done ? describe_change(proposals[i]) : std::nullopt)
      changes.push_back(*std::move(change));
    if (outcome.done)
      on_state_written(proposals[i]);
    else if (outcome.unreadable)
      on_state_unreadable(proposals[i]);
    else
      on_state_refused(proposals[i], outcome);
  }
  reassignments_.on_assignments_written();
  for (const std::string& topic : std::exchange(removing_, {})) {
    // If the topic were forgotten, the next listing would give it leaders, and the deletion would
    // later remove the records that they have acknowledged.
    if (const auto blocked = event.blocked_topics.find(topic);
        blocked != event.blocked_topics.end()) {
      deletions_.pause(topic, blocked->second);
      continue;
    }
    inquiries_.end_all_of(topic);
    eligible_.forget_topic(topic);
    full_disks_.forget_topic(topic);
    maintenance_.store_reports().forget_topic(topic);
    deletions_.end(topic);
    picture_.remove_topic(topic);
  }
  Effects effects = next();
  effects.state_changes = std::move(changes);
  return effects;
}

bool ControllerCore::is_unclean_election(const Proposal& proposal) const {
  const std::optional<LeaderAndIsr>& before = picture_.partition(proposal.tp)->state;
  const LeaderAndIsr& after = proposal.state;
  if (!before || after.leader.value < 0 || after.leader == before->leader) return false;
  if (inquiries_.contains(proposal.tp))
    return inquiries_.progress(proposal.tp) == LogInquiries::Progress::needs_unclean;
  return after.recovering && !contains(before->isr, after.leader);
}

std::optional<StateChange> ControllerCore::describe_change(const Proposal& proposal) const {
  const std::optional<LeaderAndIsr>& before = picture_.partition(proposal.tp)->state;
  const LeaderAndIsr& after = proposal.state;
  if (!before || picture_.is_deleting(proposal.tp.topic)) return std::nullopt;
  if (before->leader == after.leader && std::ranges::is_permutation(before->isr, after.isr))
    return std::nullopt;
  StateChange change{proposal.tp, before->leader, after.leader, before->isr, after.isr};
  change.details = "Leader epoch: " + std::to_string(after.leader_epoch.value) + ".";
  const LogInquiry* inquiry = inquiries_.find(proposal.tp);
  if (is_unclean_election(proposal)) change.kind = StateChange::Kind::unclean_election;
  if (!after.eligibility.eligible.empty())
    change.details += " Eligible leader replicas: " + str(after.eligibility.eligible) + ".";
  if (inquiry != nullptr && after.leader.value >= 0)
    describe_compared_logs(*before, inquiries_.ranked_logs(proposal.tp), change);
  switch (proposal.cause) {
    case Cause::marked:
      if (const auto why = maintenance_.why_avoided(proposal.tp, before->leader, after.leader);
          why && before->isr == after.isr && after.leader.value >= 0)
        change.cause = "broker " + std::to_string(before->leader.value) + " " + *why;
      else
        change.cause = availability_cause(change, picture_, restarted_, inquiry);
      break;
    case Cause::election:
      change.cause = proposal.election == ElectionType::preferred
                         ? "preferred leader election"
                         : "a client requested an election of type UNCLEAN";
      break;
    case Cause::alter_partition:
      change.kind = StateChange::Kind::stored_for_leader;
      change.cause = "the leader, broker " + std::to_string(after.leader.value) + ", requested it";
      break;
    case Cause::reassignment:
      change.cause = "reassignment";
      break;
  }
  return change;
}

// Returns true for an ISR expansion, the removal of a suspect from the ISR, and a step of a
// reassignment, unless the leader changes. Delaying their UpdateMetadata does not affect producers.
// A removal or a step raises the leader epoch, so consumers that check it retry until the update.
bool ControllerCore::can_metadata_wait(const Proposal& proposal) const {
  const std::optional<LeaderAndIsr>& before = picture_.partition(proposal.tp)->state;
  const LeaderAndIsr& after = proposal.state;
  if (!before || after.leader != before->leader) return false;
  if (proposal.cause == Cause::reassignment) return true;
  if (after.isr == before->isr) return false;
  return std::ranges::all_of(difference(before->isr, after.isr), [&](BrokerId id) {
    return is_impaired(picture_, id, proposal.tp, after.leader);
  });
}

void ControllerCore::on_state_written(const Proposal& proposal) {
  LeaderAndIsr state = proposal.state;
  state.partition_epoch = state.partition_epoch.next();  // -1 for a new znode: its version is 0
  const PartitionPicture* partition = picture_.partition(proposal.tp);
  const BrokerId leader_before = partition->state ? partition->state->leader : kNoLeader;
  const Replicas isr_before = partition->state ? partition->state->isr : Replicas();
  const bool keeps_epoch = partition->state && partition->state->leader_epoch == state.leader_epoch;
  if (proposal.cause == Cause::alter_partition)
    alter_answer_->partitions[*proposal.answer].state = state;
  const bool is_election = state.leader.value >= 0 && state.leader != leader_before;
  if (is_unclean_election(proposal)) ++unclean_leader_elections_;
  std::optional<LeaderAndIsr> leaderless;
  if (is_election && leader_before.value < 0) leaderless = partition->state;
  const bool is_postponed = can_metadata_wait(proposal);
  picture_.put_state(proposal.tp, std::move(state));
  if (guard_on("H39"))
    is_postponed ? outbox_.postpone_metadata(proposal.tp) : outbox_.metadata(proposal.tp);
  if (picture_.is_deleting(proposal.tp.topic))
    return mark(proposal.tp);  // its replicas may be removed now
  if (proposal.cause == Cause::reassignment) return reassignments_.on_state_written(proposal.tp);
  if (proposal.cause == Cause::election) elections_.on_written(proposal.tp, proposal.state.leader);
  // The leader that proposed an ISR change needs no LeaderAndIsr, unless it was fenced.
  if (proposal.cause != Cause::alter_partition || !keeps_epoch)
    outbox_.tell_replicas(
        proposal.tp, proposal.is_new ? partition->assignment.replicas : Replicas(), leader_before);
  // An AlterPartition that adds only suspects causes no shrink, unless they replace a worse member.
  // A Kafka leader would add them back after each shrink, without end.
  const auto fetches = [&](BrokerId id) {
    return can_fetch(picture_, id, proposal.tp, proposal.state.leader);
  };
  const bool can_shrink =
      proposal.cause != Cause::alter_partition ||
      std::ranges::any_of(difference(proposal.state.isr, isr_before), [&](BrokerId id) {
        return !is_impaired(picture_, id, proposal.tp, proposal.state.leader) ||
               (fetches(id) && !std::ranges::all_of(isr_before, fetches));
      });
  if ((can_shrink && !suspected_.leaving(proposal.tp, proposal.state).empty()) ||
      maintenance_.substitute_leader(proposal.tp, proposal.state))
    mark(proposal.tp);
  if (proposal.state.leader.value < 0 &&
      (proposal.state.eligibility.is_restored || inquiries_.can_compare(proposal.tp)))
    mark(proposal.tp);
  if (leaderless) outbox_.await_leader(proposal.tp, *std::move(leaderless));
  if (proposal.state.leader.value >= 0 && inquiries_.end(proposal.tp))
    reassignments_.resume_after_inquiry(proposal.tp);
  reassignments_.resume_if_complete(proposal.tp);
}

// Handles a version mismatch. The controller decides again from the current state, except for an
// ISR change, which the leader must propose again.
void ControllerCore::on_state_refused(const Proposal& proposal, const StateOutcome& outcome) {
  std::optional<LeaderAndIsr> current = outcome.current;
  if (guard_on("A20 b") && !current && !outcome.topic_gone) {
    // The znode was removed externally. Keep the last known state, because an initial election
    // would assume that any live replica has all records.
    current = picture_.partition(proposal.tp)->state;
    if (current) current->partition_epoch = PartitionEpoch();
    if (current && proposal.cause == Cause::alter_partition) mark(proposal.tp);
  }
  if (current)
    current = after_foreign_controllers(
        *current, picture_.partition(proposal.tp)->assignment.replicas, own_controllers_since_);
  if (!current) inquiries_.end(proposal.tp);
  picture_.put_state(proposal.tp, std::move(current));
  outbox_.metadata(proposal.tp);
  outbox_.tell_replicas(proposal.tp);
  if (outcome.topic_gone && proposal.cause != Cause::alter_partition) return;
  switch (proposal.cause) {
    case Cause::marked:
      mark(proposal.tp);
      break;
    case Cause::election:
      elections_.repeat(proposal.tp, proposal.election);
      break;
    case Cause::reassignment:
      break;  // its step is proposed again
    case Cause::alter_partition: {
      // After INVALID_UPDATE_VERSION a leader waits for a newer leader epoch. None follows if the
      // write was lost with its connection, or if an earlier attempt has succeeded after all. The
      // leader must then get an error that it retries.
      const auto& stored = outcome.current;
      const bool is_retriable =
          stored && (stored->partition_epoch == proposal.state.partition_epoch ||
                     (stored->leader_epoch == proposal.state.leader_epoch &&
                      stored->isr == proposal.state.isr));
      alter_answer_->partitions[*proposal.answer].error =
          is_retriable ? ErrorCode::REQUEST_TIMED_OUT : ErrorCode::INVALID_UPDATE_VERSION;
      // Leaders that send version 0 retry only after an error of the whole request.
      if (is_retriable && proposal.is_version_0 && alter_answer_->error == ErrorCode::NONE)
        alter_answer_->error = ErrorCode::REQUEST_TIMED_OUT;
      break;
    }
  }
}

void ControllerCore::on_state_unreadable(const Proposal& proposal) {
  const PartitionPicture& partition = *picture_.partition(proposal.tp);
  picture_.put_unreadable(
      proposal.tp, partition.state
                       ? difference(partition.state->isr, picture_.present(proposal.tp, partition))
                       : Replicas());
  if (proposal.cause == Cause::alter_partition)
    alter_answer_->partitions[*proposal.answer].error = ErrorCode::UNKNOWN_SERVER_ERROR;
  if (proposal.cause == Cause::election)
    elections_.repeat(proposal.tp, proposal.election);  // the retry fails the request with an error
}

}  // namespace quokka
