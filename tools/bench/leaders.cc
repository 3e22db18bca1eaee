#include "tools/bench/leaders.h"

#include <algorithm>
#include <map>
#include <utility>

#include "protocol/messages/fetch.h"
#include "protocol/messages/produce.h"
#include "tools/cli/interruption.h"
#include "tools/client/listed_offsets.h"

namespace quokka {
namespace {

constexpr int16_t kLastFetchByName = 12;
constexpr Duration kPauseMin = Duration::millis(5), kPauseForCostMax = Duration::millis(50);
constexpr size_t kSample = 100;

Error no_leader(const std::string& topic, PartitionIndex partition, const std::string& why) {
  return {ErrorCode::LEADER_NOT_AVAILABLE, TopicPartition{topic, partition}.str() + ": " + why};
}

// A broker may already lead the partitions, but it rejects records until the controller has sent it
// the topic's metadata.
Status ask_for_topic(BlockingConnection& leader, const std::string& topic, size_t partitions,
                     Duration timeout) {
  MetadataRequest::MetadataRequestTopic wanted;
  wanted.name = topic;
  MetadataRequest request;
  request.topics = Array<MetadataRequest::MetadataRequestTopic>{&wanted, 1};
  request.allow_auto_topic_creation = false;
  const auto answer =
      leader.call<MetadataResponse>(request, timeout, MetadataRequest::kVersionMax, 4);
  if (!answer) return answer.error();
  const auto& topics = answer->message.topics;
  if (!topics.empty() && topics.front().error_code == ErrorCode::NONE &&
      topics.front().partitions.size() >= partitions)
    return {};
  return Error{ErrorCode::LEADER_NOT_AVAILABLE,
               "topic " + topic + " is not known yet to " + leader.address().str()};
}

// Requests the offsets of the partitions from their leader, which also shows that it serves them.
Status ask_leader(BlockingConnection& leader, const std::string& topic,
                  const std::vector<LedPartition*>& partitions, Duration timeout) {
  const Result<int16_t> produce =
      leader.version_of(ApiKey::PRODUCE, 3, ProduceRequest::kVersionMax);
  const Result<int16_t> fetch = leader.version_of(ApiKey::FETCH, 4, kLastFetchByName);
  if (!produce) return produce.error();
  if (!fetch) return fetch.error();
  std::vector<TopicPartition> names;
  for (const LedPartition* each : partitions) names.push_back({topic, each->index});
  const Result<ListedOffsets> firsts =
      listed_offsets(leader, names, kEarliestTimestamp, false, timeout);
  const Result<ListedOffsets> ends =
      listed_offsets(leader, names, kLatestTimestamp, false, timeout);
  if (!firsts) return firsts.error();
  if (!ends) return ends.error();
  for (LedPartition* each : partitions) {
    const auto first = firsts->find({topic, each->index}), end = ends->find({topic, each->index});
    if (first == firsts->end() || end == ends->end())
      return no_leader(topic, each->index, "its leader says nothing about it");
    if (!first->second) return first->second.error();
    if (!end->second) return end->second.error();
    each->first = *first->second;
    each->end = *end->second;
    each->leader = leader.address();
    each->produce_version = *produce;
    each->fetch_version = *fetch;
  }
  return {};
}

// Queries at most `asked_max` partitions per leader.
Result<TopicLeaders> ask_for_leaders(BlockingClient& client, const std::string& topic,
                                     size_t partitions, size_t asked_max) {
  const auto metadata = client.metadata(std::vector<std::string>{topic}, false);
  if (!metadata) return metadata.error();
  const auto& found = metadata->message.topics.front();
  if (found.error_code != ErrorCode::NONE)
    return Error{found.error_code, "topic " + topic + ": " + std::string(name(found.error_code))};
  std::map<PartitionIndex, BrokerId> brokers;
  for (const auto& partition : found.partitions)
    brokers[partition.partition_index] = partition.leader_id;
  if (brokers.size() < partitions)
    return Error{ErrorCode::LEADER_NOT_AVAILABLE,
                 "topic " + topic + " has " + std::to_string(brokers.size()) + " partitions, not " +
                     std::to_string(partitions)};
  TopicLeaders leaders{{}, metadata->message.controller_id};
  leaders.partitions.resize(partitions == 0 ? brokers.size() : partitions);
  std::map<BrokerId, std::vector<LedPartition*>> led;
  auto next = brokers.begin();
  for (LedPartition& partition : leaders.partitions) {
    partition.index = next->first;
    if (next->second.value < 0) return no_leader(topic, next->first, "it has no leader");
    led[(next++)->second].push_back(&partition);
  }
  for (const auto& [id, its_partitions] : led) {
    const Result<BlockingConnection*> leader = client.broker(id);
    if (!leader) return no_leader(topic, its_partitions.front()->index, leader.error().message);
    std::vector<LedPartition*> asked;
    const size_t step = std::max<size_t>(1, its_partitions.size() / asked_max);
    for (size_t i = 0; i < its_partitions.size(); i += step) asked.push_back(its_partitions[i]);
    const Duration timeout = client.settings().request_timeout;
    if (const Status answered = ask_leader(**leader, topic, asked, timeout); !answered)
      return answered.error();
    if (const Status known = ask_for_topic(**leader, topic, leaders.partitions.size(), timeout);
        !known)
      return known.error();
  }
  return leaders;
}

Result<TopicLeaders> ask_until_led(const BlockingClientSettings& settings, const std::string& topic,
                                   size_t partitions, Duration patience, size_t asked_max) {
  BlockingClient client(settings, [](const std::string&) {});
  const MonoTime begin = client.now();
  while (true) {
    const MonoTime asked = client.now();
    Result<TopicLeaders> leaders = ask_for_leaders(client, topic, partitions, asked_max);
    const MonoTime now = client.now();
    if (leaders || !is_retriable(leaders.code()) || now > begin + patience || interrupted != 0)
      return leaders;
    // The pause is capped, because a starting broker delays the first request, and that delay is
    // not a measure of the request's cost.
    const Duration cost = std::min(Duration::micros(2 * (now - asked).us), kPauseForCostMax);
    client.pause(std::max({kPauseMin, cost, Duration::micros((now - begin).us / 50)}));
  }
}

}  // namespace

Result<TopicLeaders> find_leaders(const BlockingClientSettings& client, const std::string& topic,
                                  size_t partitions, Duration patience) {
  return ask_until_led(client, topic, partitions, patience, SIZE_MAX);
}

Result<TopicLeaders> wait_for_leaders(const BlockingClientSettings& client,
                                      const std::string& topic, size_t partitions,
                                      Duration patience) {
  return ask_until_led(client, topic, partitions, patience, kSample);
}

}  // namespace quokka
