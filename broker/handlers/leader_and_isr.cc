// LeaderAndIsr (key 4), versions 0-7, from the controller: which partitions this broker leads and follows.
//
// Fenced by controller epoch and broker epoch; a partition only by a higher leader epoch than known. Runs in order with the other control requests, on the
// pool, since it creates logs. Version 2 brought broker epochs and grouping by topic, 5 topic ids, 6 the recovery state of leaders.
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/config/topic_configs.h"
#include "broker/control/control_requests.h"
#include "broker/control/coordinator_events.h"
#include "broker/control/pending_stamp.h"
#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/replica/replica_space.h"
#include "broker/replica/replica_table.h"
#include "broker/request/gathering.h"
#include "broker/txn/transaction_coordinator.h"
#include "coord/configs/config_store.h"
#include "coord/controller/election.h"
#include "coord/remote/store_access_tracker.h"
#include "protocol/base/loop.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/leader_and_isr.h"

namespace quokka {

namespace leader_and_isr {
namespace {

struct Parts {
  const BrokerIdentity& identity;
  ReplicaTable& replicas;
  GroupCoordinator& groups;
  Loop& coordination;
  ConfigStore& configs;
  TopicConfigs& topic_configs;
  Pool& pool;
  TransactionCoordinator& transactions;
  ShareCoordinator& shares;
  ControlRequests& control;
  LogDirectories& directories;
  const StoreAccessTracker& store;
};

// Returns true if a replica without a log is missing because a disk is full, and not because one has failed.
bool lacks_room_for(const Parts& parts, const TopicPartition& name, ErrorCode error) {
  if (error != ErrorCode::KAFKA_STORAGE_ERROR || parts.directories.any_offline() || parts.directories.logs().is_offline(name)) return false;
  return std::ranges::any_of(parts.directories.directories(), [](const DirectoryHealthPtr& each) { return each->space().level() != SpaceLevel::ample; });
}

using State = LeaderAndIsrRequest::LeaderAndIsrPartitionState;
using PartitionError = LeaderAndIsrResponse::LeaderAndIsrPartitionError;

ReplicaTable::RoleChange change_of(const State& state, std::string_view topic) {
  ReplicaTable::RoleChange change;
  change.partition = {std::string(topic), state.partition_index};
  change.role.controller_epoch = state.controller_epoch;
  change.role.leader = state.leader;
  change.role.leader_epoch = state.leader_epoch;
  change.role.partition_epoch = state.partition_epoch;
  change.role.isr.assign(state.isr.begin(), state.isr.end());
  change.role.replicas.assign(state.replicas.begin(), state.replicas.end());
  change.role.recovering = state.leader_recovery_state == 1;
  change.role.is_new = state.is_new;
  change.role.has_eligible = state.has_eligible;
  change.role.shared_end = state.shared_end;
  change.role.outage_epoch = state.outage_epoch;
  change.role.is_restored = state.is_restored;
  change.role.adding.assign(state.adding_replicas.begin(), state.adding_replicas.end());
  change.role.reassigning = !state.adding_replicas.empty() || !state.removing_replicas.empty();
  return change;
}

std::vector<ReplicaTable::RoleChange> changes_of(const LeaderAndIsrRequest& request) {
  std::vector<ReplicaTable::RoleChange> changes;
  for (const State& state : request.ungrouped_partition_states) changes.push_back(change_of(state, state.topic_name));
  for (const auto& topic : request.topic_states) {
    for (const State& state : topic.partition_states) {
      changes.push_back(change_of(state, topic.topic_name));
      changes.back().topic_id = topic.topic_id;
      changes.back().topic_created = topic.topic_created;
      // The controller of an earlier release may have elected after an outage in any epoch.
      if (topic.topic_created >= 0 && request.term == 0) changes.back().role.outage_epoch = state.leader_epoch;
    }
  }
  for (ReplicaTable::RoleChange& change : changes) change.registration = request.broker_epoch;
  return changes;
}

bool is_coordinator_of(const Parts& parts, const TopicPartition& name) {
  if (!is_internal_topic(name.topic)) return false;
  const PartitionPtr partition = parts.replicas.find(name.topic, name.partition);
  return partition && partition->state().is_leader;
}

// A coordinator learns of a postponed role when that is applied. Until then it goes on only if its replica still leads.
void notify_coordinators(const Parts& parts, const ReplicaTable::RoleChange& change, bool was_coordinator) {
  const TopicPartition& name = change.partition;
  if (!parts.replicas.is_role_postponed(name)) return tell_coordinators(parts.groups, parts.transactions, parts.shares, parts.identity.id, change);
  if (is_coordinator_of(parts, name)) return;
  tell_coordinators_of_stop(parts.groups, parts.transactions, name.topic, name.partition, change.role.leader_epoch);
  tell_coordinators_of_stop(parts.shares, name.topic, name.partition, change.role.leader_epoch);
  if (was_coordinator) parts.control.on_blocked_coordinator();
}

// Names that could not be a directory never reach the disk.
std::vector<ErrorCode> apply(const Parts& parts, const std::vector<ReplicaTable::RoleChange>& changes) {
  std::vector<ReplicaTable::RoleChange> good;
  std::vector<ErrorCode> errors(changes.size(), ErrorCode::INVALID_TOPIC_EXCEPTION);
  std::vector<size_t> places;
  std::vector<bool> was_coordinator;
  for (size_t i = 0; i < changes.size(); ++i) {
    if (!is_valid_topic_name(changes[i].partition.topic) || changes[i].partition.partition.value < 0) continue;
    places.push_back(i);
    good.push_back(changes[i]);
    was_coordinator.push_back(is_coordinator_of(parts, changes[i].partition));
  }
  const std::vector<ErrorCode> outcome = parts.replicas.become(good);
  for (size_t i = 0; i < places.size(); ++i) {
    errors[places[i]] = outcome[i];
    if (outcome[i] == ErrorCode::NONE) notify_coordinators(parts, good[i], was_coordinator[i]);
    if (outcome[i] != ErrorCode::NONE && outcome[i] != ErrorCode::STALE_CONTROLLER_EPOCH)
      log_error("Error while processing a LeaderAndIsr request: {} cannot take the role the controller gives it: {}{}", good[i].partition,
                name(outcome[i]), lacks_room_for(parts, good[i].partition, outcome[i]) ? ". The disk is full; the log is created when there is room" : "");
  }
  return errors;
}

// Topics that this broker gets its first replica of: nobody notified it of their settings.
std::set<std::string> topics_without_replica(const Parts& parts, const LeaderAndIsrRequest& request) {
  std::set<std::string> topics;
  for (const State& state : request.ungrouped_partition_states) {
    if (is_valid_topic_name(state.topic_name) && !parts.replicas.find(state.topic_name, state.partition_index)) topics.emplace(state.topic_name);
  }
  for (const auto& topic : request.topic_states) {
    for (const State& state : topic.partition_states) {
      if (is_valid_topic_name(topic.topic_name) && !parts.replicas.find(topic.topic_name, state.partition_index)) topics.emplace(topic.topic_name);
    }
  }
  return topics;
}

// On the coordination loop. `then` runs on the pool when all are read; a topic whose settings cannot be read loses nothing.
void read_configs(const Parts& parts, const std::set<std::string>& topics, std::shared_ptr<Task> then) {
  parts.control.begin_zookeeper_wait();
  const auto gathering = Gathering::begin(parts.coordination, [&control = parts.control, then] { control.end_zookeeper_wait([then] { (*then)(); }); });
  for (const std::string& topic : topics) {
    parts.configs.read({znodes::ConfigType::topics, topic, std::nullopt},
                       gathering->expect<Result<znodes::ConfigMap>>([&topic_configs = parts.topic_configs, &store = parts.configs, topic](Result<znodes::ConfigMap> read) {
                         if (read) {
                           // A notification may have brought a newer config since the read.
                           const znodes::ConfigEntity entity{znodes::ConfigType::topics, topic, std::nullopt};
                           topic_configs.set(topic, store.config(entity.path()), store.changed_ms(entity));
                         } else {
                           log_error("{}", read.error().message);
                           topic_configs.set_unreadable(topic);
                         }
                       }));
  }
  gathering->all_are_asked();
}

// New logs avoid slow directories if another one has room, so the request need not wait then.
void after_a_directory_responds(const Parts& parts, Task then) {
  std::vector<DirectoryHealthPtr> directories = parts.directories.directories();
  const auto is_ready = [](const DirectoryHealthPtr& each) {
    return !each->offline() && each->activity().condition == DiskCondition::responsive && each->space().level() == SpaceLevel::ample;
  };
  if (std::ranges::any_of(directories, is_ready)) return then();
  parts.control.after_slow_disks(std::move(directories), std::move(then));
}

void describe_log(const Parts& parts, const TopicPartition& name, PartitionError& answer) {
  const PartitionPtr partition = parts.replicas.find(name.topic, name.partition);
  if (!partition && lacks_room_for(parts, name, answer.error_code)) answer.space_level = static_cast<int8_t>(SpaceLevel::critical);
  if (!partition) return;
  const Partition::State end = partition->state();
  answer.newest_epoch = end.newest_epoch;
  answer.last_epoch = end.last_epoch;
  answer.log_end = end.log_end;
  answer.high_watermark = end.high_watermark;
  answer.integrity = static_cast<int8_t>(partition->log()->integrity.load());
  answer.min_insync_replicas = partition->config()->min_insync_replicas;
  answer.space_level = static_cast<int8_t>(replica_level(name, partition->log()->health()->space().level()));
  if (partition->config()->remote_storage_enable) answer.store_access = static_cast<int8_t>(parts.store.access());
}

using Epochs = std::vector<LeaderAndIsrResponse::LeaderAndIsrEpoch>;

// The response points into `epochs`, which must outlive it.
void describe_epochs(const Parts& parts, const TopicPartition& name, bool is_restored, Epochs& epochs, PartitionError& answer) {
  const size_t epochs_max = reported_epochs_max(is_restored);
  const PartitionLogPtr log = parts.directories.logs().find(name);
  if (!log) return;
  answer.was_closed_by_kafka = parts.directories.logs().directory_of(log->health()).previous_run().was_closed_by_kafka();
  const StateLock lock(*log->mutex);
  const std::vector<EpochStart>& all = log->log->epochs().entries();
  for (size_t i = all.size() - std::min(all.size(), epochs_max); i < all.size(); ++i) epochs.push_back({all[i].epoch, all[i].start});
  if (is_restored) answer.log_start = log->log->log_start();
  answer.epochs = epochs;
}

void respond(const Parts& parts, CallPtr call, const std::vector<ReplicaTable::RoleChange>& changes, ErrorCode fence, const std::vector<ErrorCode>& errors) {
  LeaderAndIsrResponse response;
  response.error_code = fence;
  std::vector<PartitionError> told(changes.size());
  std::vector<LeaderAndIsrResponse::LeaderAndIsrTopicError> topics;
  std::vector<Epochs> epochs;
  const bool by_id = call->version() >= 5;
  for (size_t i = 0; i < changes.size(); ++i) {
    if (!by_id) told[i].topic_name = changes[i].partition.topic;
    told[i].partition_index = changes[i].partition.partition;
    told[i].error_code = errors[i];
    if (!by_id) continue;
    if (changes[i].topic_created >= 0) describe_log(parts, changes[i].partition, told[i]);
    const PartitionRole& role = changes[i].role;
    if (role.is_restored || (role.leader.value < 0 && changes[i].topic_created >= 0))
      describe_epochs(parts, changes[i].partition, role.is_restored, epochs.emplace_back(), told[i]);
    if (topics.empty() || topics.back().topic_id != changes[i].topic_id) topics.push_back({changes[i].topic_id, {&told[i], 0}});
    topics.back().partition_errors = {topics.back().partition_errors.begin(), topics.back().partition_errors.size() + 1};
  }
  if (by_id) {
    response.topics = topics;
  } else {
    response.partition_errors = told;
  }
  reply(std::move(call), response);
}

void run(const Parts& parts, CallPtr call, const LeaderAndIsrRequest& request, ErrorCode fence, Task done) {
  std::vector<ReplicaTable::RoleChange> changes = changes_of(request);
  const auto stamp = fence == ErrorCode::NONE ? std::make_shared<PendingStamp>(parts.coordination, parts.pool, parts.replicas) : nullptr;
  if (stamp) stamp->store(parts.control.guard(), {request.term, request.term_count}, parts.identity.id, changes);
  std::vector<ErrorCode> errors = fence == ErrorCode::NONE ? leader_and_isr::apply(parts, changes) : std::vector<ErrorCode>(changes.size(), fence);
  Task finish = [parts, call = std::move(call), changes = std::move(changes), fence, errors = std::move(errors), done = std::move(done)]() mutable {
    respond(parts, std::move(call), changes, fence, errors);
    done();
  };
  stamp ? stamp->then(std::move(finish)) : finish();
}

void handle(CallPtr call, Decoded<LeaderAndIsrRequest> decoded, const BrokerIdentity& identity, ReplicaTable& replicas, GroupCoordinator& groups,
            Loop& coordination, ConfigStore& configs, TopicConfigs& topic_configs, TransactionCoordinator& transactions,
            ShareCoordinator& shares, ControlRequests& control, LogDirectories& directories, const StoreAccessTracker& store) {
  const Parts parts{identity, replicas, groups, coordination, configs, topic_configs, control.pool(), transactions, shares, control, directories, store};
  const ControlFence fence{decoded.request.controller_epoch, decoded.request.broker_epoch, decoded.request.is_kraft_controller, decoded.request.controller_id,
                           decoded.request.term};
  parts.control.begin(fence, [parts, call = std::move(call), decoded = std::move(decoded)](ErrorCode error, Task done) mutable {
    // Kafka and earlier releases send no term. During a restore, this broker is about to replace such a controller, and must not truncate its
    // logs to those of that controller's leaders first.
    if (error == ErrorCode::NONE && decoded.request.term == 0 && parts.directories.deletion_hold().awaits_confirmation())
      error = ControlRequests::kMustRetry;
    if (error == ControlRequests::kMustRetry) return ControlRequests::ask_to_retry(*call, std::move(done));
    std::set<std::string> unknown;
    if (error == ErrorCode::NONE) unknown = topics_without_replica(parts, decoded.request);
    Task then = [parts, call = std::move(call), decoded = std::move(decoded), done = std::move(done), error]() mutable {
      run(parts, std::move(call), decoded.request, error, std::move(done));
    };
    if (unknown.empty()) return then();
    parts.coordination.post([parts, unknown = std::move(unknown), then = std::move(then)]() mutable {
      read_configs(parts, unknown, std::make_shared<Task>([parts, then = std::move(then)]() mutable {
                     after_a_directory_responds(parts, std::move(then));
                   }));
    });
  });
}

}  // namespace
}  // namespace leader_and_isr

void handle_leader_and_isr(Services& services, CallPtr call) { run_handler(&leader_and_isr::handle, services, std::move(call), &deny<LeaderAndIsrResponse>); }

}  // namespace quokka
