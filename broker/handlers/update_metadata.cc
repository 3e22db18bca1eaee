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
#include "coord/controller/runner/update_of_request.h"
#include "coord/view/cluster_view.h"
#include "coord/view/digest.h"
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

// A new controller has omitted partitions that it expects this broker to have. If a topic lacks them, producers would hash their keys over too few
// partitions. Such a topic is ignored, and the controller sends it whole when it sees that the digests differ.
void drop_incomplete_topics(const ClusterView& view, ClusterUpdate& update) {
  std::erase_if(update.topics, [&](const TopicView& topic) {
    const TopicView* known = view.topic(topic.name);
    if (known == nullptr || known->id != topic.id) return true;
    return std::any_of(topic.partitions.begin(), topic.partitions.end(), [&](const PartitionView& each) { return !known->partition(each.index); });
  });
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

// Quokka's controllers tag the live brokers with their registrations, and only they get the tagged fields of the response.
bool is_from_quokka(const UpdateMetadataRequest& request) {
  return request.keeps_brokers || std::ranges::any_of(request.live_brokers, [](const auto& broker) { return broker.registration.value >= 0; });
}

bool has_role_moved(const ClusterView& before, const ClusterView& after, const ViewChanges& changes) {
  return before.controller_epoch() != after.controller_epoch() || std::ranges::any_of(changes.changed, [&](const TopicPartition& name) {
           const PartitionView *old = before.partition(name.topic, name.partition), *current = after.partition(name.topic, name.partition);
           return old != nullptr && current != nullptr && old->leader_epoch != current->leader_epoch;
         });
}

void run(const Parts& parts, CallPtr call, const UpdateMetadataRequest& request, ErrorCode fence) {
  UpdateMetadataResponse response;
  response.error_code = fence;
  if (fence == ErrorCode::STALE_CONTROLLER_EPOCH && is_from_quokka(request)) response.newest_controller_epoch = parts.control.newest_epoch();
  if (response.error_code == ErrorCode::NONE) {
    const ClusterViewPtr before = parts.view.get();
    ClusterUpdate update = update_of(request, call->version());
    update.received_at = call->arrived();
    if (request.asks_for_partitions_digest) drop_incomplete_topics(*before, update);
    const std::set<std::string> unlisted = request.has_all_topics ? drop_unlisted_topics(*before, update) : std::set<std::string>();
    const ViewChanges changes = parts.view.apply(update);
    if (has_role_moved(*before, *parts.view.get(), changes)) parts.control.on_role_moved();
    if (!changes.brokers_gone.empty() || !changes.brokers_come.empty()) parts.replicas.on_live_brokers(parts.view.get()->brokers());
    // Quokka's controllers log their changes themselves, with the exact causes.
    if (!is_from_quokka(request)) parts.replicas.log_observed_changes(*before, *parts.view.get(), changes.changed);
    parts.replicas.on_states(update.topics);
    parts.groups.on_view();
    parts.transactions.on_view();
    parts.shares.on_view();
    forget_old_topics(parts, *before, update, unlisted, changes.deleted);
    parts.controller.view_changed();
    if (is_from_quokka(request)) response.brokers_digest = parts.view.get()->brokers_digest();
    if (request.asks_for_partitions_digest) response.partitions_digest = partitions_digest(*parts.view.get());
  }
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<UpdateMetadataRequest> decoded, ReplicaTable& replicas, ViewHolder& view, GroupCoordinator& groups,
            ControllerRunner& controller, TransactionCoordinator& transactions, ShareCoordinator& shares, ControlRequests& control, Traffic& traffic) {
  const Parts parts{replicas, view, groups, controller, transactions, shares, control, traffic};
  const ControlFence fence{decoded.request.controller_epoch, decoded.request.broker_epoch, decoded.request.is_kraft_controller, decoded.request.controller_id};
  parts.control.begin(fence, [parts, call = std::move(call), decoded = std::move(decoded)](ErrorCode error, Task done) mutable {
    if (error == ControlRequests::kMustRetry) return ControlRequests::ask_to_retry(*call, std::move(done));
    run(parts, std::move(call), decoded.request, error);
    done();
  });
}

}  // namespace
}  // namespace update_metadata

void handle_update_metadata(Services& services, CallPtr call) { run_handler(&update_metadata::handle, services, std::move(call), &deny<UpdateMetadataResponse>); }

}  // namespace quokka
