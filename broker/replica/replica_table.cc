#include "broker/replica/replica_table.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "broker/replica/partition_follower.h"
#include "broker/replica/replica_control.h"
#include "broker/replica/under_replication.h"
#include "coord/controller/effects.h"
#include "coord/state_change/observed_changes.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/base/topic_name.h"

namespace quokka {

namespace {
// Returns true if the partition has no leader, or if the log may be one of the min.insync.replicas copies of a committed record. Kafka's controller
// removes such a replica when a reassignment is cancelled. So does ours under a Kafka leader, because the partition has no ELR then.
bool is_still_needed(const PartitionView& state, BrokerId self, int64_t min_insync_replicas) {
  if (state.leader == kNoLeader) return true;
  const auto others = [self](const std::vector<BrokerId>& ids) -> int64_t { return std::ssize(ids) - std::ranges::count(ids, self); };
  return others(state.isr) + others(state.eligibility.eligible) < std::min(min_insync_replicas, others(state.replicas));
}

// Returns the reason to keep the log of a removed replica, if there is one. A log that is not loaded (nullptr) may have any records.
std::optional<StrayReason> reason_to_keep(const PartitionLogPtr& log, std::optional<LeaderEpoch> outage, const DeletionHold& hold,
                                          bool is_needed = false) {
  if (log) {
    StateLock lock(*log->mutex);
    if (log->log->log_end() == log->log->log_start()) return std::nullopt;
    if (outage && *outage <= log->log->epochs().latest()) outage.reset();
  }
  if (outage || is_needed) return StrayReason::removed_after_outage;
  return hold.is_active() ? std::optional(StrayReason::removed_after_restore) : std::nullopt;
}

// Sets the uncommitted acks=1 records of a log aside, because the partition may lack them. Returns false if that fails.
bool copy_acknowledged_tail(LogTable& logs, const TopicPartition& name) {
  const PartitionLogPtr log = logs.find(name);
  if (!log) return true;
  Offset from;
  {
    StateLock lock(*log->mutex);
    from = log->log->high_watermark();
    if (from >= log->acks.end) return true;
  }
  const Result<std::string> path = logs.set_aside(name, StrayReason::acknowledged_tail, from);
  if (!path) log_warn("Cannot copy the unreplicated acks=1 records of {}: {}", name, path.error().message);
  return path.ok();
}

// Makes room for another topic of the same name. After a restore of ZooKeeper, the log may belong to the newer of the two topics.
Status set_aside_other_topic(LogDirectories& directories, const TopicPartition& name) {
  const std::optional<StrayReason> reason = reason_to_keep(directories.logs().find(name), std::nullopt, directories.deletion_hold());
  const Result<std::string> path = directories.logs().set_aside(name, reason.value_or(StrayReason::topic_replaced));
  return path ? Status() : path.error();
}

// If a topic was deleted and created again after a backup of ZooKeeper, the controller names the deleted one after the restore.
bool has_records_of_newer_topic(const PartitionLogPtr& log, const ReplicaTable::RoleChange& change) {
  StateLock lock(*log->mutex);
  const std::optional<PartitionMetadata>& topic = log->log->topic().metadata();
  return topic && change.topic_created >= 0 && topic->topic_created > change.topic_created && log->log->log_end() > log->log->log_start();
}

// Returns the replicas that are out of sync and may get a new log. A replica whose log may be in an offline directory gets none.
std::set<ReplicaKey> logs_to_recreate(LogDirectories& directories, const std::vector<ReplicaTable::RoleChange>& changes, BrokerId self) {
  const LogTable& logs = directories.logs();
  std::set<ReplicaKey> keys;
  for (const ReplicaTable::RoleChange& change : changes) {
    const PartitionRole& role = change.role;
    if (std::ranges::count(role.replicas, self) == 0 || (role.leader.value >= 0 && std::ranges::count(role.isr, self) > 0)) continue;
    std::optional<PartitionMetadata> topic = logs.offline_topic(change.partition);
    const PartitionLogPtr log = logs.find(change.partition);
    if (!log && !role.is_new && directories.any_offline()) continue;
    if (log) {
      StateLock lock(*log->mutex);
      topic = log->log->topic().metadata();
    }
    const bool has_other_id = topic && !change.topic_id.is_zero() && topic->topic_id != change.topic_id;
    if (has_other_id || (!log && !logs.is_offline(change.partition))) keys.insert({change.partition, change.topic_id});
  }
  return keys;
}

void note_if_recreated(PartitionLogPtr log, std::vector<PartitionLogPtr>& recreated) {
  if (log && log->integrity == LogIntegrity::recreated) recreated.push_back(std::move(log));
}

// Any flush may store the new topic id, so the log adopts it only when its record is durable under that id.
Status adopt_with_record(const LogTable& logs, PartitionLog& log, const PartitionMetadata& topic) {
  const ReplicaKey key{log.partition, topic.topic_id};
  while (true) {
    ReplicaFile* file = nullptr;
    {
      MutexLock lock(*log.mutex);
      file = &logs.directory_of(log.health()).replicas();
      file->set(key, log.record());
      if (log.record() == ReplicaRecord() || file->is_durable(key)) {
        log.log->topic().adopt(topic);
        return {};
      }
    }
    if (Status status = file->sync(key); !status) return status;
  }
}

// Returns true if the partition has a log or a future log on a disk that hangs.
bool is_on_hung_disk(const LogTable& logs, const TopicPartition& name) {
  const PartitionLogPtr log = logs.find(name);
  const FutureLogPtr future = logs.find_future(name);
  return (log && log->health()->hangs()) || (future && future->health->hangs());
}
}

ReplicaTable::ReplicaTable(BrokerId self, Duration replica_lag_max, Ports ports, ConfigOf config_of)
    : surroundings_{self, replica_lag_max, ports.directories, ports.proposals, ports.clock, IsrMeters(ports.metrics)},
      fetchers_(ports.fetchers),
      config_of_(std::move(config_of)) {}

ReplicaTable::Shard& ReplicaTable::shard_of(std::string_view topic, PartitionIndex partition) const {
  return shards_[Hash()(topic, partition) % kShards];
}

PartitionPtr ReplicaTable::find(std::string_view topic, PartitionIndex partition) const {
  const Shard& shard = shard_of(topic, partition);
  ReadLock lock(shard.mutex);
  const auto found = shard.partitions.find(std::pair(topic, partition));
  return found == shard.partitions.end() ? nullptr : found->second;
}

bool ReplicaTable::is_offline(const TopicPartition& partition) const {
  const Shard& shard = shard_of(partition.topic, partition.partition);
  ReadLock lock(shard.mutex);
  const auto found = shard.partitions.find(partition);
  return found != shard.partitions.end() && found->second == nullptr;
}

std::vector<PartitionPtr> ReplicaTable::all() const {
  std::vector<PartitionPtr> all;
  for (const Shard& shard : shards_) {
    ReadLock lock(shard.mutex);
    for (const auto& [name, partition] : shard.partitions) {
      if (partition) all.push_back(partition);
    }
  }
  return all;
}

void ReplicaTable::log_observed_changes(const ClusterView& before, const ClusterView& after, const std::vector<TopicPartition>& changed) {
  if (after.controller() != surroundings_.self) surroundings_.state_changes.add(observed_changes(before, after, changed, surroundings_.self));
}

size_t ReplicaTable::offline_count() const {
  size_t offline = 0;
  for (const Shard& shard : shards_) {
    ReadLock lock(shard.mutex);
    offline += static_cast<size_t>(std::ranges::count(shard.partitions, nullptr, [](const auto& entry) { return entry.second; }));
  }
  return offline;
}

TopicId ReplicaTable::topic_id_of_logs(const std::string& topic, int64_t created, const std::vector<PartitionIndex>& partitions) const {
  TopicId probable;  // of a log that does not know when its topic was created
  for (PartitionIndex index : partitions) {
    const PartitionLogPtr log = surroundings_.directories.logs().find({topic, index});
    if (!log) continue;
    StateLock lock(*log->mutex);
    const std::optional<PartitionMetadata>& stored = log->log->topic().metadata();
    if (!stored) continue;
    if (stored->topic_created == created) return stored->topic_id;
    if (stored->topic_created < 0) probable = stored->topic_id;
  }
  return probable;
}

void ReplicaTable::collect(MetricSink& sink) const {
  const auto offline = static_cast<double>(offline_count());
  double all_of_them = offline, led = 0, under_replicated = 0, under_min = 0, at_min = 0, reassigning = 0, parked_produces = 0, parked_fetches = 0;
  int64_t lag_max = 0;
  for (const PartitionPtr& partition : all()) {
    const Partition::State state = partition->state();
    all_of_them += 1;
    led += state.is_leader ? 1 : 0;
    under_replicated += is_under_replicated(*partition, state) ? 1 : 0;
    under_min += state.under_min_isr ? 1 : 0;
    at_min += state.at_min_isr ? 1 : 0;
    reassigning += state.reassigning ? 1 : 0;
    parked_produces += static_cast<double>(state.parked_produces);
    parked_fetches += static_cast<double>(state.parked_fetches);
    lag_max = std::max(lag_max, state.lag);
  }
  const std::string replicas = "kafka_server_ReplicaManager";
  sink.gauge(replicas, "PartitionCount", {}, all_of_them);
  sink.gauge(replicas, "LeaderCount", {}, led);
  sink.gauge(replicas, "OfflineReplicaCount", {}, offline);
  sink.gauge(replicas, "UnderReplicatedPartitions", {}, under_replicated);
  sink.gauge(replicas, "UnderMinIsrPartitionCount", {}, under_min);
  sink.gauge(replicas, "AtMinIsrPartitionCount", {}, at_min);
  sink.gauge(replicas, "ReassigningPartitions", {}, reassigning);
  sink.gauge("kafka_server_ReplicaFetcherManager", "MaxLag", {{"clientId", "Replica"}}, static_cast<double>(lag_max));
  // One for each partition that a request waits at.
  const std::string parked = "kafka_server_DelayedOperationPurgatory";
  sink.gauge(parked, "PurgatorySize", {{"delayedOperation", "Produce"}}, parked_produces);
  sink.gauge(parked, "PurgatorySize", {{"delayedOperation", "Fetch"}}, parked_fetches);
}

void ReplicaTable::put(const TopicPartition& name, PartitionPtr partition) {
  discard_postponed_role(name);
  Shard& shard = shard_of(name.topic, name.partition);
  MutexLock lock(shard.mutex);
  shard.partitions[name].swap(partition);
}

void ReplicaTable::erase(const TopicPartition& name) {
  discard_postponed_role(name);
  Shard& shard = shard_of(name.topic, name.partition);
  MutexLock lock(shard.mutex);
  shard.partitions.erase(name);
}

// A topic may get another id in its life: tools older than Kafka 2.8 write its znode without the id, and a controller that does not know it makes up
// a new one. Its log must be served on. The log of a topic that was deleted must not be served for one that was created later under the same name.
// What tells them apart:
// - The transaction that created the topic's znode (czxid). No tool changes it. The log keeps it in partition.metadata, and our controllers tell it.
// - Where one of the two is not known (a log or a controller of Kafka, or of an older version): the in-sync set. A broker is in it either as one of
//   the first replicas, which are told that the partition is new, or because it has fetched the log of this topic. The log of a replica that is not
//   in it is set aside when in doubt: others have every committed record.
bool ReplicaTable::is_same_topic(const RoleChange& change, const std::optional<PartitionMetadata>& of_log) const {
  if (!guard_on("H28 c")) return true;
  if (!of_log) return true;  // KIP-516: a controller that is younger than the topic gives it an id
  if (guard_on("H28 f") && of_log->topic_created >= 0 && change.topic_created >= 0) return of_log->topic_created == change.topic_created;
  const std::vector<BrokerId>& isr = change.role.isr;
  return !change.role.is_new && std::find(isr.begin(), isr.end(), surroundings_.self) != isr.end();
}

ErrorCode ReplicaTable::reconcile_topic_id(const RoleChange& change) {
  const PartitionPtr known = find(change.partition.topic, change.partition.partition);
  if (!known || change.topic_id.is_zero() || known->topic_id() == change.topic_id) return ErrorCode::NONE;
  if (!known->topic_id().is_zero() && is_late(change)) return ErrorCode::INCONSISTENT_TOPIC_ID;
  if (has_records_of_newer_topic(known->log(), change)) return ErrorCode::INCONSISTENT_TOPIC_ID;
  std::optional<PartitionMetadata> of_log;
  {
    const PartitionLogPtr log = known->log();
    StateLock lock(*log->mutex);
    of_log = log->log->topic().metadata();
  }
  const bool is_same = is_same_topic(change, of_log);
  if (is_same && change.role.leader_epoch < given_epoch(*known)) return ErrorCode::STALE_CONTROLLER_EPOCH;
  fetchers_.unfollow(change.partition);
  known->control().stop(is_same ? ErrorCode::NOT_LEADER_OR_FOLLOWER : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  erase(change.partition);
  return ErrorCode::NONE;
}

Status ReplicaTable::resolve_other_id(const RoleChange& change, const PartitionLogPtr& log) {
  bool is_same = false;
  std::string old_id;
  {
    MutexLock lock(*log->mutex);
    is_same = is_same_topic(change, log->log->topic().metadata());
    old_id = log->log->topic().id().value_or(TopicId()).str();
  }
  if (is_same) {
    if (Status status = adopt_with_record(surroundings_.directories.logs(), *log, {change.topic_id, change.topic_created}); !status) return status;
    log_warn("The topic id of {} was replaced in ZooKeeper. The topic id in the log, {}, is changed to {}, and the log is kept", change.partition,
             old_id, change.topic_id.str());
    return {};
  }
  return set_aside_other_topic(surroundings_.directories, change.partition);
}

Status ReplicaTable::resolve_offline_log(const RoleChange& change, const Error& damage) {
  if (is_same_topic(change, surroundings_.directories.logs().offline_topic(change.partition)))
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, damage.message};
  return set_aside_other_topic(surroundings_.directories, change.partition);
}

bool ReplicaTable::is_late(const RoleChange& change) const {
  return change.registration.value < registration_ || surroundings_.lost_registrations.contains(change.registration);
}

Result<PartitionLogPtr> ReplicaTable::log_for(const RoleChange& change) {
  LogTable& logs = surroundings_.directories.logs();
  if (is_on_hung_disk(logs, change.partition))
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, "the log directory of " + change.partition.str() + " hangs"};
  PartitionLogPtr log = logs.find(change.partition);
  // A replica that is not new and not found may lie in a directory that is offline: an empty one elsewhere would pass for it.
  if (guard_on("H28 b") && !log && !change.role.is_new && surroundings_.directories.any_offline())
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, change.partition.str() + " may be in a log directory that is offline"};
  Result<PartitionLogPtr> created = create_log(change);
  if (created || created.code() != ErrorCode::INCONSISTENT_TOPIC_ID || is_late(change)) return created;
  const Status resolved = log ? resolve_other_id(change, log) : resolve_offline_log(change, created.error());
  if (!resolved) return resolved.error();
  return create_log(change);
}

Result<PartitionLogPtr> ReplicaTable::create_log(const RoleChange& change) {
  std::optional<PartitionMetadata> topic;
  if (!change.topic_id.is_zero()) topic.emplace(change.topic_id, change.topic_created);
  std::optional<std::string> directory;
  if (const auto wished = wished_directories_.find(change.partition); wished != wished_directories_.end()) {
    directory = std::move(wished->second);
    wished_directories_.erase(wished);
    for (const DirectoryHealthPtr& each : surroundings_.directories.directories())
      if (each->path() == directory && (each->offline() || each->hangs())) directory.reset();
  }
  return surroundings_.directories.logs().create(change.partition, topic, config_of_(change.partition.topic), directory);
}

Result<PartitionPtr> ReplicaTable::find_or_create(const RoleChange& change) {
  if (PartitionPtr known = find(change.partition.topic, change.partition.partition)) return known;
  const PartitionLogPtr loaded = surroundings_.directories.logs().find(change.partition);
  Result<PartitionLogPtr> log = log_for(change);
  if (!log) return log.error();
  if (*log != loaded) (*log)->integrity = LogIntegrity::recreated;
  if (*log == loaded) surroundings_.directories.upkeep().store_record_soon(loaded);  // Its topic id may have changed.
  auto partition = make_partition(change.partition, change.topic_id, *std::move(log), surroundings_);
  put(change.partition, partition);
  return partition;
}

ErrorCode ReplicaTable::become_one(const RoleChange& change) {
  const PartitionRole& role = change.role;
  if (std::find(role.replicas.begin(), role.replicas.end(), surroundings_.self) == role.replicas.end())
    return ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
  if (postponed_removals_.contains(change.partition)) return ErrorCode::KAFKA_STORAGE_ERROR;
  // It stays offline until the controller removes it, or the broker starts without the directory.
  if (is_offline(change.partition) && surroundings_.directories.any_offline() && !surroundings_.directories.logs().is_offline(change.partition))
    return ErrorCode::KAFKA_STORAGE_ERROR;
  if (const ErrorCode error = reconcile_topic_id(change); error != ErrorCode::NONE) return error;
  if (const PartitionPtr known = find(change.partition.topic, change.partition.partition)) {
    // A controller that was just elected repeats roles.
    const LeaderEpoch given = given_epoch(*known);
    if (role.leader_epoch == given && role.leader == surroundings_.self) known->control().confirm_role(change.registration);
    if (role.leader_epoch < given || (guard_on("H31 d") && role.leader_epoch == given)) return ErrorCode::STALE_CONTROLLER_EPOCH;
  }
  Result<PartitionPtr> partition = find_or_create(change);
  if (!partition) {
    if (partition.code() == ErrorCode::KAFKA_STORAGE_ERROR) put(change.partition, nullptr);
    return partition.code();
  }
  if (const LeaderEpoch newest = (*partition)->state().newest_epoch; newest > role.leader_epoch) {
    // Our controllers ask all replicas what they have, and elect in a newer epoch. Kafka's give the same role again and again.
    if (guard_on("H21 g") && change.topic_created >= 0) return ErrorCode::STALE_CONTROLLER_EPOCH;
    log_error(
        "The leader epoch of {} went backwards: the controller gives it leader epoch {}, but its log has records of "
        "leader epoch {}. ZooKeeper's data is older than the log, as after the restoration of a backup. The replica "
        "takes its role, and records that the new leader {} does not have are lost",
        change.partition, role.leader_epoch, newest, role.leader);
  }
  const ErrorCode error = apply_role(*partition, change);
  // A postponed role is confirmed now too, so that it does not count as confirmed if the registration is lost before it is applied.
  if (role.leader == surroundings_.self) (*partition)->control().confirm_role(change.registration);
  return error;
}

ErrorCode ReplicaTable::apply_role(const PartitionPtr& partition, const RoleChange& change) {
  const PartitionRole& role = change.role;
  if (role.leader == surroundings_.self) fetchers_.unfollow(change.partition);
  partition->follower().expect_role(role.outage_epoch, std::ranges::count(role.isr, surroundings_.self) > 0);
  const Result<bool> changed = partition->control().take_role(role);
  if (changed.code() == ReplicaControl::kWriteIsBlocked) {
    postpone_role(*partition, change);
    return ErrorCode::NONE;
  }
  discard_postponed_role(change.partition);
  if (!changed) return changed.code();
  if (role.leader == surroundings_.self) {
    if (const LiveBrokers live = live_brokers()) partition->control().on_live_brokers(*live);
  } else if (role.leader.value < 0) {
    fetchers_.unfollow(change.partition);
  } else if (*changed) {
    fetchers_.follow(partition, role.leader);
  }
  return ErrorCode::NONE;
}

// Without a role the replica neither acknowledges nor fetches. The blocked write may still extend the log, but only by records that no
// acknowledgement depends on, so the controller may compare the log end offset that it is told now.
//
// A leader that stays the leader goes on in its old epoch, as if the request were still in flight. The controller only takes replicas out of such a
// leader's ISR, so whatever it commits meanwhile is on all replicas of the new ISR and on all eligible ones.
void ReplicaTable::postpone_role(Partition& partition, const RoleChange& change) {
  const PartitionRole& role = change.role;
  const LeaderEpoch given = given_epoch(partition);
  const bool stays_leader = role.leader == surroundings_.self && role.leader_epoch <= given.next() && partition.state().is_leader;
  fetchers_.unfollow(change.partition);
  if (!stays_leader) partition.control().step_down(role.leader, role.leader_epoch);
  if (role.leader_epoch > given)
    log_warn_every(Duration::seconds(1), "Postponing the role of {} in leader epoch {} until a blocked write to {} has ended", change.partition,
                   role.leader_epoch, partition.log()->health()->path());
  postponed_roles_.insert_or_assign(change.partition, change);
  has_postponed_roles_ = true;
}

void ReplicaTable::discard_postponed_role(const TopicPartition& name) {
  if (postponed_roles_.erase(name) > 0) has_postponed_roles_ = !postponed_roles_.empty();
}

LeaderEpoch ReplicaTable::given_epoch(const Partition& partition) const {
  const auto postponed = postponed_roles_.find(partition.name());
  return postponed == postponed_roles_.end() ? partition.leader_epoch() : postponed->second.role.leader_epoch;
}

std::vector<ReplicaTable::RoleChange> ReplicaTable::apply_postponed_roles() {
  std::vector<RoleChange> applied;
  // The replica may have learned of a later leader from ZooKeeper.
  std::erase_if(postponed_roles_, [this](const auto& each) {
    return each.second.role.leader_epoch < find(each.first.topic, each.first.partition)->state().leader_epoch;
  });
  has_postponed_roles_ = !postponed_roles_.empty();
  const std::map<TopicPartition, RoleChange> postponed = postponed_roles_;
  std::vector<PartitionLogPtr> recreated;
  for (const auto& [name, change] : postponed) note_if_recreated(surroundings_.directories.logs().find(name), recreated);
  for (const auto& [name, change] : postponed)
    if (apply_role(find(name.topic, name.partition), change) == ErrorCode::NONE && !is_role_postponed(name)) applied.push_back(change);
  sync_cleared_records(surroundings_.directories, recreated);
  if (!applied.empty()) surroundings_.control_news.publish();
  return applied;
}

void ReplicaTable::on_disk_recovered() {
  std::vector<PartitionPtr> partitions = all();
  // A simulation must be able to repeat the order.
  std::ranges::sort(partitions, {}, [](const PartitionPtr& each) { return std::tie(each->name().topic, each->name().partition); });
  for (const PartitionPtr& partition : partitions) partition->follower().on_disk_recovered();
  for (const auto& [name, removal] : std::exchange(postponed_removals_, {})) (void)remove_stopped_log(name, removal);
}

// A removal precedes any later role, as it would have without the hang. It can therefore never hit a log that is in use again.
void ReplicaTable::finish_postponed_removal(const TopicPartition& name) {
  if (const auto node = postponed_removals_.extract(name)) (void)remove_stopped_log(name, node.mapped());
}

void ReplicaTable::prepare_logs(const std::vector<RoleChange>& changes) {
  if (surroundings_.directories.any_offline()) return;
  std::vector<NewLog> absent;
  for (const RoleChange& change : changes) {
    const TopicPartition& name = change.partition;
    const std::vector<BrokerId>& replicas = change.role.replicas;
    const bool is_here = std::find(replicas.begin(), replicas.end(), surroundings_.self) != replicas.end();
    if (is_here && !change.topic_id.is_zero() && !find(name.topic, name.partition) && !wished_directories_.contains(name))
      absent.push_back({name, {change.topic_id, change.topic_created}});
  }
  if (absent.size() >= kPreparedTogether) surroundings_.directories.logs().prepare(absent);
}

std::vector<ErrorCode> ReplicaTable::become(const std::vector<RoleChange>& changes) {
  for (const RoleChange& change : changes) finish_postponed_removal(change.partition);
  LogTable& logs = surroundings_.directories.logs();
  logs.expect_recreated(logs_to_recreate(surroundings_.directories, changes, surroundings_.self));
  prepare_logs(changes);
  std::vector<ErrorCode> errors;
  errors.reserve(changes.size());
  std::vector<PartitionLogPtr> recreated;
  for (const RoleChange& change : changes) {
    if (!is_late(change)) registration_ = change.registration.value;
    note_if_recreated(logs.find(change.partition), recreated);
    errors.push_back(become_one(change));
  }
  logs.expect_recreated({});
  sync_cleared_records(surroundings_.directories, recreated);
  surroundings_.control_news.publish();
  return errors;
}

void ReplicaTable::on_states(const std::vector<TopicView>& topics) {
  std::vector<PartitionLogPtr> recreated;
  for (const TopicView& topic : topics) {
    for (const PartitionView& state : topic.partitions) {
      if (state.leader.value < 0 || std::ranges::count(state.isr, surroundings_.self) == 0) continue;
      const PartitionPtr partition = find(topic.name, state.index);
      if (partition) note_if_recreated(partition->log(), recreated);
      if (partition && partition->leader_epoch() == state.leader_epoch) partition->follower().on_in_sync();
      if (partition && state.leader == surroundings_.self) partition->control().on_full_replicas(state.full_replicas);
    }
  }
  sync_cleared_records(surroundings_.directories, recreated);
  surroundings_.control_news.publish();
}

ErrorCode ReplicaTable::stop(const TopicPartition& name, LeaderEpoch leader_epoch, bool remove_log, std::optional<LeaderEpoch> outage_while_away,
                             const std::optional<PartitionView>& state) {
  if (is_offline(name)) {
    // Without an offline directory, the log is damaged or was never created.
    const bool may_be_on_failed_disk = surroundings_.directories.any_offline() && !surroundings_.directories.logs().is_offline(name);
    // A topic deletion asks again, and must get the same response until the disk is replaced.
    if (remove_log && (!may_be_on_failed_disk || leader_epoch != kEpochDuringDelete || outage_while_away)) erase(name);
    if (!remove_log || may_be_on_failed_disk) return ErrorCode::KAFKA_STORAGE_ERROR;
  }
  bool is_adding = false;
  if (const PartitionPtr partition = find(name.topic, name.partition)) {
    is_adding = partition->standing(surroundings_.self).is_adding;
    const bool unconditional = guard_on("H27 b") && (leader_epoch == kEpochDuringDelete || leader_epoch.value == -1);
    if (guard_on("H27 a") && !unconditional && leader_epoch < given_epoch(*partition)) return ErrorCode::FENCED_LEADER_EPOCH;
    // A replica that has returned, but has not reached a leader since the outage, is like one that is still away.
    const bool is_unmatched = state && state->eligibility.outage_epoch > partition->follower().matched_epoch();
    if (is_unmatched && !outage_while_away) outage_while_away = state->eligibility.outage_epoch;
    discard_postponed_role(name);
    fetchers_.unfollow(name);
    // A replica that is removed without its topic: others have the partition, and clients find them. A topic whose znode somebody removed goes as
    // well, but its log stays: the znode may have been removed by mistake.
    const bool topic_goes = leader_epoch == kEpochDuringDelete || (remove_log && unconditional);
    partition->control().stop(topic_goes ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : ErrorCode::NOT_LEADER_OR_FOLLOWER);
    if (remove_log || topic_goes) erase(name);
  }
  if (!remove_log) return ErrorCode::NONE;
  // Metadata from before the end of a reassignment may lack the new replicas in the ISR. A cancellation does not rely on those.
  // A leader that a peer has reported during a loss of ZooKeeper comes without its ISR.
  const bool is_current = state && state->leader_epoch >= leader_epoch && (state->leader == kNoLeader || !state->isr.empty());
  const bool has_state = leader_epoch.value >= 0 && state && (is_adding || is_current);
  Removal removal{outage_while_away, has_state && is_still_needed(*state, surroundings_.self, config_of_(name.topic)->min_insync_replicas)};
  // A repeated request finds no role, and so knows less than the first one.
  if (const auto first = postponed_removals_.find(name); first != postponed_removals_.end())
    removal = {std::max(removal.outage_while_away, first->second.outage_while_away), removal.is_needed || first->second.is_needed};
  removal.topic_stays = true;
  const bool is_topic_deleted = leader_epoch.value < 0;
  return remove_stopped_log(name, is_topic_deleted ? Removal() : removal);
}

ErrorCode ReplicaTable::remove_stopped_log(const TopicPartition& name, const Removal& removal) {
  if (is_on_hung_disk(surroundings_.directories.logs(), name)) {
    log_warn_every(Duration::seconds(1), "Postponing the deletion of the log of {} until its log directory responds again", name);
    postponed_removals_.insert_or_assign(name, removal);
    return ErrorCode::KAFKA_STORAGE_ERROR;
  }
  postponed_removals_.erase(name);
  surroundings_.directories.logs().give_up_future(name);
  if (!surroundings_.directories.logs().find(name) && !surroundings_.directories.logs().is_offline(name)) return ErrorCode::NONE;
  LogTable& logs = surroundings_.directories.logs();
  const DeletionHold& hold = surroundings_.directories.deletion_hold();
  const int64_t restore_mark = hold.restore_mark();
  std::optional<StrayReason> reason = reason_to_keep(logs.find(name), removal.outage_while_away, hold, removal.is_needed);
  const bool may_go = !reason || (reason == StrayReason::removed_after_restore && !hold.awaits_confirmation());
  if (may_go && removal.topic_stays && !copy_acknowledged_tail(logs, name)) reason = StrayReason::acknowledged_tail;
  if (!reason) return logs.remove(name).code();
  const Result<std::string> path = logs.set_aside(name, *reason);
  if (path && may_go && reason == StrayReason::removed_after_restore)
    surroundings_.directories.strays().remove_unless_restored({name, *path, Duration::millis(config_of_(name.topic)->file_delete_delay_ms)}, restore_mark);
  return path.code();
}

bool ReplicaTable::has_other_log(const TopicPartition& name, const TopicId& topic_id, LeaderEpoch leader_epoch) const {
  if (topic_id.is_zero()) return false;
  const LogTable& logs = surroundings_.directories.logs();
  std::optional<PartitionMetadata> of_log = logs.offline_topic(name);
  bool is_newer = false;
  if (const PartitionLogPtr log = logs.find(name)) {
    StateLock lock(*log->mutex);
    Log& found = *log->log;
    of_log = found.topic().metadata();
    // The epoch checkpoint may lag behind the records after a crash.
    LeaderEpoch newest = found.reader().stored_epoch();
    if (found.log_end() > found.log_start()) newest = std::max(newest, found.epochs().epoch_at(Offset(found.log_end().value - 1)));
    is_newer = leader_epoch.value >= 0 && newest > leader_epoch;
  }
  // A log without a topic id is older than any topic that was created after the removal.
  if (!is_newer && (!of_log || of_log->topic_id == topic_id)) return false;
  log_warn("Keeping the log of {}: the controller has recorded the removal of an earlier replica (topic id {}), which this log has replaced", name,
           topic_id.str());
  return true;
}

ErrorCode ReplicaTable::move(const TopicPartition& name, const std::string& directory, bool exists) {
  const auto refuse = [&](const Error& error) {
    log_warn_every(Duration::seconds(1), "Not moving {} to log directory {}: {}", name, directory, error.message);
    return error.code;
  };
  if (marked_directory_name(name, Uuid(), DirectoryName::Kind::future).size() > kDirectoryNameMax) return ErrorCode::INVALID_TOPIC_EXCEPTION;
  const std::vector<DirectoryHealthPtr> directories = surroundings_.directories.directories();
  const auto wanted = std::ranges::find(directories, directory, [](const DirectoryHealthPtr& each) { return each->path(); });
  if (wanted == directories.end()) return refuse({ErrorCode::LOG_DIR_NOT_FOUND, "it is not one of log.dirs"});
  if ((*wanted)->offline()) return refuse({ErrorCode::KAFKA_STORAGE_ERROR, "it is offline: " + (*wanted)->reason()});
  if ((*wanted)->hangs() || is_on_hung_disk(surroundings_.directories.logs(), name))
    return refuse({ErrorCode::KAFKA_STORAGE_ERROR, "one of the disks hangs. Try again when it responds"});
  if (is_offline(name))
    return refuse({ErrorCode::KAFKA_STORAGE_ERROR,
                   "the replica is offline. Reassign it to another broker and back, or start this broker without the directory that failed"});
  if (const PartitionPtr partition = find(name.topic, name.partition)) {
    const Status moving = surroundings_.directories.moves().move(partition->log(), directory);
    return moving ? ErrorCode::NONE : refuse(moving.error());
  }
  if (is_valid_topic_name(name.topic) && (wished_directories_.size() < kWishedDirectoriesMax || wished_directories_.contains(name)))
    wished_directories_[name] = directory;
  return exists ? ErrorCode::REPLICA_NOT_AVAILABLE : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
}

void ReplicaTable::reconfigure(const std::string& topic, const LogConfigPtr& config) {
  for (const PartitionIndex index : surroundings_.directories.logs().partitions_of(topic))
    if (const PartitionPtr partition = find(topic, index)) partition->control().set_config(config);
}

void ReplicaTable::on_directory_offline(const std::vector<TopicPartition>& partitions) {
  for (const TopicPartition& name : partitions) {
    const PartitionPtr partition = find(name.topic, name.partition);
    put(name, nullptr);
    fetchers_.unfollow(name);
    if (partition) partition->control().stop(ErrorCode::KAFKA_STORAGE_ERROR);
    surroundings_.directories.logs().forget_offline(name);
  }
}

void ReplicaTable::on_registration_lost(BrokerEpoch registration) {
  surroundings_.lost_registrations.add(registration);
  registration_ = -1;
  for (const PartitionPtr& partition : all()) partition->control().on_registration_lost();
}

ReplicaTable::LiveBrokers ReplicaTable::live_brokers() const {
  MutexLock lock(live_mutex_);
  return live_;
}

void ReplicaTable::on_live_brokers(const BrokerViews& brokers) {
  auto live = std::make_shared<std::vector<BrokerId>>();
  for (const BrokerView& broker : brokers) live->push_back(broker.id);
  {
    MutexLock lock(live_mutex_);
    live_ = live;
  }
  for (const PartitionPtr& partition : all()) partition->control().on_live_brokers(*live);
}

void ReplicaTable::on_tick() {
  const LiveBrokers live = live_brokers();
  for (const PartitionPtr& partition : all()) {
    // Again, for a fetch that was under way when a broker went may have said otherwise.
    if (live) partition->control().on_live_brokers(*live);
    partition->control().on_tick();
    partition->follower().apply_held_log_start();
  }
}

}  // namespace quokka
