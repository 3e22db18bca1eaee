// ReadShareGroupState (key 84), version 0. The broker responds with UNSUPPORTED_VERSION.
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/read_share_group_state.h"

namespace quokka {

namespace read_share_group_state {
namespace {

void reject(CallPtr call, Decoded<ReadShareGroupStateRequest> decoded, ErrorCode error) {
  ReadShareGroupStateResponse response;
  std::vector<ReadShareGroupStateResponse::ReadStateResult> topics;
  std::vector<std::vector<ReadShareGroupStateResponse::ReadStateResult::PartitionResult>>
      partitions;
  for (const auto& topic : decoded.request.topics) {
    auto& results = partitions.emplace_back(topic.partitions.size());
    for (size_t i = 0; i < results.size(); ++i) {
      results[i].partition = topic.partitions[i].partition;
      results[i].error_code = error;
    }
    topics.push_back({topic.topic_id, {results.data(), results.size()}});
  }
  response.results = {topics.data(), topics.size()};
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<ReadShareGroupStateRequest> decoded) {
  reject(std::move(call), std::move(decoded), ErrorCode::UNSUPPORTED_VERSION);
}

}  // namespace
}  // namespace read_share_group_state

void handle_read_share_group_state(Services& services, CallPtr call) {
  run_handler(&read_share_group_state::handle, services, std::move(call),
              &read_share_group_state::reject);
}

}  // namespace quokka
