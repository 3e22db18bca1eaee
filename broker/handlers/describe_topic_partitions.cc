// DescribeTopicPartitions (key 75), version 0. The broker responds with UNSUPPORTED_VERSION.
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/describe_topic_partitions.h"

namespace quokka {

namespace describe_topic_partitions {
namespace {

void reject(CallPtr call, Decoded<DescribeTopicPartitionsRequest> decoded, ErrorCode error) {
  std::vector<DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponseTopic> results(
      decoded.request.topics.size());
  for (size_t i = 0; i < results.size(); ++i) {
    results[i].name = decoded.request.topics[i].name;
    results[i].error_code = error;
  }
  DescribeTopicPartitionsResponse response;
  response.topics = {results.data(), results.size()};
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<DescribeTopicPartitionsRequest> decoded) {
  reject(std::move(call), std::move(decoded), ErrorCode::UNSUPPORTED_VERSION);
}

}  // namespace
}  // namespace describe_topic_partitions

void handle_describe_topic_partitions(Services& services, CallPtr call) {
  run_handler(&describe_topic_partitions::handle, services, std::move(call),
              &describe_topic_partitions::reject);
}

}  // namespace quokka
