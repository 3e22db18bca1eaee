// Applies each event to the picture and marks the affected partitions. core_steps.cc has the steps
// that follow.
#include "coord/controller/core.h"

#include "coord/controller/isr_proposal.h"
#include "protocol/base/check.h"
#include "protocol/base/guard.h"

namespace quokka {
namespace {

// A foreign controller erases the mark only with an unclean election. Before the confirmation, the
// config of the backup may have caused that, and not the operator.
bool may_have_lost_restore_mark(const TopicPartition& tp, const LeaderAndIsr& state,
                                const ControllerElected& event, const Picture& picture) {
  const znodes::Generation& generation = event.generation;
  if (generation.is_confirmed || generation.members.empty()) return false;
  const bool is_foreign = state.controller_epoch < event.own_controllers_since &&
                          state.eligibility.outage_epoch.value < 0;
  const auto of_leader = event.removals.find(state.leader);
  const bool is_distrusted = of_leader != event.removals.end() && of_leader->second.contains(tp) &&
                             of_leader->second.at(tp).distrust == znodes::Distrust::always;
  return is_foreign && (is_distrusted || picture.broker(state.leader) == nullptr ||
                        !generation.awaited().empty());
}

bool is_isr_stranded(const Picture& picture, BrokerId distrusted, const TopicPartition& tp) {
  const PartitionPicture* partition = picture.partition(tp);
  if (partition == nullptr || !partition->state || picture.is_unreadable(tp)) return false;
  const Replicas& isr = partition->state->isr;
  return contains(isr, distrusted) && has_unusable_log(picture, distrusted, tp) &&
         intersection(isr, picture.present(tp, *partition)).empty();
}

}  // namespace

Effects ControllerCore::handle(const ControllerEvent& event) {
  const bool continues = std::holds_alternative<UncleanElectionsAllowed>(event) ||
                         std::holds_alternative<WritesFinished>(event);
  if (!continues) {
    QUOKKA_CHECK(marked_.empty() && proposals_.empty() && removing_.empty() && elections_.empty() &&
                     reassignments_.is_at_rest() && repairs_.empty(),
                 "the event before has not ended");
    unclean_.clear();
    outbox_.allow_postponing(false);
    suspected_.forget_reports();
  }
  return std::visit([this](const auto& each) { return on(each); }, event);
}

Effects ControllerCore::on(const ControllerElected& event) {
  epoch_ = event.controller_epoch;
  own_controllers_since_ = event.own_controllers_since;
  maintenance_.set_brokers(event.maintenance);
  picture_.suspicions = event.suspicions;
  for (const LiveBroker& broker : event.brokers) {
    // If the broker registered after a state with it in the ISR was written, it restarted while
    // there was no controller. It must not keep leading in the same leader epoch: its log could
    // lack an unsynced tail that its followers have, and comparing epochs would not detect that.
    const auto since = event.in_sync_since.find(broker.view.id);
    if (guard_on("H32 c") && since != event.in_sync_since.end() && broker.epoch > since->second) {
      restarted_.push_back(broker);
      continue;
    }
    picture_.put_broker(broker);
    outbox_.live_brokers_to(broker.view.id);
    announce_to_.insert(broker.view.id);
  }
  for (const TopicAssignment& topic : event.vanished) {
    picture_.put_topic(topic);
    forget_topic(topic.name);
  }
  for (const TopicAssignment& topic : event.topics) add_topic(topic);
  for (const auto& [tp, state] : event.states)
    if (picture_.partition(tp) != nullptr)
      picture_.put_state(
          tp, after_foreign_controllers(state, picture_.partition(tp)->assignment.replicas,
                                        own_controllers_since_));
  for (const TopicPartition& tp : event.unreadable) picture_.put_unreadable(tp, {});
  inquiries_.set_generation(event.generation);
  picture_.has_mixed_history = event.generation.is_mixed || event.generation.number == 0;
  if (!event.generation.is_applied && !event.generation.is_confirmed) distrust_all_states();
  for (const auto& [tp, state] : event.states)
    if (may_have_lost_restore_mark(tp, state, event, picture_) &&
        picture_.partition(tp) != nullptr && !picture_.is_unreadable(tp))
      inquiries_.begin(tp, true);
  deletions_.set_retired(event.retired);
  request_deletions(event.deletions);
  removed_replicas_.load(event.removals);
  // Kafka may have added a distrusted replica to the ISR. If no trusted member is live to lead in
  // its place, the logs are compared again.
  for (const auto& [id, replicas] : event.removals)
    for (const auto& [tp, replica] : replicas)
      if (is_isr_stranded(picture_, id, tp)) inquiries_.begin(tp, true);
  elections_.request_preferred(event.preferred_election);
  remove_preferred_election_ = true;
  reassignments_.request_by_znode(event.reassignments);
  reassignments_.resume_all();
  outbox_.begin_term();
  next_imbalance_check_ = event.now + config_.leader_imbalance_first_check;
  Effects effects = next();
  if (config_.auto_leader_rebalance) effects.wake_at = next_imbalance_check_;
  return effects;
}

void ControllerCore::distrust_all_states() {
  for (const auto& [name, topic] : picture_.topics())
    for (const auto& [index, partition] : topic.partitions) {
      const TopicPartition tp{name, index};
      const Replicas& replicas = partition.assignment.replicas;
      if (picture_.is_unreadable(tp) || replicas.empty()) continue;
      // A partition that was new in the backup may have records too.
      if (!partition.state)
        picture_.put_state(
            tp, LeaderAndIsr{kNoLeader, topic.first_leader_epoch, replicas, false, {}, {}});
      inquiries_.begin(tp, true);
    }
}

// ---- Brokers

Effects ControllerCore::on(const BrokersChanged& event) {
  std::set<BrokerId> gone;
  for (const auto& [id, broker] : picture_.brokers()) gone.insert(id);
  std::vector<LiveBroker> started;
  bool changed = false;
  for (const LiveBroker& broker : event.brokers) {
    const LiveBroker* known = picture_.broker(broker.view.id);
    if (known == nullptr) {
      started.push_back(broker);
    } else if (guard_on("H32 a") && known->epoch != broker.epoch) {
      restarted_.push_back(broker);  // it also stays in `gone`
    } else {
      gone.erase(broker.view.id);
      if (known->view != broker.view) {
        picture_.put_broker(broker);
        changed = true;
      }
    }
  }
  if (!gone.empty()) stop_brokers(gone);
  if (!started.empty()) start_brokers(started);
  if (changed || !gone.empty()) outbox_.live_brokers_changed();
  return next();
}

void ControllerCore::mark_on(const std::set<BrokerId>& brokers) {
  for (const TopicPartition& tp : picture_.partitions_on(brokers)) {
    mark(tp);
    outbox_.metadata(tp);  // its offline replicas change
  }
}

void ControllerCore::stop_brokers(const std::set<BrokerId>& gone) {
  inquiries_.on_brokers_failed(gone);
  for (BrokerId id : gone) {
    eligible_.on_broker_gone(id);
    picture_.remove_broker(id);
    full_disks_.forget_broker(id);
    maintenance_.store_reports().forget_broker(id);
    announce_to_.erase(id);
  }
  mark_on(gone);
  deletions_.on_brokers_failed(gone);
  removed_replicas_.on_brokers_failed(gone);
}

void ControllerCore::start_brokers(const std::vector<LiveBroker>& started) {
  std::set<BrokerId> ids;
  for (const auto& [id, broker] : picture_.brokers()) outbox_.live_brokers_to(id);
  for (const LiveBroker& broker : started) {
    picture_.put_broker(broker);
    ids.insert(broker.view.id);
    removed_replicas_.on_broker_started(broker.view.id);
    outbox_.everything_to(broker.view.id);
    announce_to_.insert(broker.view.id);
  }
  mark_on(ids);
  for (const auto& [tp, inquiry] : inquiries_.all())
    if (inquiry.is_restored) mark(tp);
  reassignments_.resume_after_start(ids);
}

Effects ControllerCore::on(const LogDirsFailed& event) {
  announce_to_.insert(event.brokers.begin(), event.brokers.end());
  // A disk that hung may have recovered, and can now delete its logs.
  deletions_.on_log_dirs_changed(event.brokers);
  removed_replicas_.on_log_dirs_changed(event.brokers);
  for (const TopicPartition& tp : picture_.partitions_on(event.brokers))
    if (picture_.is_deleting(tp.topic)) mark(tp);
  return next();
}

Effects ControllerCore::on(const MaintenanceChanged& event) {
  std::set<BrokerId> released = maintenance_.brokers();
  for (BrokerId id : event.brokers) released.erase(id);
  maintenance_.set_brokers(event.brokers);
  for (const TopicPartition& tp : picture_.partitions_on(event.brokers)) mark(tp);
  std::vector<TopicPartition> preferring = picture_.partitions_on(released);
  std::erase_if(preferring, [&](const TopicPartition& tp) {
    return !released.contains(picture_.partition(tp)->assignment.replicas.front());
  });
  elections_.request_preferred(preferring);
  return next();
}

Effects ControllerCore::on(const RetiredBrokersChanged& event) {
  deletions_.set_retired(event.brokers);
  return next();
}

Effects ControllerCore::on(const SuspicionsChanged& event) {
  const bool has_news = picture_.suspicions.suspects != event.suspicions.suspects;
  // All suspects are examined, not only new ones, because a broker that has recovered may now
  // replace one that is still suspected.
  std::set<BrokerId> suspects;
  for (const auto& [id, suspect] : event.suspicions.suspects) suspects.insert(id);
  for (const Cut& cut : event.suspicions.cuts) suspects.insert(cut.to);
  const bool have_cuts_changed = picture_.suspicions.cuts != event.suspicions.cuts;
  picture_.suspicions = event.suspicions;
  if (!has_news && !have_cuts_changed) return next();
  if (has_news) outbox_.live_brokers_changed();
  if (suspects.empty()) return next();
  for (const TopicPartition& tp : picture_.partitions_on(suspects)) {
    const std::optional<LeaderAndIsr>& state = picture_.partition(tp)->state;
    if (!state || picture_.is_unreadable(tp)) continue;
    if (!suspected_.has_suspect_in_sync(tp) && !maintenance_.substitute_leader(tp, *state))
      continue;
    mark(tp);
    // The replicas report their current min.insync.replicas in the LeaderAndIsr responses. It may
    // be lower than the controller's estimate, and then allow the suspect to leave the ISR.
    outbox_.tell_replicas(tp);
  }
  return next();
}

Effects ControllerCore::on(const ControlledShutdownRequested& event) {
  auto refuse = [](ErrorCode error) {
    Effects effects;
    effects.shutdown_answer = ShutdownAnswer{error, {}};
    return effects;
  };
  const LiveBroker* known = picture_.broker(event.broker);
  // As in Kafka, a request with a broker epoch gets another error, because there is no registration
  // to compare the epoch with.
  if (known == nullptr)
    return refuse(event.broker_epoch.value < 0 ? ErrorCode::BROKER_NOT_AVAILABLE
                                               : ErrorCode::UNKNOWN_SERVER_ERROR);
  if (event.broker_epoch.value >= 0 && event.broker_epoch < known->epoch)
    return refuse(ErrorCode::STALE_BROKER_EPOCH);
  picture_.mark_shutting_down(event.broker);
  shutdown_ = event.broker;
  for (const TopicPartition& tp : picture_.partitions_on({event.broker})) {
    const PartitionPicture* partition = picture_.partition(tp);
    if (picture_.is_deleting(tp.topic) || !partition->state ||
        partition->assignment.replicas.size() < 2)
      continue;
    mark(tp);
    if (partition->state->leader != event.broker)
      outbox_.stop_replica(event.broker, tp, partition->state->leader_epoch, false);
  }
  return next();
}

Effects ControllerCore::on(const LeaderAndIsrAnswered& event) {
  const LiveBroker* known = picture_.broker(event.broker);
  if (known == nullptr || known->epoch != event.broker_epoch) return next();
  outbox_.on_leader_responded(event.broker);
  outbox_.allow_postponing(event.may_postpone_metadata);
  for (const auto& [tp, answer] : event.partitions) {
    if (picture_.partition(tp) == nullptr) continue;
    removed_replicas_.on_role_answered(event.broker, tp, answer.error);
    eligible_.on_log(tp.topic, answer.log);
    if (!retained_of(picture_.partition(tp)->assignment).empty())
      reassignments_.resume_if_complete(tp);
    if (answer.needs_probe)
      inquiries_.on_unreported_log(event.broker, tp);
    else if (inquiries_.on_log(event.broker, tp, answer.log))
      mark(tp);
    if (suspected_.has_suspect_in_sync(tp)) {
      suspected_.on_log(tp.topic, answer.log);
      mark(tp);
    }
    if (full_disks_.set(tp, event.broker, answer.space)) {
      outbox_.metadata(tp);
      mark(tp);
    }
    if (maintenance_.store_reports().set(tp, event.broker, answer.store)) mark(tp);
    const std::set<TopicPartition>* offline = picture_.offline_dirs(event.broker);
    const bool was_offline = offline != nullptr && offline->contains(tp);
    const bool is_offline = answer.error == ErrorCode::KAFKA_STORAGE_ERROR;
    if (is_offline == was_offline || (!is_offline && answer.error != ErrorCode::NONE)) continue;
    picture_.mark_dir_offline(event.broker, tp, is_offline);
    if (is_offline) deletions_.on_replica_offline(event.broker, tp);
    outbox_.metadata(tp);
    mark(tp);
  }
  return next();
}

Effects ControllerCore::on(const LogsProbed& event) {
  const LiveBroker* known = picture_.broker(event.broker);
  if (known == nullptr || known->epoch != event.broker_epoch) return next();
  for (auto [tp, log] : event.partitions) {
    const PartitionPicture* partition = picture_.partition(tp);
    if (partition == nullptr || !inquiries_.contains(tp)) continue;
    log.min_insync_replicas = eligible_.estimated_minimum(tp.topic, partition->assignment);
    if (inquiries_.on_log(event.broker, tp, log)) mark(tp);
  }
  return next();
}

Effects ControllerCore::on(const RecordsCompared& event) {
  for (const auto& [tp, result] : event.partitions) {
    if (!inquiries_.on_records_compared(tp, result)) continue;
    mark(tp);
    // A later controller may elect one of these logs without being able to compare them.
    for (const BrokerId id : result.mismatches.differing())
      removed_replicas_.distrust(id, tp, picture_.partition(tp)->state->leader_epoch,
                                 znodes::Distrust::always);
  }
  return next();
}

Effects ControllerCore::on(const StopReplicaAnswered& event) {
  const LiveBroker* known = picture_.broker(event.broker);
  if (known == nullptr || known->epoch != event.broker_epoch) return next();
  for (const auto& [tp, answer] : event.partitions) {
    removed_replicas_.on_stop_replica_answered(event.broker, tp, answer.error);
    if (deletions_.on_stop_replica_answered(event.broker, tp, answer.error)) mark(tp);
    // A replica that could not be created on a full disk must not bar its broker for good.
    const PartitionPicture* partition = picture_.partition(tp);
    if (answer.error == ErrorCode::NONE && partition != nullptr &&
        !contains(partition->assignment.replicas, event.broker))
      picture_.mark_dir_offline(event.broker, tp, false);
  }
  return next();
}

// ---- Topics

Effects ControllerCore::on(const TopicsChanged& event) {
  std::vector<std::string> gone;
  for (const auto& [name, topic] : picture_.topics())
    if (!event.names.contains(name)) gone.push_back(name);
  for (const std::string& name : gone) forget_topic(name);
  for (const TopicAssignment& topic : event.added)
    if (event.names.contains(topic.name)) add_topic(topic);
  return next();
}

Effects ControllerCore::on(const TopicChanged& event) {
  const auto& [name, topic] = event;
  const TopicPicture* known = picture_.topic(name);
  // The znode was removed externally, and the topic may have been recreated since.
  if (!topic || (known != nullptr && guard_on("H28 e") && known->created != topic->created)) {
    forget_topic(name);
    known = nullptr;
  }
  if (!topic) return next();
  if (known == nullptr) {
    add_topic(*topic);
    return next();
  }
  if (picture_.is_deleting(name))
    return next();  // partitions added to a topic that is being deleted are ignored
  repair_topic(*topic);
  for (const auto& [index, assignment] : topic->partitions) {
    const TopicPartition tp{name, index};
    if (picture_.partition(tp) != nullptr)
      continue;  // only a reassignment changes the replicas of a known partition
    picture_.put_assignment(tp, assignment);
    mark(tp);
  }
  return next();
}

void ControllerCore::add_topic(const TopicAssignment& topic) {
  if (picture_.topic(topic.name) != nullptr) return;
  TopicAssignment added = topic;
  // Tools older than Kafka 2.8 write znodes without a topic id. A znode may also have been copied
  // from another topic, including its id.
  const auto is_free = [&](const TopicId& id) {
    return !id.is_zero() && picture_.topic_name(id) == nullptr;
  };
  if (!is_free(topic.id) && is_free(topic.new_id)) {
    added.id = guard_on("H28 g") && topic.was_led && is_free(topic.known_id) ? topic.known_id
                                                                             : topic.new_id;
    repairs_[topic.name] = {added.id, {}};
  }
  picture_.put_topic(added);
  for (const auto& [index, assignment] : topic.partitions) mark({topic.name, index});
}

// Writes back what a tool has dropped from the znode of a known topic: tools older than Kafka 2.8
// drop the topic id, those older than 2.4 also the replicas that are being added and removed.
void ControllerCore::repair_topic(const TopicAssignment& read) {
  const TopicPicture& known = *picture_.topic(read.name);
  TopicRepair repair{known.id, {}};
  for (const auto& [index, assignment] : read.partitions) {
    auto partition = known.partitions.find(index);
    if (partition == known.partitions.end() || is_reassigned(assignment) ||
        !is_reassigned(partition->second.assignment))
      continue;
    repair.moving[index] = partition->second.assignment;
  }
  if (read.id != known.id || !repair.moving.empty()) repairs_[read.name] = std::move(repair);
}

void ControllerCore::forget_topic(const std::string& name) {
  const TopicPicture* topic = picture_.topic(name);
  if (topic == nullptr) return;
  outbox_.forgotten(name, *topic);
  inquiries_.end_all_of(name);
  eligible_.forget_topic(name);
  fences_.forget_topic(name);
  full_disks_.forget_topic(name);
  maintenance_.store_reports().forget_topic(name);
  reassignments_.forget_topic(name);
  std::erase_if(marked_, [&](const TopicPartition& tp) { return tp.topic == name; });
  deletions_.end(name);
  picture_.remove_topic(name);
}

Effects ControllerCore::on(const TopicDeletionsRequested& event) {
  request_deletions(event.topics);
  return next();
}

Effects ControllerCore::on(const TopicRemovalsDue&) {
  deletions_.resume_all();
  return next();
}

void ControllerCore::request_deletions(const DeletionRequests& requests) {
  // An awaited broker may have a newer topic of the same name. The next term reads the requests
  // again.
  if (!inquiries_.awaited_brokers().empty()) return;
  for (const auto& [name, requested] : requests) {
    const TopicPicture* topic = picture_.topic(name);
    // A request that is older than the topic was meant for a predecessor of the same name.
    if (!config_.delete_topics || topic == nullptr || requested < topic->created) {
      void_deletions_.push_back(name);
    } else if (!picture_.is_deleting(name)) {
      reassignments_.forget_topic(name);
      deletions_.begin(name);
      for (const auto& [index, partition] : topic->partitions) mark({name, index});
    }
  }
}

// ---- States of partitions

Effects ControllerCore::on(const PartitionStatesRepaired& event) {
  Effects effects;
  for (const auto& [tp, state] : event.states) {
    const std::optional<Replicas> failed = picture_.take_unreadable(tp);
    if (!failed || picture_.partition(tp) == nullptr) continue;
    picture_.put_state(tp, state ? std::optional(after_foreign_controllers(
                                       *state, picture_.partition(tp)->assignment.replicas,
                                       own_controllers_since_))
                                 : state);
    outbox_.metadata(tp);
    outbox_.tell_replicas(tp);
    mark(tp);
    // The state could not be marked as restored while it was unreadable.
    if (state && !inquiries_.generation().is_confirmed) {
      inquiries_.begin(tp, true);
      continue;
    }
    // A broker that failed in the meantime may have lost committed records, as after any failure.
    if (!state || !guard_on("A20 c")) continue;
    if (auto without = without_replicas(*state, *failed))
      propose(effects, {tp, Cause::marked, *std::move(without)});
  }
  if (effects.has_writes()) return effects;
  return next();
}

Effects ControllerCore::on(const AlterPartitionRequested& event) {
  const AlterIsrRequest& request = event.request;
  alter_answer_.emplace();
  outbox_.allow_postponing(event.may_postpone_metadata);
  const LiveBroker* known = picture_.broker(request.broker);
  if (known == nullptr || known->epoch != request.broker_epoch) {
    alter_answer_->error = ErrorCode::STALE_BROKER_EPOCH;
    return next();
  }
  Effects effects;
  propose_isr_changes(effects, request);
  for (const AlterIsrRequest& other : event.merged) propose_isr_changes(effects, other);
  if (effects.has_writes()) return effects;
  return next();
}

void ControllerCore::propose_isr_changes(Effects& effects, const AlterIsrRequest& request) {
  for (const AlterIsr& asked : request.partitions) {
    AlterIsrAnswer::Partition answer{
        asked.topic, asked.topic_id, asked.partition, ErrorCode::NONE, {}};
    if (!asked.topic_id.is_zero()) {
      const std::string* name = picture_.topic_name(asked.topic_id);
      answer.topic = name == nullptr ? std::string() : *name;
      if (name == nullptr) answer.error = ErrorCode::UNKNOWN_TOPIC_ID;
    }
    const TopicPartition tp{answer.topic, asked.partition};
    const PartitionPicture* partition = picture_.partition(tp);
    if (answer.error == ErrorCode::NONE && (partition == nullptr || !partition->state))
      answer.error = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    if (answer.error == ErrorCode::NONE && picture_.is_unreadable(tp))
      answer.error = ErrorCode::UNKNOWN_SERVER_ERROR;
    if (answer.error == ErrorCode::NONE && asked.leader_epoch_above.value >= 0)
      answer.error = raise_leader_epoch(effects, request.broker, tp, asked);
    else if (answer.error == ErrorCode::NONE)
      propose_isr_change(effects, request, asked, answer);
    alter_answer_->partitions.push_back(std::move(answer));
  }
}

// The partition has a readable state, and `answer` becomes the next entry of alter_answer_.
void ControllerCore::propose_isr_change(Effects& effects, const AlterIsrRequest& request,
                                        const AlterIsr& asked, AlterIsrAnswer::Partition& answer) {
  const TopicPartition tp{answer.topic, asked.partition};
  LeaderAndIsr state = *picture_.partition(tp)->state;
  bool must_write = false;
  answer.error = check_isr_proposal(request, asked, tp, picture_);
  if (fences_.fence(request, asked, tp, answer.error)) {
    answer.error = ErrorCode::FENCED_LEADER_EPOCH;
    state.leader_epoch = state.leader_epoch.next();
    must_write = true;
  } else if (answer.error == ErrorCode::NONE) {
    answer.state = state;
    if (!asked.is_withdrawal) {
      state.isr = asked.isr;
      state.recovering = asked.recovering;
      state.eligibility = eligible_.after(tp, state, asked);
    } else if (std::ranges::is_permutation(asked.isr, state.isr)) {
      state.isr = asked.isr;  // A foreign successor recognizes a retry only by this order.
    }
    // A late copy of an earlier proposal must not undo the ones after it.
    must_write = (asked.is_withdrawal || state != answer.state) &&
                 asked.partition_epoch == state.partition_epoch;
  }
  if (must_write) {
    propose(effects, {.tp = tp,
                      .cause = Cause::alter_partition,
                      .state = std::move(state),
                      .answer = alter_answer_->partitions.size(),
                      .is_version_0 = request.version == 0});
  }
  // Leaders that send version 0 retry only after an error of the whole request.
  if (request.version == 0 && answer.error == ErrorCode::NOT_CONTROLLER)
    alter_answer_->error = answer.error;
}

Effects ControllerCore::on(const PostponedMetadataDue&) {
  outbox_.release_postponed();
  return next();
}

Effects ControllerCore::on(const MetadataOutdated& event) {
  outbox_.repeat_metadata_to(event.brokers);
  return next();
}

// The leader learns the new epoch from LeaderAndIsr, as the followers do.
ErrorCode ControllerCore::raise_leader_epoch(Effects& effects, BrokerId leader,
                                             const TopicPartition& tp, const AlterIsr& asked) {
  const ErrorCode error = inquiries_.check_epoch_request(leader, tp, asked);
  LeaderAndIsr state = *picture_.partition(tp)->state;
  if (error != ErrorCode::NONE || state.leader_epoch > asked.leader_epoch_above) return error;
  state.leader_epoch = asked.leader_epoch_above.next();
  propose(effects, {tp, Cause::marked, std::move(state)});
  return ErrorCode::NONE;
}

// ---- Elections and reassignments

Effects ControllerCore::on(const PreferredElectionRequested& event) {
  elections_.request_preferred(event.partitions);
  remove_preferred_election_ = true;
  return next();
}

Effects ControllerCore::on(const ElectionsRequested& event) {
  if (event.type == ElectionType::unclean)
    for (const TopicPartition& tp : event.partitions) {
      // The restore mark makes these replicas usable, and the election then distrusts the others.
      if (are_all_records_distrusted(tp)) {
        inquiries_.begin(tp, true);
        mark(tp);
      }
      inquiries_.force(tp);
    }
  elections_.request(event.type, event.partitions);
  return next();
}

Effects ControllerCore::on(const LeaderImbalanceCheckDue& event) {
  if (!config_.auto_leader_rebalance) return next();
  if (event.now >= next_imbalance_check_) {
    elections_.request_if_imbalanced(config_.leader_imbalance_percent);
    next_imbalance_check_ = event.now + config_.leader_imbalance_check;
  }
  Effects effects = next();
  effects.wake_at = next_imbalance_check_;
  return effects;
}

Effects ControllerCore::on(const UncleanElectionEnabled& event) {
  for (const auto& [name, topic] : picture_.topics()) {
    if (event.topic && name != *event.topic) continue;
    for (const auto& [index, partition] : topic.partitions) {
      const TopicPartition tp{name, index};
      if (partition.state && !picture_.is_online(partition.state->leader, tp)) mark(tp);
    }
  }
  return next();
}

Effects ControllerCore::on(const LogInquiryHalfOver&) {
  for (const TopicPartition& tp : inquiries_.on_half_over()) mark(tp);
  return next();
}

Effects ControllerCore::on(const ReassignmentsRequested& event) {
  outbox_.allow_postponing(event.may_postpone_metadata);
  reassignments_.request(event.requests);
  return next();
}

Effects ControllerCore::on(const ReassignmentZnodeChanged& event) {
  reassignments_.request_by_znode(event.partitions);
  return next();
}

// ---- For metrics

ControllerCounts ControllerCore::counts() const {
  ControllerCounts counts;
  counts.active_brokers = picture_.brokers().size();
  counts.topics = picture_.topics().size();
  for (const auto& [name, topic] : picture_.topics()) {
    const bool deleting = picture_.is_deleting(name);
    TopicPartition tp{name, {}};
    for (const auto& [index, partition] : topic.partitions) {
      if (!partition.state) continue;
      ++counts.partitions;
      if (deleting) continue;
      tp.partition = index;
      if (!picture_.is_present(partition.state->leader, tp)) ++counts.offline_partitions;
      if (!has_preferred_leader(partition.assignment, *partition.state) &&
          !maintenance_.brokers().contains(partition.assignment.replicas.front()))
        ++counts.preferred_replica_imbalance;
    }
  }
  counts.unclean_leader_elections = unclean_leader_elections_;
  counts.topics_to_delete = picture_.deleting().size();
  for (const std::string& topic : picture_.deleting())
    if (is_deletion_stuck(topic)) ++counts.topics_ineligible_to_delete;
  return counts;
}

}  // namespace quokka
