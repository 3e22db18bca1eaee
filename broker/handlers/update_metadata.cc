// UpdateMetadata (key 6), versions 0-8, from the controller: the live brokers, and the partitions whose state has changed.
//
// Becomes this broker's ClusterView, whole. Fenced by controller epoch and broker epoch, in order with the other control requests. Version 1 brought
// several endpoints a broker, 2 racks, 3 listener names, 5 grouping by topic, 7 topic ids.
#include <algorithm>
#include <set>
#include <vector>

#include "broker/control/control_requests.h"
#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/metrics/traffic.h"
#include "broker/replica/replica_table.h"
#include "broker/queues/state/share_coordinator.h"
#include "broker/txn/transaction_coordinator.h"
#include "coord/controller/runner.h"
#include "coord/view/cluster_view.h"
#include "protocol/messages/update_metadata.h"

namespace quokka {

namespace update_metadata {
namespace {

struct Parts {
  ReplicaTable& replicas;
  ViewHolder& view;
  GroupCoordinator& groups;
  ControllerRunner& controller;
  TransactionCoordinator& transactions;
  ShareCoordinator& shares;
  ControlRequests& control;
  Traffic& traffic;
};

using State = UpdateMetadataRequest::UpdateMetadataPartitionState;
using Broker = UpdateMetadataRequest::UpdateMetadataBroker;

PartitionView partition_of(const State& state) {
  PartitionView view;
  view.index = state.partition_index;
  view.leader = state.leader;
  view.leader_epoch = state.leader_epoch;
  view.controller_epoch = state.controller_epoch;
  view.partition_epoch = PartitionEpoch(state.zk_version);
  view.isr.assign(state.isr.begin(), state.isr.end());
  view.replicas.assign(state.replicas.begin(), state.replicas.end());
  view.offline_replicas.assign(state.offline_replicas.begin(), state.offline_replicas.end());
  view.recovering = state.is_recovering;
  view.eligibility = {{state.elr.begin(), state.elr.end()}, {state.last_known_elr.begin(), state.last_known_elr.end()}};
  for (const auto& log : state.logs) view.logs.push_back({log.broker, log.last_epoch, log.end, static_cast<LogIntegrity>(log.integrity)});
  for (const auto& full : state.full_replicas) view.full_replicas.push_back({full.broker, static_cast<SpaceLevel>(full.space_level)});
  return view;
}

BrokerView broker_of(const Broker& broker, int16_t version) {
  static constexpr std::string_view kProtocols[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};
  BrokerView view;
  view.id = broker.id;
  view.registration = broker.registration;
  view.has_heartbeats = broker.has_heartbeats;
  view.is_suspected = broker.is_suspected;
  if (broker.rack && version >= 2) view.rack = std::string(*broker.rack);
  if (version == 0) view.endpoints.push_back({"PLAINTEXT", std::string(broker.v0_host), broker.v0_port, 0});
  for (const auto& endpoint : broker.endpoints) {
    const auto protocol = static_cast<size_t>(endpoint.security_protocol);
    std::string listener(endpoint.listener);
    if (version < 3 && protocol < std::size(kProtocols)) listener = kProtocols[protocol];
    view.endpoints.push_back({std::move(listener), std::string(endpoint.host), endpoint.port, endpoint.security_protocol});
  }
  return view;
}

ClusterUpdate update_of(const UpdateMetadataRequest& request, int16_t version) {
  ClusterUpdate update;
  update.controller = request.controller_id;
  update.controller_epoch = request.controller_epoch;
  for (const Broker& broker : request.live_brokers) update.brokers.push_back(broker_of(broker, version));
  for (const auto& topic : request.topic_states) {
    TopicView view;
    view.name = topic.topic_name;
    view.id = topic.topic_id;
    for (const State& state : topic.partition_states) view.partitions.push_back(partition_of(state));
    update.topics.push_back(std::move(view));
  }
  for (const State& state : request.ungrouped_partition_states) {
    if (update.topics.empty() || update.topics.back().name != state.topic_name) update.topics.push_back({std::string(state.topic_name), {}, {}});
    update.topics.back().partitions.push_back(partition_of(state));
  }
  return update;
}

// Adds the deletion of each topic that the view has and the update lacks. Returns their names.
std::set<std::string> drop_unlisted_topics(const ClusterView& view, ClusterUpdate& update) {
  std::set<std::string> listed, unlisted;
  for (const TopicView& topic : update.topics) listed.insert(topic.name);
  view.for_each_topic([&](const TopicView& topic) {
    if (listed.contains(topic.name)) return;
    unlisted.insert(topic.name);
    auto& partitions = update.topics.emplace_back(topic).partitions;
    for (size_t i = 0; i < partitions.size(); ++i) partitions.edit(i).leader = kLeaderDuringDelete;
  });
  return unlisted;
}

// Removes what belongs to topics that the update has deleted or replaced.
void forget_old_topics(const Parts& parts, const ClusterView& before, const ClusterUpdate& update, const std::set<std::string>& unlisted,
                       std::vector<TopicPartition> deleted) {
  const ClusterViewPtr now = parts.view.get();
  bool is_any_replaced = !unlisted.empty();
  for (const TopicView& topic : update.topics) {
    const TopicView *old = before.topic(topic.name), *current = now->topic(topic.name);
    if (old == nullptr) continue;
    const bool is_replaced = current != nullptr && !old->id.is_zero() && old->id != current->id;
    if (current == nullptr || is_replaced) parts.traffic.forget(topic.name);
    is_any_replaced = is_any_replaced || is_replaced;
  }
  // The controller also omits a topic whose znodes it cannot parse, so the offsets of an unlisted topic are checked first.
  std::erase_if(deleted, [&](const TopicPartition& partition) { return unlisted.contains(partition.topic); });
  parts.groups.on_partitions_deleted(deleted);
  if (is_any_replaced) parts.groups.on_topics_replaced();
}

// Quokka's controllers ask for the tagged field of the response by tagging the live brokers with their registrations. Every release that reads the
// field does that.
bool asks_for_newest_epoch(const UpdateMetadataRequest& request) {
  return std::ranges::any_of(request.live_brokers, [](const Broker& broker) { return broker.registration.value >= 0; });
}

void run(const Parts& parts, CallPtr call, const UpdateMetadataRequest& request, ErrorCode fence) {
  UpdateMetadataResponse response;
  response.error_code = fence;
  if (fence == ErrorCode::STALE_CONTROLLER_EPOCH && asks_for_newest_epoch(request)) response.newest_controller_epoch = parts.control.newest_epoch();
  if (response.error_code == ErrorCode::NONE) {
    const ClusterViewPtr before = parts.view.get();
    ClusterUpdate update = update_of(request, call->version());
    const std::set<std::string> unlisted = request.has_all_topics ? drop_unlisted_topics(*before, update) : std::set<std::string>();
    const ViewChanges changes = parts.view.apply(update);
    if (!changes.brokers_gone.empty() || !changes.brokers_come.empty()) parts.replicas.on_live_brokers(parts.view.get()->brokers());
    // Quokka's controllers log their changes themselves, with the exact causes.
    if (!asks_for_newest_epoch(request)) parts.replicas.log_observed_changes(*before, *parts.view.get(), changes.changed);
    parts.replicas.on_states(update.topics);
    parts.groups.on_view();
    parts.transactions.on_view();
    parts.shares.on_view();
    forget_old_topics(parts, *before, update, unlisted, changes.deleted);
    parts.controller.view_changed();
  }
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<UpdateMetadataRequest> decoded, ReplicaTable& replicas, ViewHolder& view, GroupCoordinator& groups,
            ControllerRunner& controller, TransactionCoordinator& transactions, ShareCoordinator& shares, ControlRequests& control, Traffic& traffic) {
  const Parts parts{replicas, view, groups, controller, transactions, shares, control, traffic};
  const ControlFence fence{decoded.request.controller_epoch, decoded.request.broker_epoch, decoded.request.is_kraft_controller};
  parts.control.begin(fence, [parts, call = std::move(call), decoded = std::move(decoded)](ErrorCode error, Task done) mutable {
    run(parts, std::move(call), decoded.request, error);
    done();
  });
}

}  // namespace
}  // namespace update_metadata

void handle_update_metadata(Services& services, CallPtr call) { run_handler(&update_metadata::handle, services, std::move(call), &deny<UpdateMetadataResponse>); }

}  // namespace quokka
