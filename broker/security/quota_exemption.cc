#include "broker/security/quota_exemption.h"

#include <algorithm>
#include <string_view>

#include "protocol/messages/fetch.h"
#include "protocol/messages/offset_for_leader_epoch.h"
#include "protocol/wire/reader.h"

namespace quokka {
namespace {

// Enough for a fetch of as many partitions as a request may name.
constexpr size_t kExemptionArenaBytesMax = 16 << 20;

// Also returns false for a request that cannot be decoded, which its handler rejects.
template <class Request, class ReplicaOf>
bool names_a_replica(Call& call, ReplicaOf replica_of) {
  Arena arena(std::min(call.body().size() * Arena::kExpansionMax, kExemptionArenaBytesMax));
  const Result<Request> request = decode<Request>(call.body(), call.version(), arena);
  return request && replica_of(*request).value >= 0;
}

bool is_inter_broker_request(Call& call, bool is_api_of_brokers) {
  switch (static_cast<ApiKey>(call.api_key())) {
    case ApiKey::FETCH:
      // Up to version 14 the replica id is the first field. Later it is a tagged field at the end.
      if (call.version() < 15)
        return call.body().size() >= 4 && load_be<int32_t>(call.body().data()) >= 0;
      return names_a_replica<FetchRequest>(
          call, [](const FetchRequest& request) { return request.replica_state.replica_id; });
    case ApiKey::OFFSET_FOR_LEADER_EPOCH:
      return call.version() >= 3 && names_a_replica<OffsetForLeaderEpochRequest>(
                                        call, [](const OffsetForLeaderEpochRequest& request) {
                                          return request.replica_id;
                                        });
    case ApiKey::ADD_PARTITIONS_TO_TXN:
      return call.version() >= 4;  // KIP-890
    default:
      return is_api_of_brokers;
  }
}

// The client ids of brokers begin with "broker-<id>-".
bool is_client_id_of_a_broker(std::string_view id) {
  constexpr std::string_view kPrefix = "broker-";
  const size_t end = id.find_first_not_of("0123456789", kPrefix.size());
  return id.starts_with(kPrefix) && end > kPrefix.size() && end < id.size() && id[end] == '-';
}

bool has_cluster_action(Call& call, const Authorizer& authorizer) {
  // operations() records no denial. The handler does that when it rejects the request.
  constexpr int32_t kClusterAction = 1 << static_cast<int>(Operation::cluster_action);
  static constexpr AccessPolicy kPolicy{special("The exemption needs ClusterAction.")};
  return Access(authorizer, call, kPolicy)
             .operations(kClusterAction, ResourceType::cluster, kClusterResource) != 0;
}

}  // namespace

bool is_exempt_from_quotas(Call& call, bool is_api_of_brokers, const Authorizer& authorizer) {
  return call.peer().may_be_broker && is_inter_broker_request(call, is_api_of_brokers) &&
         has_cluster_action(call, authorizer);
}

bool is_exempt_from_connection_limits(Call& call, const Authorizer& authorizer) {
  return call.peer().may_be_broker && static_cast<ApiKey>(call.api_key()) != ApiKey::METADATA &&
         is_client_id_of_a_broker(call.client_id()) && has_cluster_action(call, authorizer);
}

}  // namespace quokka
