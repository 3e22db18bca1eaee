// FindCoordinator (key 10), versions 0-6: the broker that leads the partition of an internal topic which holds a group, a transactional id or a share partition.
//
// The topic comes into being when somebody asks first; meanwhile, and while the partition has no leader or the number of partitions is not known here
// (broker/journal/coordinator_topic.h), COORDINATOR_NOT_AVAILABLE, at which clients
// ask again. 1: transactions (key type 1) and error texts. 4: many keys (KIP-699). 6: share partitions (key type 2).
// An unknown key type is INVALID_REQUEST for every key.
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/replica/replica_table.h"
#include "broker/security/audited_changes.h"
#include "broker/queues/state/share_coordinator.h"
#include "broker/topics/topic_creation.h"
#include "broker/txn/transaction_coordinator.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/find_coordinator.h"

namespace quokka {

namespace find_coordinator {
namespace {

struct Parts {
  ViewHolder& view;
  GroupCoordinator& groups;
  TransactionCoordinator& transactions;
  ShareCoordinator& shares;
  TopicCreator& topic_creator;
  const Access access;
  const Requester requester;
};

constexpr int8_t kGroup = 0, kTransaction = 1, kShare = 2;

struct Found {
  ErrorCode error = ErrorCode::NONE;
  BrokerId id{-1};
  const Endpoint* endpoint = nullptr;  // the view's
};

std::string_view text_of_error(ErrorCode error) {
  if (error == ErrorCode::NONE) return "NONE";
  if (error == ErrorCode::GROUP_AUTHORIZATION_FAILED) return "Group authorization failed.";
  if (error == ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED) return "Transactional Id authorization failed.";
  return error == ErrorCode::COORDINATOR_NOT_AVAILABLE ? "The coordinator is not available." : "The request is malformed or not of this version.";
}

Found find(const Parts& parts, const ClusterView& view, std::string_view listener, int8_t key_type, std::string_view key, int16_t version) {
  std::string_view topic_name;
  std::optional<PartitionIndex> index;
  if (key_type == kGroup) {
    if (!parts.access.allows_group(key)) return {ErrorCode::GROUP_AUTHORIZATION_FAILED};
    topic_name = kGroupMetadataTopic;
    index = parts.groups.partition_of(key);
  } else if (key_type == kTransaction) {
    if (!parts.access.allows_transactional_id(key)) return {ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED};
    topic_name = kTransactionStateTopic;
    index = parts.transactions.partition_of(key);
  } else {
    if (key_type != kShare || version < 6) return {ErrorCode::INVALID_REQUEST};
    if (!parts.access.allows_cluster()) return {ErrorCode::CLUSTER_AUTHORIZATION_FAILED};
    const std::optional<SharePartitionKey> share = parse_share_coordinator_key(key);
    if (!share) return {ErrorCode::INVALID_REQUEST};
    topic_name = kShareGroupStateTopic;
    index = parts.shares.partition_of(*share);
  }
  const TopicView* topic = view.topic(topic_name);
  if (topic == nullptr || topic->partitions.empty()) {
    // A broker that was told nothing yet does not know that it is missing.
    if (!view.brokers().empty()) parts.topic_creator.create_for_coordinator(topic_name, parts.requester);
    return {ErrorCode::COORDINATOR_NOT_AVAILABLE};
  }
  const PartitionView* partition = index ? topic->partition(*index) : nullptr;
  const Endpoint* endpoint = partition == nullptr ? nullptr : view.endpoint(partition->leader, listener);
  if (endpoint == nullptr) return {ErrorCode::COORDINATOR_NOT_AVAILABLE};
  return {ErrorCode::NONE, partition->leader, endpoint};
}

void handle(CallPtr call, Decoded<FindCoordinatorRequest> decoded, ViewHolder& views, GroupCoordinator& groups, TransactionCoordinator& transactions,
            ShareCoordinator& shares, TopicCreator& topic_creator, ReplicaTable& replicas, const Access& access) {
  if (replicas.withholds_metadata()) return call->close(kMetadataIsStale);
  const Parts parts{views, groups, transactions, shares, topic_creator, access, requester_of(*call)};
  const FindCoordinatorRequest& request = decoded.request;
  const int16_t version = call->version();
  const std::string listener = call->peer().listener;
  const ClusterViewPtr view = parts.view.get();
  FindCoordinatorResponse response;
  std::vector<FindCoordinatorResponse::Coordinator> coordinators;
  if (version < 4) {
    const Found found = find(parts, *view, listener, request.key_type, request.key, version);
    response.error_code = found.error;
    response.error_message = text_of_error(found.error);
    response.node_id = found.id;
    if (found.endpoint != nullptr) response.host = found.endpoint->host;
    response.port = found.endpoint != nullptr ? found.endpoint->port : -1;
  }
  for (std::string_view key : request.coordinator_keys) {
    const Found found = find(parts, *view, listener, request.key_type, key, version);
    auto& coordinator = coordinators.emplace_back();
    coordinator.key = key;
    coordinator.error_code = found.error;
    coordinator.node_id = found.id;
    if (found.endpoint != nullptr) coordinator.host = found.endpoint->host;
    coordinator.port = found.endpoint != nullptr ? found.endpoint->port : -1;
  }
  response.coordinators = coordinators;
  reply(std::move(call), response);
}

}  // namespace
}  // namespace find_coordinator

void handle_find_coordinator(Services& services, CallPtr call) { run_handler(&find_coordinator::handle, services, std::move(call)); }

}  // namespace quokka
