// What a new controller reads before it decides anything, and sets up on the way.
#include <algorithm>
#include <functional>

#include "coord/controller/runner/shell.h"
#include "coord/session/async_session.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {

// Watches only mark or queue work until the core exists, so it does not matter if one overtakes a response.
void ControllerRunner::Shell::begin_reading() {
  spawn(term_, set_up_feature(), in_term([](Shell& self, ZkOutcome outcome) {
          if (outcome != ZkOutcome::ok) return self.give_up(std::string(znodes::kFeature) + " cannot be read", outcome);
          spawn(self.term_, self.read_everything(), self.in_term(std::mem_fn(&Shell::begin_core)));
        }));
}

// The finalized features of a ZooKeeper cluster are none, but brokers and tools read the znode's version and status.
// Only a failed read is an error.
Async<ZkOutcome> ControllerRunner::Shell::set_up_feature() {
  const AsyncSession zk{ports_.session, ports_.loop};
  const std::string path(znodes::kFeature);
  ZkOutcome written = ZkOutcome::connection_loss;
  while (written == ZkOutcome::connection_loss) {
    const AsyncSession::Znode stored = co_await zk.get(path);
    znodes::Feature wanted = config_.feature;
    if (stored.outcome == ZkOutcome::no_node) {
      written = co_await zk.create(path, znodes::encode(wanted));
      continue;
    }
    if (stored.outcome != ZkOutcome::ok) co_return stored.outcome;
    // Kafka's zookeeper-security-migration.sh creates an empty /feature.
    auto parsed = stored.data.value_or("").empty() ? Result<znodes::Feature>(znodes::Feature{0, 1, {}}) : znodes::parse_feature(*stored.data);
    if (!parsed) log_error("Leaving znode /feature as it is, because it cannot be parsed: {}", parsed.error().message);
    if (!parsed || (parsed->version == wanted.version && parsed->status == wanted.status)) break;
    if (parsed->status == wanted.status) wanted.features = parsed->features;
    const auto response = co_await zk.set(path, znodes::encode(wanted));
    written = response.first;
  }
  co_return ZkOutcome::ok;
}

Async<ControllerElected> ControllerRunner::Shell::read_everything() {
  using Names = std::vector<std::string>;
  Loop& loop = ports_.loop;
  ControllerElected elected;
  elected.controller_epoch = epoch_;
  elected.own_controllers_since = znodes::extend_controller_run(controller_run_.value_or(""), epoch_).first;
  // These reads run side by side, because some of them take more than one round trip.
  const auto preferred = async_call<std::pair<bool, std::vector<TopicPartition>>>(loop, &ClusterReader::preferred_election, *reader_);
  const auto reassignments = async_call<std::map<TopicPartition, Replicas>>(loop, &ClusterReader::reassignments, *reader_);
  for (const std::string_view parent : {znodes::kLogDirEventNotification, znodes::kIsrChangeNotification})
    reader_->children(std::string(parent), in_term([parent](Shell& self, const Names& found) { self.remove_notifications(parent, found); }));
  const auto deletions = async_call<DeletionRequests>(loop, &ClusterReader::deletion_requests, *reader_, std::set<std::string>());
  // The first stamp covers the states that earlier controllers have written, but not sent.
  const auto stamp = async_call<bool>(loop, &Shell::raise_term_stamp, *this);
  const auto known_brokers = async_call<ZnodeData>(loop, &ClusterReader::data, *reader_, std::string(znodes::kKnownBrokers));
  const auto stored_generation = async_call<ZnodeData>(loop, &ClusterReader::data, *reader_, std::string(znodes::kGeneration));
  const auto removals = async_call<RecordedRemovals>(loop, &ClusterReader::removal_records, *reader_);
  auto brokers = co_await async_call<ClusterReader::Brokers>(loop, &ClusterReader::brokers, *reader_);
  elected.brokers = std::move(brokers.found);
  elected.removals = co_await removals;
  const ZnodeData broker_record = co_await known_brokers;
  const ZnodeData generation_text = co_await stored_generation;
  const auto generation = znodes::parse_generation(generation_text.value_or(""));
  if (!generation) log_error("The controller assumes an unconfirmed restore of ZooKeeper: {}", generation.error().message);
  elected.generation = generation ? *generation : znodes::Generation{.members = {}, .reported = {}, .is_confirmed = false};
  co_await stamp;

  // Requests for elections and deletions are read before the topics they name: what they name is then among the topics read.
  auto election = co_await preferred;
  elected.preferred_election = std::move(election.second);
  elected.reassignments = co_await reassignments;
  elected.deletions = co_await deletions;
  const Names names = co_await async_call<Names>(loop, &ClusterReader::children, *reader_, std::string(znodes::kTopics));
  elected.topics = co_await async_call<std::vector<TopicAssignment>>(loop, &ClusterReader::topics, *reader_, names);
  offer_ids(elected.topics);

  ClusterReader::States found = co_await read_states(elected);
  elected.states = std::move(found.states);
  elected.in_sync_since = std::move(found.in_sync_since);
  add_unhandled_restarts(elected);
  add_unrecorded_restarts(elected, broker_record);
  elected.unreadable = std::move(found.unreadable);
  add_what_metadata_has(elected, {names.begin(), names.end()});
  co_return elected;
}

// What the last controller told this broker is compared with ZooKeeper, and only the rest is read.
Async<ClusterReader::States> ControllerRunner::Shell::read_states(const ControllerElected& elected) {
  std::map<TopicPartition, LeaderAndIsr> told;
  std::vector<TopicPartition> unknown;
  for (const TopicAssignment& topic : elected.topics)
    for (const auto& [index, assignment] : topic.partitions) {
      const TopicPartition tp{topic.name, index};
      auto state = remembered_state(topic.id, tp);
      // After a restore, a znode can have the remembered version and another content.
      if (state && elected.generation.is_confirmed && !state->eligibility.is_restored &&
          has_seen_replicas_start(*state, elected.brokers))
        told.emplace(tp, *std::move(state));
      else
        unknown.push_back(tp);
    }
  auto compared = co_await async_call<std::pair<decltype(told), decltype(unknown)>>(ports_.loop, &ClusterReader::confirm, *reader_, std::move(told));
  auto& [confirmed, others] = compared;
  others.insert(others.end(), unknown.begin(), unknown.end());
  auto found = co_await async_call<ClusterReader::States>(ports_.loop, &ClusterReader::states, *reader_, std::move(others), Watch::no);
  confirmed.merge(found.states);
  found.states = std::move(confirmed);
  co_return found;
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

void ControllerRunner::Shell::begin_core(ControllerElected elected) {
  core_ = std::make_unique<ControllerCore>(config_.controller);
  // An earlier controller may have failed before the sessions of a backup expired.
  const bool is_early = ports_.loop.now() - connected_at_ < doubt_duration();
  if (is_early || ports_.view.get()->revision() == view_when_connected_) doubt_registrations();
  deltas_.emplace(ports_.view.get());
  log_info("The controller of epoch {} has read {} brokers, {} topics and the states of {} partitions", epoch_, elected.brokers.size(),
           elected.topics.size(), elected.states.size());
  const znodes::Generation& generation = elected.generation;
  generation_to_apply_ = generation.is_applied ? std::nullopt : std::optional(generation.number);
  elected.maintenance = maintenance_;
  elected.retired = retired_;
  elected.suspicions = suspicions_;
  elected.now = ports_.loop.now();
  const std::vector<LiveBroker> brokers = elected.brokers;
  Effects effects = decide(std::move(elected));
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
                       in_term([](Shell& self, WritesEnd how, const WritesFinished&) { self.on_writes_end(how); }));
}

}  // namespace quokka
