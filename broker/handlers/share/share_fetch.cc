// ShareFetch (key 78), versions 1-2: a member of a share group acquires records, and may
// acknowledge earlier ones. Version 2 adds the exact record limit and the renewal of locks.
//
// This file validates, applies the fetch quota and encodes. ShareDelivery does the rest. BatchSize
// is a hint for Kafka's bookkeeping, and has no effect here.
#include "protocol/messages/share_fetch.h"

#include "broker/config/configuration.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/metrics/traffic.h"
#include "broker/queues/delivery/share_call.h"
#include "broker/quota/client_quotas.h"

namespace quokka {

namespace share_fetch {
namespace {

using Topic = ShareFetchResponse::ShareFetchableTopicResponse;
using AcquiredRecords = Topic::PartitionData::AcquiredRecords;
constexpr int8_t kBatchOptimized = 0, kRecordLimit = 1;

struct Parts {
  ReplicaTable& replicas;
  ViewHolder& view;
  ClientQuotas& quotas;
  Traffic& traffic;
};

void charge(Call& call, const ShareResponse& result, const Parts& parts) {
  int64_t bytes = 0;
  for (const ShareResponse::Part& part : result.partitions) {
    if (part.acquired.empty()) continue;
    bytes += part.records.bytes();
    parts.traffic.on_fetched(part.topic, static_cast<size_t>(part.records.bytes()), false);
  }
  if (!parts.quotas.any()) return;
  call.throttle(parts.quotas.charge(QuotaKind::fetch, parts.quotas.user_of(call.peer()),
                                    call.client_id(), bytes, call.loop().now()));
}

void respond(CallPtr call, ShareResponse result, const Parts& parts) {
  if (!result.status) return share_call::fail<ShareFetchResponse>(std::move(call), result.status);
  charge(*call, result, parts);
  CurrentLeaders<ShareFetchResponse::NodeEndpoint> leaders(parts.replicas, parts.view.get(),
                                                           call->peer().listener, true);
  std::vector<Topic::PartitionData> partitions;
  std::vector<std::vector<AcquiredRecords>> acquired;
  std::vector<FileSlice> slices;
  for (ShareResponse::Part& part : result.partitions) {
    Topic::PartitionData& partition = partitions.emplace_back();
    partition.partition_index = part.id.partition;
    partition.error_code = part.fetched.code();
    partition.error_message = share_call::message_of(part.fetched);
    partition.acknowledge_error_code = part.acknowledged.code();
    partition.acknowledge_error_message = share_call::message_of(part.acknowledged);
    if (share_call::is_led_elsewhere(part)) {
      partition.current_leader = {BrokerId(), LeaderEpoch()};
      leaders.tell(part.topic, part.id.partition, partition.current_leader);
    }
    std::vector<AcquiredRecords>& ranges = acquired.emplace_back();
    for (const AcquiredRange& range : part.acquired)
      ranges.push_back({range.first, range.last, range.delivery_count});
    partition.acquired_records = ranges;
    const auto bytes = static_cast<size_t>(part.records.bytes());
    if (bytes == 0 || part.records.buffer) {
      partition.records.bytes = Bytes(part.records.buffer.get(), bytes);
    } else {
      partition.records.hole_bytes = bytes;
      slices.push_back(std::move(part.records.slice));
    }
  }
  const std::vector<Topic> topics = share_call::by_topic<Topic>(result, partitions);
  ShareFetchResponse response;
  response.throttle_time_ms = static_cast<int32_t>(call->throttled().to_millis());
  response.acquisition_lock_timeout_ms = static_cast<int32_t>(result.lock_duration.to_millis());
  response.responses = topics;
  response.node_endpoints = leaders.endpoints();
  Result<Encoded> encoded = encode(response, call->version());
  if (!encoded) return call->close(encoded.error().message);
  for (ShareResponse::Part& part : result.partitions) {
    if (part.records.buffer) encoded->share(std::move(part.records.buffer));
  }
  call->answer({*std::move(encoded), std::move(slices)});
}

Status add_fetch(const ShareFetchRequest& message, int64_t bytes_max, ShareRequest& request) {
  if (message.is_renew_ack && (message.max_bytes != 0 || message.min_bytes != 0 ||
                               message.max_records != 0 || message.max_wait_ms != 0)) {
    return invalid_request(
        "MaxBytes, MinBytes, MaxRecords and MaxWaitMs must be 0 if IsRenewAck is true.");
  }
  if (message.share_acquire_mode != kBatchOptimized && message.share_acquire_mode != kRecordLimit)
    return invalid_request("The share acquire mode is unknown.");
  request.is_fetch = true;
  request.limit = {message.max_records, message.share_acquire_mode == kRecordLimit};
  request.bytes_max = std::min<int64_t>(message.max_bytes, bytes_max);
  request.bytes_min = std::min<int64_t>(message.min_bytes, request.bytes_max);
  request.wait_max = Duration::millis(std::max(0, message.max_wait_ms));
  for (const auto& topic : message.forgotten_topics_data) {
    for (const PartitionIndex index : topic.partitions)
      request.forgotten.push_back({topic.topic_id, index});
  }
  return share_call::add_partitions(message, request);
}

// A response takes no more than the quota has left, and a client above its quota gets no records.
int64_t bytes_allowed(Call& call, const Configuration& configuration, ClientQuotas& quotas) {
  const int64_t bytes_max = configuration.get()->config.fetch_max_bytes;
  if (!quotas.any()) return bytes_max;
  const int64_t left = quotas.left(QuotaKind::fetch, quotas.user_of(call.peer()), call.client_id(),
                                   call.loop().now());
  return left < 0 ? 0 : std::clamp<int64_t>(left, 1, bytes_max);
}

void handle(CallPtr call, Decoded<ShareFetchRequest> decoded, ShareDelivery& delivery,
            const Kafka4Features& features, const Configuration& configuration,
            ReplicaTable& replicas, ViewHolder& view, ClientQuotas& quotas, Traffic& traffic,
            const Access& access) {
  const ShareFetchRequest& message = decoded.request;
  Result<ShareRequest> request = share_call::begin_request(
      message.group_id, message.member_id, message.share_session_epoch, access, features, view);
  const Status status =
      request ? add_fetch(message, bytes_allowed(*call, configuration, quotas), *request)
              : request.error();
  if (!status) return share_call::fail<ShareFetchResponse>(std::move(call), status);
  share_call::submit(
      delivery, *std::move(request), access, std::move(call),
      [parts = Parts{replicas, view, quotas, traffic}](CallPtr waiting, ShareResponse result) {
        respond(std::move(waiting), std::move(result), parts);
      });
}

}  // namespace
}  // namespace share_fetch

void handle_share_fetch(Services& services, CallPtr call) {
  run_handler(&share_fetch::handle, services, std::move(call));
}

}  // namespace quokka
