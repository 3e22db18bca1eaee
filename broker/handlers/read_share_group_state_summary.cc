// ReadShareGroupStateSummary (key 87), versions 0-1. The broker responds with UNSUPPORTED_VERSION.
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/read_share_group_state_summary.h"

namespace quokka {

namespace read_share_group_state_summary {
namespace {

void reject(CallPtr call, Decoded<ReadShareGroupStateSummaryRequest> decoded, ErrorCode error) {
  ReadShareGroupStateSummaryResponse response;
  std::vector<ReadShareGroupStateSummaryResponse::ReadStateSummaryResult> topics;
  std::vector<
      std::vector<ReadShareGroupStateSummaryResponse::ReadStateSummaryResult::PartitionResult>>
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

void handle(CallPtr call, Decoded<ReadShareGroupStateSummaryRequest> decoded) {
  reject(std::move(call), std::move(decoded), ErrorCode::UNSUPPORTED_VERSION);
}

}  // namespace
}  // namespace read_share_group_state_summary

void handle_read_share_group_state_summary(Services& services, CallPtr call) {
  run_handler(&read_share_group_state_summary::handle, services, std::move(call),
              &read_share_group_state_summary::reject);
}

}  // namespace quokka
