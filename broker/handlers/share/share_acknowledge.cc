// ShareAcknowledge (key 79), versions 1-2: a member of a share group accepts, releases or rejects
// records. Version 2 also renews locks. The response waits until the result is durable.
#include "protocol/messages/share_acknowledge.h"

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/queues/delivery/share_call.h"

namespace quokka {

namespace share_acknowledge {
namespace {

using Topic = ShareAcknowledgeResponse::ShareAcknowledgeTopicResponse;

void respond(CallPtr call, const ShareResponse& result, const ReplicaTable& replicas,
             const ViewHolder& view) {
  if (!result.status)
    return share_call::fail<ShareAcknowledgeResponse>(std::move(call), result.status);
  CurrentLeaders<ShareAcknowledgeResponse::NodeEndpoint> leaders(replicas, view.get(),
                                                                 call->peer().listener, true);
  std::vector<Topic::PartitionData> partitions;
  for (const ShareResponse::Part& part : result.partitions) {
    Topic::PartitionData& partition = partitions.emplace_back();
    partition.partition_index = part.id.partition;
    partition.error_code = part.acknowledged.code();
    partition.error_message = share_call::message_of(part.acknowledged);
    if (share_call::is_led_elsewhere(part)) {
      partition.current_leader = {BrokerId(), LeaderEpoch()};
      leaders.tell(part.topic, part.id.partition, partition.current_leader);
    }
  }
  const std::vector<Topic> topics = share_call::by_topic<Topic>(result, partitions);
  ShareAcknowledgeResponse response;
  response.acquisition_lock_timeout_ms = static_cast<int32_t>(result.lock_duration.to_millis());
  response.responses = topics;
  response.node_endpoints = leaders.endpoints();
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<ShareAcknowledgeRequest> decoded, ShareDelivery& delivery,
            const Kafka4Features& features, ReplicaTable& replicas, ViewHolder& view,
            const Access& access) {
  const ShareAcknowledgeRequest& message = decoded.request;
  Result<ShareRequest> request = share_call::begin_request(
      message.group_id, message.member_id, message.share_session_epoch, access, features, view);
  const Status status = request ? share_call::add_partitions(message, *request) : request.error();
  if (!status) return share_call::fail<ShareAcknowledgeResponse>(std::move(call), status);
  share_call::submit(delivery, *std::move(request), access, std::move(call),
                     [&replicas, &view](CallPtr waiting, const ShareResponse& result) {
                       respond(std::move(waiting), result, replicas, view);
                     });
}

}  // namespace
}  // namespace share_acknowledge

void handle_share_acknowledge(Services& services, CallPtr call) {
  run_handler(&share_acknowledge::handle, services, std::move(call));
}

}  // namespace quokka
