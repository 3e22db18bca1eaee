// What a new controller reads before it decides anything, and sets up on the way.
#include <algorithm>

#include "coord/controller/runner/shell.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {

struct ControllerRunner::Shell::Reading {
  ControllerElected elected;
  std::set<std::string> topic_names;
  bool preferred_exists = false;
  ZnodeData known_brokers;
};

// The finalized features of a ZooKeeper cluster are none, but brokers and tools read the znode's version and status.
void ControllerRunner::Shell::set_up_feature() {
  const std::string path(znodes::kFeature);
  ports_.session.get(path, Watch::no, in_term([path](Shell& self, ZkOutcome outcome, ZnodeData data, const ZnodeStat&) {
                       auto go_on = [](Shell& again, ZkOutcome written) {
                         if (written == ZkOutcome::connection_loss) return again.set_up_feature();  // it may be there or not
                         again.read_everything();
                       };
                       znodes::Feature wanted = self.config_.feature;
                       if (outcome == ZkOutcome::no_node) {
                         return self.ports_.session.create(
                             path, znodes::encode(wanted), CreateMode::persistent,
                             self.in_term([go_on](Shell& again, ZkOutcome made, const std::string&) { go_on(again, made); }));
                       }
                       if (outcome != ZkOutcome::ok) return self.give_up(path + " cannot be read", outcome);
                       // Kafka's zookeeper-security-migration.sh creates an empty /feature.
                       auto parsed = data.value_or("").empty() ? Result<znodes::Feature>(znodes::Feature{0, 1, {}}) : znodes::parse_feature(*data);
                       if (parsed && (parsed->version != wanted.version || parsed->status != wanted.status)) {
                         if (parsed->status == wanted.status) wanted.features = parsed->features;
                         return self.ports_.session.set(path, znodes::encode(wanted), kAnyVersion,
                                                        self.in_term([go_on](Shell& again, ZkOutcome set, const ZnodeStat&) { go_on(again, set); }));
                       }
                       if (!parsed) log_error("Leaving znode /feature as it is, because it cannot be parsed: {}", parsed.error().message);
                       self.read_everything();
                     }));
}

void ControllerRunner::Shell::read_everything() {
  auto reading = std::make_shared<Reading>();
  reading->elected.controller_epoch = epoch_;
  reading->elected.own_controllers_since = znodes::extend_controller_run(controller_run_.value_or(""), epoch_).first;
  // Requests for elections and deletions are read before the topics they name: what they name is then among the topics read.
  reader_->preferred_election(in_term([reading](Shell&, bool exists, std::vector<TopicPartition> partitions) {
    reading->preferred_exists = exists;
    reading->elected.preferred_election = std::move(partitions);
  }));
  reader_->reassignments(
      in_term([reading](Shell&, std::map<TopicPartition, Replicas> partitions) { reading->elected.reassignments = std::move(partitions); }));
  reader_->children(std::string(znodes::kLogDirEventNotification), in_term([](Shell& self, std::vector<std::string> names) {
                      self.remove_notifications(znodes::kLogDirEventNotification, names);
                    }));
  reader_->children(std::string(znodes::kIsrChangeNotification), in_term([](Shell& self, std::vector<std::string> names) {
                      self.remove_notifications(znodes::kIsrChangeNotification, names);
                    }));
  reader_->children(std::string(znodes::kDeleteTopics),
                    in_term([reading](Shell&, std::vector<std::string> names) { reading->elected.deletions.insert(names.begin(), names.end()); }));
  // These reads run side by side, because some of them take more than one round trip.
  auto read_on = [reading, pending = std::make_shared<int>(5)](Shell& self) {
    if (--*pending == 0) self.read_topics_and_states(reading);
  };
  // The first stamp covers the states that earlier controllers have written, but not sent.
  raise_term_stamp(in_term(read_on));
  reader_->data(std::string(znodes::kKnownBrokers), in_term([reading, read_on](Shell& self, ZnodeData data) {
                  reading->known_brokers = std::move(data);
                  read_on(self);
                }));
  reader_->data(std::string(znodes::kGeneration), in_term([reading, read_on](Shell& self, const ZnodeData& data) {
                  const auto generation = znodes::parse_generation(data.value_or(""));
                  if (!generation) log_error("The controller assumes an unconfirmed restore of ZooKeeper: {}", generation.error().message);
                  reading->elected.generation = generation ? *generation : znodes::Generation{.members = {}, .reported = {}, .is_confirmed = false};
                  read_on(self);
                }));
  reader_->removal_records(in_term([reading, read_on](Shell& self, RecordedRemovals removals) {
    reading->elected.removals = std::move(removals);
    read_on(self);
  }));
  reader_->brokers(in_term([reading, read_on](Shell& self, ClusterReader::Brokers brokers) {
    reading->elected.brokers = std::move(brokers.found);
    read_on(self);
  }));
}

void ControllerRunner::Shell::read_topics_and_states(std::shared_ptr<Reading> reading) {
  reader_->children(std::string(znodes::kTopics), in_term([reading](Shell& self, std::vector<std::string> names) {
                      reading->topic_names.insert(names.begin(), names.end());
                      self.reader_->topics(std::move(names), self.in_term([reading](Shell& again, std::vector<TopicAssignment> topics) {
                        reading->elected.topics = std::move(topics);
                        again.offer_ids(reading->elected.topics);
                        again.read_states(reading);
                      }));
                    }));
}

// What the last controller told this broker is compared with ZooKeeper, and only the rest is read.
void ControllerRunner::Shell::read_states(std::shared_ptr<Reading> reading) {
  std::map<TopicPartition, LeaderAndIsr> told;
  std::vector<TopicPartition> unknown;
  for (const TopicAssignment& topic : reading->elected.topics)
    for (const auto& [index, assignment] : topic.partitions) {
      const TopicPartition tp{topic.name, index};
      auto state = remembered_state(topic.id, tp);
      // After a restore, a znode can have the remembered version and another content.
      if (state && reading->elected.generation.is_confirmed && !state->eligibility.is_restored &&
          has_seen_replicas_start(*state, reading->elected.brokers))
        told.emplace(tp, *std::move(state));
      else
        unknown.push_back(tp);
    }
  reader_->confirm(std::move(told), in_term([reading, unknown = std::move(unknown)](Shell& self, std::map<TopicPartition, LeaderAndIsr> confirmed,
                                                                                    std::vector<TopicPartition> others) mutable {
                     reading->elected.states = std::move(confirmed);
                     others.insert(others.end(), unknown.begin(), unknown.end());
                     self.read_unconfirmed_states(reading, std::move(others));
                   }));
}

// Whether the last controller knew these registrations of the in-sync replicas. Otherwise a broker may have failed and started again since, which
// only the transaction of the state tells (ControllerElected::in_sync_since).
bool ControllerRunner::Shell::has_seen_replicas_start(const LeaderAndIsr& state, const std::vector<LiveBroker>& live) const {
  const ClusterViewPtr view = ports_.view.get();
  return std::all_of(live.begin(), live.end(), [&](const LiveBroker& broker) {
    const BrokerView* known = view->broker(broker.view.id);
    return !contains(state.isr, broker.view.id) || (known != nullptr && known->registration == broker.epoch);
  });
}

void ControllerRunner::Shell::read_unconfirmed_states(std::shared_ptr<Reading> reading, std::vector<TopicPartition> partitions) {
  reader_->states(std::move(partitions), Watch::no, in_term([reading](Shell& self, ClusterReader::States found) {
                    reading->elected.states.merge(found.states);
                    reading->elected.in_sync_since = std::move(found.in_sync_since);
                    self.add_unhandled_restarts(reading->elected);
                    add_unrecorded_restarts(reading->elected, reading->known_brokers);
                    reading->elected.unreadable = std::move(found.unreadable);
                    self.add_what_metadata_has(reading->elected, reading->topic_names);
                    self.begin_core(reading);
                  }));
}

// The last controller may have written a state after a broker registered again, but before it noticed that. The state then looks newer than the restart.
// This check needs a view from that controller. Unlike add_unrecorded_restarts(), it also covers a controller of an earlier release.
void ControllerRunner::Shell::add_unhandled_restarts(ControllerElected& elected) const {
  const ClusterViewPtr view = ports_.view.get();
  // An older view says nothing about the restarts that later controllers have handled.
  if (view->controller_epoch().value != epoch_.value - 1) return;
  for (auto& [id, since] : elected.in_sync_since)
    if (const BrokerView* known = view->broker(id); known != nullptr && known->registration.value >= 0) since = std::min(since, known->registration);
}

// What the last controller told this broker, and ZooKeeper does not know: somebody removed a znode by hand, or restored a backup.
void ControllerRunner::Shell::add_what_metadata_has(ControllerElected& elected, const std::set<std::string>& names) const {
  size_t older = 0;
  for (const TopicAssignment& topic : elected.topics)
    for (const auto& [index, assignment] : topic.partitions) {
      const TopicPartition tp{topic.name, index};
      if (elected.unreadable.contains(tp)) continue;
      const TopicId& id = topic.id.is_zero() ? topic.known_id : topic.id;
      const auto read = elected.states.find(tp);
      if (read == elected.states.end()) {
        if (auto missing = missing_state(id, tp)) elected.states.emplace(tp, *std::move(missing));
        continue;
      }
      auto told = remembered_state(id, tp);
      if (!guard_on("H21 j") || !told || !elected.generation.is_confirmed || read->second.eligibility.is_restored ||
          std::pair(told->leader_epoch, told->partition_epoch) <= std::pair(read->second.leader_epoch, read->second.partition_epoch))
        continue;
      told->partition_epoch = read->second.partition_epoch;
      read->second = *std::move(told);
      ++older;
    }
  if (older > 0)
    log_error(
        "ZooKeeper has older states of {} partitions than this broker's metadata, as after a backup was restored. The controller writes the newer "
        "states to ZooKeeper",
        older);
  ports_.view.get()->for_each_topic([&](const TopicView& topic) {
    if (names.contains(topic.name)) return;
    TopicAssignment vanished{topic.name, topic.id, {}};
    for (const PartitionView& partition : topic.partitions) vanished.partitions[partition.index].replicas = partition.replicas;
    elected.vanished.push_back(std::move(vanished));
  });
}

std::optional<LeaderAndIsr> ControllerRunner::Shell::missing_state(const TopicId& id, const TopicPartition& tp) const {
  auto state = remembered_state(id, tp);
  if (!state) return std::nullopt;
  log_warn(
      "The state znode of partition {} is missing. The controller creates it again with the last known state: leader epoch {}, in-sync replicas {}",
      tp, state->leader_epoch, str(state->isr));
  state->partition_epoch = PartitionEpoch();
  return state;
}

std::optional<LeaderAndIsr> ControllerRunner::Shell::remembered_state(const TopicId& id, const TopicPartition& tp) const {
  const ClusterViewPtr view = ports_.view.get();
  const TopicView* topic = view->topic(tp.topic);
  const PartitionView* partition = topic == nullptr ? nullptr : topic->partition(tp.partition);
  if (partition == nullptr || topic->id != id) return std::nullopt;
  if (partition->isr.empty() && !partition->eligibility.is_restored) return std::nullopt;
  LeaderAndIsr state;
  state.leader = partition->leader;
  state.leader_epoch = partition->leader_epoch;
  state.isr = partition->isr;
  state.controller_epoch = partition->controller_epoch;
  state.partition_epoch = partition->partition_epoch;
  state.recovering = partition->recovering;
  state.eligibility = partition->eligibility;
  return state;
}

void ControllerRunner::Shell::begin_core(std::shared_ptr<Reading> reading) {
  core_ = std::make_unique<ControllerCore>(config_.controller);
  // An earlier controller may have failed before the sessions of a backup expired.
  const bool is_early = ports_.loop.now() - connected_at_ < doubt_duration();
  if (is_early || ports_.view.get()->revision() == view_when_connected_) doubt_registrations();
  deltas_.emplace(ports_.view.get());
  log_info("The controller of epoch {} has read {} brokers, {} topics and the states of {} partitions", epoch_, reading->elected.brokers.size(),
           reading->elected.topics.size(), reading->elected.states.size());
  const znodes::Generation& generation = reading->elected.generation;
  generation_to_apply_ = generation.is_applied ? std::nullopt : std::optional(generation.number);
  reading->elected.maintenance = maintenance_;
  reading->elected.retired = retired_;
  reading->elected.suspicions = suspicions_;
  reading->elected.now = ports_.loop.now();
  const std::vector<LiveBroker> brokers = reading->elected.brokers;
  Effects effects = decide(std::move(reading->elected));
  for (const LiveBroker& broker : brokers)
    if (core_->picture().broker(broker.view.id) == nullptr)
      log_info("Broker {} restarted while there was no controller: its replicas leave the in-sync sets until they have caught up", broker.view.id);
  set_peers(brokers);
  busy_ = true;
  perform(std::move(effects));
}

void ControllerRunner::Shell::offer_ids(std::vector<TopicAssignment>& topics) {
  const ClusterViewPtr view = ports_.view.get();
  for (TopicAssignment& topic : topics) {
    do {
      const uint64_t high = ports_.random.next();
      topic.new_id = Uuid::from_random(high, ports_.random.next());
    } while (topic.new_id.is_reserved() || topic.new_id.str().front() == '-');
    if (!topic.id.is_zero()) continue;
    if (const TopicView* told = view->topic(topic.name)) topic.known_id = told->id;
    if (topic.known_id.is_zero() && defaults_.topic_id_of_logs) topic.known_id = defaults_.topic_id_of_logs(topic);
  }
}

void ControllerRunner::Shell::remove_notifications(std::string_view parent, const std::vector<std::string>& names) {
  if (names.empty()) return;
  std::vector<std::string> paths;
  for (const std::string& name : names) paths.push_back(znodes::child_path(parent, name));
  FencedWrites::remove(ports_.session, epoch_version_, std::move(paths),
                       in_term([](Shell& self, WritesEnd how, std::vector<StateOutcome>) { self.on_writes_end(how); }));
}

}  // namespace quokka
