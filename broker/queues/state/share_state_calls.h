// Serves the share coordinator's five APIs, whose messages all have the same shape.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "broker/queues/state/share_coordinator.h"
#include "broker/queues/state/wire_state.h"
#include "broker/request/reply.h"

namespace quokka {

using ShareStateResults = std::vector<Result<ShareState>>;

// A request with more partitions fails with INVALID_REQUEST.
inline constexpr size_t kShareStateRequestPartitionsMax = 1000;

// Validates and runs the operations of one request. `done` gets the results in the same order, on
// any thread.
void run_share_state_operations(ShareCoordinator& coordinator,
                                std::vector<ShareStateOperation> operations,
                                Function<void(ShareStateResults)> done);

// `result_at(i)` returns the result for the request's i-th partition.
template <class Response, class Request, class ResultAt>
void reply_with_share_states(CallPtr call, const Request& request, ResultAt result_at) {
  using Topic = ElementOf<decltype(Response::results)>;
  using PartitionResult = ElementOf<decltype(Topic::partitions)>;
  std::vector<Topic> topics;
  std::vector<std::vector<PartitionResult>> partitions;
  std::vector<decltype(state_to_wire(ShareState(), std::declval<PartitionResult&>()))> batches;
  size_t next = 0;
  for (const auto& topic : request.topics) {
    std::vector<PartitionResult>& results = partitions.emplace_back();
    for (const auto& requested : topic.partitions) {
      const Result<ShareState>& result = result_at(next++);
      PartitionResult& partition = results.emplace_back();
      partition.partition = requested.partition;
      partition.error_code = result.code();
      if (result)
        batches.push_back(state_to_wire(*result, partition));
      else if (!result.error().message.empty())
        partition.error_message = result.error().message;
    }
    topics.push_back({topic.topic_id, results});
  }
  Response response;
  response.results = topics;
  reply(std::move(call), response);
}

// Responds with the error for each partition.
template <class Response, class Request>
void deny_share_state_call(CallPtr call, Decoded<Request> decoded, ErrorCode error) {
  const Result<ShareState> denied = Error{error, ""};
  reply_with_share_states<Response>(std::move(call), decoded.request,
                                    [&](size_t) -> const auto& { return denied; });
}

template <class Response, ShareStateOperation::Kind kKind, class Request>
void serve_share_state_call(CallPtr call, Decoded<Request> decoded, ShareCoordinator& coordinator) {
  std::vector<ShareStateOperation> operations;
  const std::string group(decoded.request.group_id);
  for (const auto& topic : decoded.request.topics) {
    for (const auto& each : topic.partitions) {
      if (operations.size() == kShareStateRequestPartitionsMax)
        return deny_share_state_call<Response>(std::move(call), std::move(decoded),
                                               ErrorCode::INVALID_REQUEST);
      operations.push_back({kKind, {group, topic.topic_id, each.partition}, state_from_wire(each)});
    }
  }
  run_share_state_operations(
      coordinator, std::move(operations),
      [call = std::move(call), decoded = std::move(decoded)](ShareStateResults results) mutable {
        reply_with_share_states<Response>(std::move(call), decoded.request,
                                          [&](size_t i) -> const auto& { return results[i]; });
      });
}

}  // namespace quokka
