// StopReplica (key 5), versions 0-4, from the controller: this broker no longer serves these partitions, or has them no more.
//
// Fenced by controller epoch and broker epoch, and since version 3 by leader epoch (-2 while a topic is deleted: KIP-570). In order with the other
// control requests. Version 1 grouped by topic, 3 said per partition whether to delete.
#include <algorithm>
#include <string>
#include <vector>

#include "broker/control/control_requests.h"
#include "broker/control/coordinator_events.h"
#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/replica/replica_table.h"
#include "broker/txn/transaction_coordinator.h"
#include "coord/view/cluster_view.h"
#include "protocol/messages/stop_replica.h"

namespace quokka {

namespace stop_replica {
namespace {

struct Parts {
  ReplicaTable& replicas;
  GroupCoordinator& groups;
  TransactionCoordinator& transactions;
  ShareCoordinator& shares;
  ControlRequests& control;
  ViewHolder& view;
};

struct Stop {
  std::string_view topic;
  PartitionIndex partition;
  LeaderEpoch leader_epoch{-1};
  bool remove = false;
  TopicId topic_id = {};
  LeaderEpoch outage_epoch{-1};
};

std::vector<Stop> stops_of(const StopReplicaRequest& request) {
  std::vector<Stop> stops;
  for (const auto& each : request.ungrouped_partitions)
    stops.push_back({each.topic_name, each.partition_index, LeaderEpoch(-1), request.delete_partitions});
  for (const auto& topic : request.topics) {
    for (const PartitionIndex index : topic.partition_indexes) stops.push_back({topic.name, index, LeaderEpoch(-1), request.delete_partitions});
  }
  for (const auto& topic : request.topic_states) {
    for (const auto& each : topic.partition_states)
      stops.push_back({topic.topic_name, each.partition_index, each.leader_epoch, each.delete_partition, each.topic_id, each.outage_epoch});
  }
  return stops;
}

std::vector<DirectoryHealthPtr> directories_of_removals(const LogTable& logs, const StopReplicaRequest& request) {
  std::vector<DirectoryHealthPtr> found;
  const auto add = [&found](const DirectoryHealthPtr& directory) {
    if (std::ranges::count(found, directory) == 0) found.push_back(directory);
  };
  for (const Stop& stop : stops_of(request)) {
    if (!stop.remove) continue;
    const TopicPartition name{std::string(stop.topic), stop.partition};
    if (const PartitionLogPtr log = logs.find(name)) add(log->health());
    if (const FutureLogPtr future = logs.find_future(name)) add(future->health);
  }
  return found;
}

void run(const Parts& parts, CallPtr call, const StopReplicaRequest& request, ErrorCode fence) {
  const std::vector<Stop> stops = stops_of(request);
  const ClusterViewPtr view = parts.view.get();
  StopReplicaResponse response;
  response.error_code = fence;
  std::vector<StopReplicaResponse::StopReplicaPartitionError> errors;
  for (const Stop& stop : stops) {
    if (response.error_code != ErrorCode::NONE && response.error_code != ErrorCode::STALE_BROKER_EPOCH) break;  // Kafka lists partitions in one case only
    ErrorCode error = response.error_code;
    const TopicPartition name{std::string(stop.topic), stop.partition};
    if (error == ErrorCode::NONE && !parts.replicas.has_other_log(name, stop.topic_id, stop.leader_epoch)) {
      // Only a repeated removal has a topic id. The controller of an earlier release may have elected after an outage in any epoch.
      std::optional<LeaderEpoch> outage_while_away;
      if (!stop.topic_id.is_zero()) outage_while_away = stop.outage_epoch.value >= 0 ? stop.outage_epoch : stop.leader_epoch;
      const PartitionView* state = view->partition(name);
      error = parts.replicas.stop(name, stop.leader_epoch, stop.remove, outage_while_away, state ? std::optional(*state) : std::nullopt);
      // The replica has also stopped if only the removal of its log has failed.
      const bool has_stopped = error != ErrorCode::FENCED_LEADER_EPOCH;
      if (has_stopped) tell_coordinators_of_stop(parts.groups, parts.transactions, stop.topic, stop.partition, stop.leader_epoch);
      if (has_stopped) tell_coordinators_of_stop(parts.shares, stop.topic, stop.partition, stop.leader_epoch);
    }
    errors.push_back({stop.topic, stop.partition, error});
  }
  response.partition_errors = errors;
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<StopReplicaRequest> decoded, ReplicaTable& replicas, GroupCoordinator& groups, TransactionCoordinator& transactions,
            ShareCoordinator& shares, ControlRequests& control, LogDirectories& directories, ViewHolder& view) {
  const Parts parts{replicas, groups, transactions, shares, control, view};
  const ControlFence fence{decoded.request.controller_epoch, decoded.request.broker_epoch, decoded.request.is_kraft_controller, decoded.request.controller_id};
  parts.control.begin(fence, [parts, &directories, call = std::move(call), decoded = std::move(decoded)](ErrorCode error, Task done) mutable {
    if (error == ControlRequests::kMustRetry) return ControlRequests::ask_to_retry(*call, std::move(done));
    std::vector<DirectoryHealthPtr> affected;
    if (error == ErrorCode::NONE) affected = directories_of_removals(directories.logs(), decoded.request);
    Task then = [parts, call = std::move(call), decoded = std::move(decoded), done = std::move(done), error]() mutable {
      run(parts, std::move(call), decoded.request, error);
      done();
    };
    parts.control.after_slow_disks(std::move(affected), std::move(then));
  });
}

}  // namespace
}  // namespace stop_replica

void handle_stop_replica(Services& services, CallPtr call) { run_handler(&stop_replica::handle, services, std::move(call), &deny<StopReplicaResponse>); }

}  // namespace quokka
