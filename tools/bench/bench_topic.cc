#include "tools/bench/bench_topic.h"

#include <random>

#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"
#include "tools/cli/options.h"

namespace quokka {

BenchTopic::BenchTopic(BlockingClient& client)
    : client_(client), name_("quokka-bench-" + std::to_string(std::random_device()())) {}

Result<std::unique_ptr<BenchTopic>> BenchTopic::create(BlockingClient& client, int32_t partitions,
                                                       int16_t replicas) {
  std::unique_ptr<BenchTopic> topic(new BenchTopic(client));
  CreateTopicsRequest::CreatableTopic wanted;
  wanted.name = topic->name_;
  wanted.num_partitions = partitions;
  wanted.replication_factor = replicas;
  // By default, brokers keep the files of a deleted topic for a minute, so several workloads in a
  // row could fill the disk.
  CreateTopicsRequest::CreatableTopic::CreatableTopicConfig delay{"file.delete.delay.ms", "0"};
  wanted.configs = {&delay, 1};
  CreateTopicsRequest request;
  request.topics = {&wanted, 1};
  request.timeout_ms = client.settings().request_timeout_ms();
  const auto is_elsewhere = [](const CreateTopicsResponse& response) {
    return response.topics.front().error_code == ErrorCode::NOT_CONTROLLER;
  };
  const auto answer = client.call_controller<CreateTopicsResponse>(request, is_elsewhere);
  if (!answer) return answer.error();
  const auto& created = answer->message.topics.front();
  if (created.error_code != ErrorCode::NONE)
    return Error{created.error_code,
                 "the topic cannot be created: " +
                     std::string(created.error_message.value_or(quokka::name(created.error_code)))};
  topic->exists_ = true;
  return topic;
}

BenchTopic::~BenchTopic() {
  if (!exists_) return;

  std::string_view name = name_;
  DeleteTopicsRequest request;
  request.topic_names = {&name, 1};
  request.timeout_ms = client_.settings().request_timeout_ms();
  constexpr int16_t kLastWithNamesOnly = 5;
  const auto attempt = [&] {
    return client_.call<DeleteTopicsResponse>(client_.controller(), request, kLastWithNamesOnly);
  };
  auto answer = attempt();
  // After a leader change, the controller rejects a deletion on a connection that was idle.
  if (!answer) answer = attempt();
  const ErrorCode code = answer ? answer->message.responses.front().error_code : answer.code();
  if (code != ErrorCode::NONE && code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
    warn("topic " + name_ + " is left and needs to be deleted: " + std::string(quokka::name(code)));
}

}  // namespace quokka
