// The controller's events, one at a time: what watches have marked is read and handed to the core, requests and answers wait in line; what the core
// decides is performed to its end.
#include <utility>

#include <fmt/format.h>

#include "coord/audit/change_audit.h"
#include "coord/controller/runner/control_requests.h"
#include "coord/controller/runner/shell.h"
#include "coord/recovery/generation.h"
#include "coord/view/control_plane_fallback.h"
#include "coord/znodes/paths.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {

// ---- In line

void ControllerRunner::Shell::on_watch(WatchEvent, const std::string& path) {
  if (path == znodes::kController) return look_at_controller();
  if (!is_active()) return;
  if (path == znodes::kBrokerIds || path.starts_with("/brokers/ids/")) {
    marks_.brokers = true;
  } else if (path == znodes::kTopics) {
    marks_.topics = true;
  } else if (path == znodes::kDeleteTopics) {
    queue_deletions();
  } else if (path == znodes::kLogDirEventNotification) {
    marks_.log_dirs = true;
  } else if (path == znodes::kPreferredReplicaElection) {
    marks_.preferred = true;
  } else if (path == znodes::kReassignPartitions) {
    marks_.reassignments = true;
  } else if (path.starts_with("/brokers/topics/")) {
    std::string name = path.substr(znodes::kTopics.size() + 1);
    if (name.find('/') == std::string::npos) marks_.changed_topics.insert(std::move(name));
    for (const TopicPartition& tp : watched_states_)
      if (path == znodes::partition_state_path(tp.topic, tp.partition)) marks_.unreadable_states.insert(tp);
  }
  pump();
}

void ControllerRunner::Shell::post(ControllerEvent event) {
  post([this, event = std::move(event)] { perform(decide(event)); }, nullptr);
}

void ControllerRunner::Shell::post(Task run, Task refuse) {
  if (!is_active()) {
    if (refuse) refuse();
    return;
  }
  waiting_.push_back({std::move(run), std::move(refuse)});
  pump();
}

void ControllerRunner::Shell::pump() {
  if (busy_ || !core_) return;
  busy_ = true;
  ports_.loop.post(in_term([](Shell& self) { self.take_event(); }));
}

void ControllerRunner::Shell::take_event() {
  // Who is live goes first: all else depends on it.
  if (marks_.brokers) return read_brokers();
  if (std::exchange(marks_.suspicions, false)) return perform(decide(SuspicionsChanged{suspicions_}));
  if (std::exchange(marks_.postponed_metadata, false)) return perform(decide(PostponedMetadataDue{}));
  if (deltas_->has_outdated()) return perform(decide(MetadataOutdated{deltas_->take_outdated()}));
  if (!marks_.new_deletions.empty()) return decide_deletions();
  if (marks_.topics) return read_topics();
  if (!marks_.changed_topics.empty()) {
    auto first = marks_.changed_topics.extract(marks_.changed_topics.begin());
    return read_topic(first.value());
  }
  if (!marks_.unreadable_states.empty()) return read_repaired_states();
  if (marks_.log_dirs) return read_log_dir_events();
  if (marks_.preferred) return read_preferred_election();
  if (marks_.reassignments) return read_reassignment_request();
  if (waiting_.empty()) {
    busy_ = false;
    return;
  }
  Waiting next = std::move(waiting_.front());
  waiting_.pop_front();
  refuse_current_ = std::move(next.refuse);
  next.run();
}

void ControllerRunner::Shell::event_over() {
  refuse_current_ = nullptr;
  answer_current_ = nullptr;
  busy_ = false;
  counts_.reset();
  if (const auto since = std::exchange(brokers_since_, std::nullopt); since && brokers_dealt_with_) brokers_dealt_with_(ports_.loop.now() - *since);
  if (const MovedWorkBySuspect moved = moved_.take(); !moved.empty() && failover_.on_moved) failover_.on_moved(moved);
  if (const auto generation = std::exchange(generation_to_apply_, std::nullopt)) mark_generation_applied(ports_.session, *generation);
  log_waiting_deletions();
  log_inquiries();
  end_inquiries_later();
  if (comparer_) comparer_->update();
  release_postponed_metadata();
  watch_unreadable_states();
  waits_.look();
  if (event_over_) event_over_();
  pump();
}

// ---- What watches have marked

void ControllerRunner::Shell::read_brokers() {
  brokers_since_ = ports_.loop.now();
  marks_.brokers = false;
  reader_->brokers(in_term([](Shell& self, ClusterReader::Brokers read) {
    if (!guard_on("H36 f")) self.marks_.brokers = false;
    std::vector<LiveBroker> brokers = std::move(read.found);
    // It is live, whatever somebody wrote into its znode.
    for (const auto& [id, epoch] : read.unreadable)
      if (const LiveBroker* known = self.core_->picture().broker(id); known != nullptr && known->epoch == epoch) brokers.push_back(*known);
    self.log_brokers(brokers);
    self.set_peers(brokers);
    self.perform(self.decide(BrokersChanged{std::move(brokers)}));
  }));
}

void ControllerRunner::Shell::log_brokers(const std::vector<LiveBroker>& brokers) const {
  std::set<BrokerId> gone;
  for (const auto& [id, broker] : core_->picture().brokers()) gone.insert(id);
  for (const LiveBroker& broker : brokers) {
    const LiveBroker* known = core_->picture().broker(broker.view.id);
    gone.erase(broker.view.id);
    if (known == nullptr)
      log_info("Broker {} has registered with broker epoch {}", broker.view.id, broker.epoch);
    else if (known->epoch != broker.epoch)
      log_info("Broker {} has restarted: its broker epoch is {}, and was {}", broker.view.id, broker.epoch, known->epoch);
  }
  for (BrokerId id : gone) log_info("Broker {} has stopped or failed: it is not registered in ZooKeeper any more", id);
}

// Unlike other marks, this one waits in line, so that a stream of deletions does not starve the requests of brokers and clients.
void ControllerRunner::Shell::queue_deletions() {
  if (!std::exchange(marks_.deletions, true)) post([this] { read_deletions(); }, nullptr);
}

// A topic's znodes remain if its request is gone or if they cannot be removed, and then no watch fires. The delay limits the retries.
void ControllerRunner::Shell::check_removals_later() {
  if (std::exchange(marks_.removals, true)) return;
  term_.call_after(kRemovalCheckDelay, in_term([](Shell& self) {
    self.marks_.removals = false;
    self.post(TopicRemovalsDue{});
    self.queue_deletions();
  }));
}

// Deletions are read first: the topics they name are then among those read.
void ControllerRunner::Shell::read_deletions() {
  marks_.deletions = false;
  reader_->deletion_requests(core_->picture().deleting(), in_term([](Shell& self, DeletionRequests requests) {
    self.marks_.new_deletions = std::move(requests);
    self.read_topics();
  }));
}

void ControllerRunner::Shell::read_topics() {
  marks_.topics = false;
  reader_->children(std::string(znodes::kTopics), in_term([](Shell& self, std::vector<std::string> names) {
                      auto all = std::make_shared<std::set<std::string>>(names.begin(), names.end());
                      std::erase_if(names, [&](const std::string& name) { return self.core_->picture().topic(name) != nullptr; });
                      self.reader_->topics(std::move(names), self.in_term([all](Shell& again, std::vector<TopicAssignment> found) {
                        again.offer_ids(found);
                        for (const TopicAssignment& topic : found) again.audit_new_partitions(topic);
                        for (const auto& [name, topic] : again.core_->picture().topics())
                          if (!all->contains(name)) {
                            again.log_removed_topic(name);
                            again.reconsider_deletion(name);
                          }
                        again.perform(again.decide(TopicsChanged{std::move(*all), std::move(found)}));
                      }));
                    }));
}

// A topic whose znode has changed may have been recreated, with or without its request. The request is read again after that znode.
void ControllerRunner::Shell::decide_deletions() {
  for (const std::string& name : marks_.changed_topics)
    if (marks_.new_deletions.erase(name) != 0) queue_deletions();
  perform(decide(TopicDeletionsRequested{std::exchange(marks_.new_deletions, {})}));
}

// Called when a topic's znode has changed. If somebody has removed it during the deletion, the request remains and would block the name.
void ControllerRunner::Shell::reconsider_deletion(const std::string& topic) {
  if (core_->picture().is_deleting(topic)) queue_deletions();
}

void ControllerRunner::Shell::audit_new_partitions(const TopicAssignment& topic) const {
  const TopicPicture* known = core_->picture().topic(topic.name);
  const size_t count = topic.partitions.size();
  if (known == nullptr || known->created != topic.created)
    audit_observation(fmt::format("Topic {} created: partition count {}", topic.name, count));
  else if (count > known->partitions.size() && !core_->picture().is_deleting(topic.name))
    audit_observation(fmt::format("Partition count of topic {} changed from {} to {}", topic.name, known->partitions.size(), count));
}

void ControllerRunner::Shell::log_removed_topic(const std::string& name) const {
  audit_observation("Topic " + name + " deleted");
  log_warn("Topic {} no longer exists, because somebody removed its znode {}. Its replicas stop, and their logs stay on disk", name,
           znodes::topic_path(name));
}

void ControllerRunner::Shell::read_topic(const std::string& name) {
  reader_->topic(name, in_term([name](Shell& self, std::optional<TopicAssignment> topic, bool is_gone) {
                   if (!topic && !is_gone) return self.event_over();
                   std::vector<TopicAssignment> read;
                   if (topic) read.push_back(*std::move(topic));
                   self.offer_ids(read);
                   if (!read.empty()) self.audit_new_partitions(read.front());
                   if (read.empty() && self.core_->picture().topic(name) != nullptr) self.log_removed_topic(name);
                   self.reconsider_deletion(name);
                   self.perform(self.decide(TopicChanged{name, read.empty() ? std::nullopt : std::optional(std::move(read.front()))}));
                 }));
}

void ControllerRunner::Shell::watch_unreadable_states() {
  std::erase_if(watched_states_, [&](const TopicPartition& tp) { return !core_->picture().unreadable().contains(tp); });
  for (const auto& [tp, went] : core_->picture().unreadable())
    if (watched_states_.insert(tp).second) marks_.unreadable_states.insert(tp);
}

void ControllerRunner::Shell::read_repaired_states() {
  auto wanted = std::make_shared<std::set<TopicPartition>>(std::exchange(marks_.unreadable_states, {}));
  reader_->states({wanted->begin(), wanted->end()}, Watch::yes, in_term([wanted](Shell& self, ClusterReader::States found) {
                    PartitionStatesRepaired repaired;
                    for (const TopicPartition& tp : *wanted) {
                      if (found.unreadable.contains(tp)) continue;
                      const TopicPicture* topic = self.core_->picture().topic(tp.topic);
                      auto state = found.states.find(tp);
                      if (state != found.states.end())
                        repaired.states[tp] = std::move(state->second);
                      else if (topic != nullptr)
                        repaired.states[tp] = self.missing_state(topic->id, tp);
                    }
                    self.perform(self.decide(std::move(repaired)));
                  }));
}

void ControllerRunner::Shell::read_log_dir_events() {
  marks_.log_dirs = false;
  reader_->children(std::string(znodes::kLogDirEventNotification), in_term([](Shell& self, std::vector<std::string> names) {
                      auto kept = std::make_shared<std::vector<std::string>>(names);
                      self.reader_->log_dir_events(std::move(names), self.in_term([kept](Shell& again, std::set<BrokerId> brokers) {
                                                     again.remove_notifications(znodes::kLogDirEventNotification, *kept);
                                                     again.perform(again.decide(LogDirsFailed{std::move(brokers)}));
                                                   }));
                    }));
}

void ControllerRunner::Shell::read_preferred_election() {
  marks_.preferred = false;
  reader_->preferred_election(in_term([](Shell& self, bool exists, std::vector<TopicPartition> partitions) {
    if (!exists) return self.event_over();
    self.perform(self.decide(PreferredElectionRequested{std::move(partitions)}));
  }));
}

void ControllerRunner::Shell::read_reassignment_request() {
  marks_.reassignments = false;
  // Topics are read before it: it names none that is not known.
  reader_->reassignments(in_term([](Shell& self, std::map<TopicPartition, Replicas> partitions) {
    self.perform(self.decide(ReassignmentZnodeChanged{std::move(partitions)}));
  }));
}

// ---- Deciding and performing

Effects ControllerRunner::Shell::decide(const ControllerEvent& event) {
  log_debug("Controller event {}", event);
  return core_->handle(event);
}

void ControllerRunner::Shell::perform(Effects effects) {
  // The session can outlast a quick restore, and the decision may then rest on the backup's data.
  if (std::exchange(has_reconnected_, false)) return raise_term_stamp([this, effects = std::move(effects)]() mutable { perform(std::move(effects)); });
  moved_.count(core_->picture(), effects);
  state_changes_.add(std::move(effects.state_changes));
  if (effects.wake_at) set_timer(*effects.wake_at);
  for (const Send& each : effects.sends) send(each);
  for (const TopicPartition& tp : effects.record_queries) compare_records(tp);
  answer(effects);
  if (!effects.ask_unclean.empty()) {
    const bool otherwise = defaults_.unclean_leader_election_enable && defaults_.unclean_leader_election_enable();
    return reader_->unclean_allowed(std::move(effects.ask_unclean), otherwise, in_term([](Shell& self, std::set<std::string> allowed) {
                                      self.perform(self.decide(UncleanElectionsAllowed{std::move(allowed)}));
                                    }));
  }
  if (!effects.has_writes()) return event_over();
  const PartitionsByLeader planned = planned_leader_changes(core_->picture(), effects.state_writes);
  if (planned.empty() || !failover_.prepare_leader_changes) return write(effects);
  prepared_ = std::move(effects);
  failover_.prepare_leader_changes(planned, preparation_.bind([this] { end_preparation(); }));
  if (marks_.suspicions) hurry_preparation();
}

// A leader that waits for long has usually lost a follower, or has failed itself. The failover must not wait behind it.
void ControllerRunner::Shell::hurry_preparation() {
  if (prepared_ && !(suspicions_.suspects.empty() && suspicions_.cuts.empty())) preparation_.call_after(kHurriedPreparation, [this] { end_preparation(); });
}

void ControllerRunner::Shell::end_preparation() {
  preparation_.restart();
  write(*std::exchange(prepared_, std::nullopt));
}

void ControllerRunner::Shell::write(const Effects& effects) {
  if (!effects.state_writes.empty() && !has_recorded_brokers()) return record_brokers_and_write(effects);
  log_effects(effects);
  auto written = [removals = effects.topic_removals, stamps = needs_term_stamp(effects)](Shell& self, WritesEnd how, WritesFinished result) {
    if (!self.on_writes_end(how)) return;
    for (const TopicRemoval& removal : removals)
      if (result.withdrawn_topics.contains(removal.topic))
        audit_observation("Topic " + removal.topic + " deleted", "Only its local logs were deleted, because somebody withdrew the deletion");
      else if (!result.blocked_topics.contains(removal.topic))
        audit_observation("Topic " + removal.topic + " deleted", "The controller completed its deletion");
    if (!removals.empty()) self.check_removals_later();
    Task finish = [&self, result = std::move(result)]() mutable { self.perform(self.decide(std::move(result))); };
    stamps ? self.raise_term_stamp(std::move(finish)) : finish();
  };
  FencedWrites::perform(ports_.session, epoch_version_, effects, in_term(std::move(written)));
}

// Logs the writes before they are performed. Changes of leaders and ISRs are logged once they are written (Effects::state_changes).
void ControllerRunner::Shell::log_effects(const Effects& effects) {
  for (const auto& [topic, repair] : effects.topic_repairs)
    log_warn("Writing topic id {1} to the znode of topic {0}, which lacks it. Tools older than Kafka 2.8 drop the topic id", topic, repair.id.str());
  size_t older = 0;
  for (const StateWrite& write : effects.state_writes) {
    log_debug("Writing the state of partition {}: leader {}, leader epoch {}, in-sync replicas {}", write.tp, write.state.leader,
              write.state.leader_epoch, str(write.state.isr));
    if (core_->picture().is_deleting(write.tp.topic)) continue;
    if (const auto inquiry = core_->inquiries().find(write.tp); inquiry != core_->inquiries().end() && inquiry->second.is_restored) {
      if (++older <= kPartitionsLoggedMax) log_election_by_logs(write, inquiry->second.logs);
    }
  }
  if (older > kPartitionsLoggedMax) log_error("{} more partitions have an older state in ZooKeeper than in their logs", older - kPartitionsLoggedMax);
  for (const AssignmentWrite& write : effects.assignment_writes)
    if (is_reassigned(write.assignment))
      log_info("Reassigning partition {}: replicas {}, adding ({}), removing ({})", write.tp, str(write.assignment.replicas),
               str(write.assignment.adding), str(write.assignment.removing));
    else
      log_info("Completing the reassignment of partition {} to replicas {}", write.tp, str(write.assignment.replicas));
  for (const ReassignmentRemoval& removal : effects.reassignment_removals)
    log_info("Removing the request to reassign partition {1} from {0}: it is {2}", znodes::kReassignPartitions, removal.tp,
             removal.replicas ? "done" : "refused or replaced");
  for (const std::string& topic : effects.deletion_request_removals)
    log_warn("Ignoring and removing the request {} to delete topic {}: {}", znodes::delete_topic_path(topic), topic,
             !config_.controller.delete_topics           ? "delete.topic.enable is false"
             : core_->picture().topic(topic) == nullptr ? "the topic does not exist, or its znode cannot be parsed"
                                                         : "the request counts as older than the topic, so it may be meant for an earlier one");
  for (const RemovalRecordWrite& write : effects.removal_records)
    if (write.record.empty())
      log_info("Broker {} has no logs of removed replicas of topic {} left to delete", write.broker, write.topic);
    else if (std::ranges::any_of(write.record, [](const auto& each) { return each.second.distrust != znodes::Distrust::none; }))
      log_warn("Recording that logs of topic {} on broker {} may differ from the other replicas after the restore of ZooKeeper. In a cluster with Kafka "
               "or an earlier release, such a log is replaced with a copy of the leader's if it loses an unclean election",
               write.topic, write.broker);
    else
      log_info("Recording the removed replicas of topic {} on broker {}, which deletes their logs when it returns. Number of replicas: {}", write.topic,
               write.broker, write.record.size());
  for (const TopicRemoval& removal : effects.topic_removals)
    log_info("Deleting the znodes of topic {}: all its replicas are deleted or recorded as removed", removal.topic);
}

void ControllerRunner::Shell::log_election_by_logs(const StateWrite& write, const ReplicaLogs& logs) const {
  if (write.state.leader.value < 0) return;  // log_inquiries follows
  std::string told;
  for (const auto& [id, log] : logs)
    told += fmt::format("{}broker {} ends at offset {} of leader epoch {}", told.empty() ? "" : ", ", id.value, log.end.value, log.last_epoch.value);
  log_warn("Elected the replica with the most complete log for partition {}, whose state in ZooKeeper was too old: broker {} leads ({})", write.tp,
           write.state.leader, told);
}

// Partitions that have no leader although replicas are live.
void ControllerRunner::Shell::log_inquiries() {
  size_t failed = 0, older = 0;
  bool is_comparing = false;
  std::set<BrokerId> awaited;
  for (const auto& [tp, inquiry] : core_->inquiries()) {
    const PartitionPicture* partition = core_->picture().partition(tp);
    if (partition == nullptr || !partition->state) continue;
    ++(inquiry.is_restored ? older : failed);
    is_comparing = is_comparing || (inquiry.query && !inquiry.mismatches);
    for (BrokerId id : partition->assignment.replicas)
      if (!inquiry.logs.contains(id) || (!inquiry.is_restored && inquiry.logs.at(id).end.value < 0)) awaited.insert(id);
  }
  if (older > 0)
    for (const BrokerId id : core_->awaited_brokers()) awaited.insert(id);
  if (is_comparing && awaited.empty()) return;
  const std::string brokers = str(Replicas(awaited.begin(), awaited.end()));
  std::string text;
  if (older > 0 && awaited.empty())
    text = fmt::format("{} partitions have no leader after ZooKeeper was restored, because no log is known to contain all others. Run quokka explain", older);
  else if (older > 0)
    text = fmt::format(
        "{} partitions have no leader and wait for brokers {}: ZooKeeper's data is older than the logs, as after a backup was restored, and any "
        "replica may have records that the others lack. To go on without a broker, follow the advice of quokka explain",
        older, brokers);
  else if (failed > 0)
    text = fmt::format(
        "{} partitions have no leader, because all in-sync replicas failed. The controller compares the logs of the replicas, and lacks those of "
        "brokers {}. If the partitions are still offline after 5 seconds, run quokka explain",
        failed, brokers);
  if (text == std::exchange(inquiries_logged_, text) || text.empty()) return;
  if (older > 0)
    log_error("{}", text);
  else
    log_info("{}", text);
}

void ControllerRunner::Shell::log_waiting_deletions() {
  std::erase_if(deletions_logged_, [&](const std::string& topic) { return !core_->picture().is_deleting(topic); });
  for (const std::string& topic : core_->picture().deleting()) {
    if (deletions_logged_.contains(topic)) continue;
    std::string brokers;
    for (BrokerId id : core_->deletion_waits_for(topic)) brokers += " " + std::to_string(id.value);
    if (brokers.empty()) continue;
    log_warn("The deletion of topic {} waits for brokers that have replicas of it and are offline:{}. Start them, or run quokka decommission for those that will not return",
             topic, brokers);
    deletions_logged_.insert(topic);
  }
}

bool ControllerRunner::Shell::on_writes_end(WritesEnd how) {
  switch (how) {
    case WritesEnd::done: return true;
    case WritesEnd::deposed:
      resign("another controller was elected");
      look_at_controller();
      return false;
    case WritesEnd::expired: return false;  // the session's event follows
    case WritesEnd::failed: give_up("its writes to ZooKeeper fail"); return false;
  }
  return false;
}

void ControllerRunner::Shell::set_peers(const std::vector<LiveBroker>& brokers) {
  std::vector<PeerAddress> peers;
  for (const LiveBroker& broker : brokers) {
    if (!broker.has_generations && core_->generation().awaits(broker.view.id)) report_scanned_broker(ports_.session, broker.view.id);
    // During a rolling restart that adds or removes the control plane listener, some brokers lack it.
    const Endpoint* control_plane = config_.control_plane_listener ? broker.view.endpoint(*config_.control_plane_listener) : nullptr;
    const Endpoint* inter_broker = broker.view.endpoint(config_.inter_broker_listener);
    const Endpoint* endpoint = control_plane != nullptr ? control_plane : inter_broker;
    if (endpoint == nullptr) {
      log_error("The controller cannot reach broker {}, which does not advertise listener {}. Add a listener to all brokers before any of them uses it",
                broker.view.id, config_.inter_broker_listener);
      continue;
    }
    if (config_.control_plane_listener && control_plane == nullptr)
      log_warn("The controller uses listener {} for broker {}, which does not advertise the control plane listener {}", endpoint->listener,
               broker.view.id, *config_.control_plane_listener);
    peers.push_back({broker.view.id, broker.epoch, endpoint->host, endpoint->port, endpoint->security_protocol, control_plane != nullptr});
    if (may_fall_back(control_plane, inter_broker)) peers.back().fallback = *inter_broker;
  }
  std::erase_if(probers_, [&](const auto& each) {
    return std::ranges::none_of(peers, [&](const PeerAddress& peer) { return each.first == std::pair(peer.id, peer.epoch); });
  });
  ports_.peers.set_brokers(peers);
  propagation_.set_brokers(peers);
}

void ControllerRunner::Shell::send(const Send& what) {
  // An awaited broker may have a newer topic of the same name. It gets its roles from the next controller. Kafka rejects another topic id, and
  // needs its roles to be probed.
  if (const auto* roles = std::get_if<LeaderAndIsrSend>(&what); roles != nullptr && contains(core_->awaited_brokers(), roles->to))
    if (const LiveBroker* to = core_->picture().broker(roles->to); to == nullptr || to->has_eligibility) return;
  const auto* metadata = std::get_if<MetadataSend>(&what);
  if (metadata == nullptr) return send_requests(what, {});
  for (MetadataDeltas::Part& part : deltas_->split(*metadata, core_->picture())) send_requests(std::move(part.send), part.expected);
}

void ControllerRunner::Shell::send_requests(const Send& what, MetadataDeltas::Expected expected) {
  for (AddressedRequest& each : control_requests(what, config_.controller.id, term_stamp_, core_->picture(), config_.inter_broker_listener, config_.versions)) {
    const int16_t api_key = each.request.api_key;
    propagation_.on_request(each.to);
    ports_.peers.send(each.to, std::move(each.request), in_term([to = each.to, epoch = each.to_epoch, api_key, expected](Shell& self, Bytes body) {
                        self.propagation_.on_response(to);
                        self.on_answer(to, epoch, api_key, expected, body);
                      }));
  }
}

void ControllerRunner::Shell::on_answer(BrokerId from, BrokerEpoch from_epoch, int16_t api_key, const MetadataDeltas::Expected& expected, Bytes body) {
  if (!core_) return;
  ControlAnswer answer = parse_control_answer(api_key, config_.versions, body, core_->picture());
  if (api_key == kUpdateMetadataKey) deltas_->on_response(from, expected, answer);
  if (deltas_->has_outdated()) pump();
  if (answer.error != ErrorCode::NONE) {
    log_warn("Broker {} refused a request of the controller (API key {}) with {}", from, api_key, name(answer.error));
    if (guard_on("H31 f") && answer.newest_controller_epoch > epoch_)
      raise_epoch(answer.newest_controller_epoch);
    else if (answer.error == ErrorCode::STALE_CONTROLLER_EPOCH)
      look_at_controller();  // it knows a newer controller
    // A StopReplica that failed as a whole names its partitions all the same.
    for (auto& [tp, partition] : answer.partitions) partition.error = answer.error;
  }
  if (api_key == kLeaderAndIsrKey) {
    // The core learns of every response, because metadata may be waiting for it.
    if (answer.error != ErrorCode::NONE) answer.partitions.clear();
    probe_unreported_logs(from, from_epoch, answer.partitions);
    return post(LeaderAndIsrAnswered{from, from_epoch, std::move(answer.partitions), true});
  }
  if (answer.partitions.empty()) {
    if (api_key == kUpdateMetadataKey && from == config_.controller.id) waits_.look();
    return;
  }
  if (api_key == kStopReplicaKey) post(StopReplicaAnswered{from, from_epoch, std::move(answer.partitions)});
}

void ControllerRunner::Shell::end_inquiries_later() {
  if (inquiry_timer_.is_pending() || !core_->has_inquiries_to_end()) return;
  inquiry_timer_.call_after(kLogsAwaitedHalf, in_term([](Shell& self) { self.post(LogInquiryHalfOver{}); }));
}

// A restarted broker joins the ISRs of all other leaders, each with its own AlterPartition request, and a suspect leaves them one response at a time.
// If each became an update for all brokers, the messages would grow with the square of the cluster. The pause between these updates grows with the cluster instead.
void ControllerRunner::Shell::release_postponed_metadata() {
  if (marks_.postponed_metadata || metadata_timer_.is_pending() || !core_->has_postponed_metadata()) return;
  const MonoTime now = ports_.loop.now();
  if (now < next_metadata_at_) return metadata_timer_.call_at(next_metadata_at_, in_term([](Shell& self) { self.release_postponed_metadata(); }));
  const int64_t others = std::max<int64_t>(0, std::ssize(core_->picture().brokers()) - kBrokersWithoutPause);
  next_metadata_at_ = now + std::min(Duration{kMetadataPausePerBroker.us * others}, kMetadataPauseMax);
  marks_.postponed_metadata = true;
  pump();
}

void ControllerRunner::Shell::set_timer(MonoTime when) {
  tick_timer_.call_at(when, in_term([](Shell& self) {
                        self.post([&self] { self.perform(self.decide(LeaderImbalanceCheckDue{self.ports_.loop.now()})); }, nullptr);
                      }));
}

}  // namespace quokka
