#include "integration-tests/links/site_records.h"

#include <fmt/core.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <stdexcept>

#include "protocol/messages/list_offsets.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_fetch.h"
#include "protocol/messages/produce.h"
#include "protocol/records/record_batch.h"

namespace quokka::link_tests {
namespace {

constexpr int64_t kEarliest = -2, kLatest = -1;
constexpr size_t kLeaderEpochAt = 12, kLeaderEpochBytes = 4;
// The later versions have several groups or topic ids.
constexpr int16_t kGroupRequestVersion = 7;

template <class T>
T value_or_throw(Result<T> result, const std::string& subject) {
  if (!result) throw std::runtime_error(subject + ": " + result.error().message);
  return *std::move(result);
}

Result<BlockingConnection*> connect_to_leader(BlockingClient& client, const std::string& topic,
                                              int32_t partition) {
  const auto metadata = client.metadata(std::vector{topic}, false);
  if (!metadata) return metadata.error();
  for (const auto& each : metadata->message.topics[0].partitions)
    if (each.partition_index.value == partition && each.leader_id.value >= 0)
      return client.broker(each.leader_id);
  return Error{ErrorCode::LEADER_NOT_AVAILABLE, "The partition has no leader."};
}

Result<int64_t> list_offset(BlockingClient& client, const std::string& topic, int32_t partition,
                            int64_t timestamp) {
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  const std::vector<Topic::ListOffsetsPartition> partitions{
      {PartitionIndex(partition), LeaderEpoch(), timestamp}};
  const std::vector<Topic> topics{{topic, partitions}};
  ListOffsetsRequest request;
  request.replica_id = BrokerId(-1);
  request.topics = topics;
  request.timeout_ms = kWaitMs;
  return client.persist([&]() -> Result<int64_t> {
    const auto response =
        client.call<ListOffsetsResponse>(connect_to_leader(client, topic, partition), request);
    if (!response) return response.error();
    const auto& listed = response->message.topics[0].partitions[0];
    if (listed.error_code == ErrorCode::NONE) return listed.offset.value;
    return Error{listed.error_code, std::string(name(listed.error_code))};
  });
}

Result<int64_t> send_batch(BlockingClient& client, const std::string& topic,
                           const WrittenBatch& batch) {
  BatchBuilder builder(batch.fields);
  builder.add(batch.timestamp_ms.value_or(client.wall_now().ms), bytes_of(batch.key),
              bytes_of(batch.value));
  const std::vector<uint8_t> bytes = builder.build();
  std::vector<ProduceRequest::TopicProduceData::PartitionProduceData> partitions(1);
  partitions[0].index = PartitionIndex(batch.partition);
  partitions[0].records.bytes = Bytes(bytes);
  const std::vector<ProduceRequest::TopicProduceData> topics{{topic, partitions}};
  ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = client_timeout_ms;
  request.topic_data = topics;
  const auto response =
      client.call<ProduceResponse>(connect_to_leader(client, topic, batch.partition), request);
  if (!response) return response.error();
  const auto& written = response->message.responses[0].partition_responses[0];
  if (written.error_code == ErrorCode::NONE) return written.base_offset.value;
  return Error{written.error_code,
               std::string(written.error_message.value_or(name(written.error_code)))};
}

}  // namespace

BlockingClient client_of(const Site& site) {
  return {{.servers = *parse_servers(site.bootstrap()), .retry_backoff = Duration::millis(20)},
          [](const std::string&) {}};
}

Result<int64_t> try_write(const Site& site, const std::string& topic, const WrittenBatch& batch) {
  BlockingClient client = client_of(site);
  const Result<int64_t> end = list_offset(client, topic, batch.partition, kLatest);
  return end ? send_batch(client, topic, batch) : end;
}

int64_t write(const Site& site, const std::string& topic, const WrittenBatch& batch) {
  return value_or_throw(try_write(site, topic, batch), "Cannot write to " + topic);
}

void write_numbered(const Site& site, const std::string& topic, const std::string& stem, int count,
                    int32_t partition) {
  BlockingClient client = client_of(site);
  value_or_throw(list_offset(client, topic, partition, kLatest), topic);
  for (int i = 0; i < count; ++i)
    value_or_throw(
        send_batch(client, topic, {.value = stem + std::to_string(i), .partition = partition}),
        "Cannot write to " + topic);
}

Bounds bounds_of(const Site& site, const std::string& topic, int32_t partition) {
  BlockingClient client = client_of(site);
  return {value_or_throw(list_offset(client, topic, partition, kEarliest), topic),
          value_or_throw(list_offset(client, topic, partition, kLatest), topic)};
}

testing::AssertionResult reaches(const Site& site, const std::string& topic, Bounds bounds,
                                 int32_t partition) {
  Bounds now;
  if (eventually_slowly(kWaitMs,
                        [&] { return (now = bounds_of(site, topic, partition)) == bounds; }))
    return testing::AssertionSuccess();
  return testing::AssertionFailure() << "The offsets are " << testing::PrintToString(now) << ".\n"
                                     << site.tool("link status --partitions").output;
}

Texts consume(const Site& site, const std::string& topic, const std::string& isolation) {
  Texts texts;
  for (const KafkaRecord& record :
       records_of(site.bootstrap(), topic, 1, bounds_of(site, topic).first,
                  {{"isolation.level", isolation}, {"check.crcs", "true"}}))
    texts.push_back(fmt::format("{}:{}", record.offset, record.value.value_or("")));
  return texts;
}

Texts batches_in(const std::string& directory) {
  std::set<std::filesystem::path> segments;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(directory, ignored))
    if (entry.path().extension() == ".log") segments.insert(entry.path());
  Texts batches;
  for (const std::filesystem::path& path : segments) {
    std::ostringstream content;
    content << std::ifstream(path, std::ios::binary).rdbuf();
    const std::string segment = content.str();
    BatchCursor cursor(bytes_of(segment));
    while (const std::optional<BatchView> batch = cursor.next())
      batches.emplace_back(text_of(batch->bytes()))
          .replace(kLeaderEpochAt, kLeaderEpochBytes, kLeaderEpochBytes, '\0');
  }
  return batches;
}

Texts batches_of(Site& site, int broker, const std::string& topic, int32_t partition) {
  return batches_in(
      fmt::format("{}/{}-{}", site.servers().data_directory(broker), topic, partition));
}

Texts stray_batches(Site& site, int broker, const std::string& topic) {
  Texts all;
  for (const auto& each :
       std::filesystem::directory_iterator(site.servers().data_directory(broker))) {
    const std::string directory = each.path().filename();
    if (!directory.starts_with(topic + "-0.") || !directory.ends_with("-stray")) continue;
    for (std::string& batch : batches_in(each.path())) all.push_back(std::move(batch));
  }
  return all;
}

testing::AssertionResult becomes_identical(Site& source, Site& destination,
                                           const std::string& topic, int32_t partition,
                                           const std::string& prefix) {
  Texts wanted, found;
  const auto is_identical = [&] {
    const Bounds bounds = bounds_of(source, topic, partition);
    wanted = batches_of(source, source.leader_of(topic, partition), topic, partition);
    for (const int id : destination.servers().broker_ids())
      if ((found = batches_of(destination, id, prefix + topic, partition)) != wanted) return false;
    return !wanted.empty() && bounds_of(destination, prefix + topic, partition) == bounds;
  };
  if (eventually_slowly(kWaitMs, is_identical)) return testing::AssertionSuccess();
  return testing::AssertionFailure()
         << "The source has " << wanted.size() << " batches, and a replica of the mirror has "
         << found.size() << ". The first "
         << std::ranges::mismatch(wanted, found).in1 - wanted.begin() << " are equal.\n"
         << destination.tool("link status --partitions").output;
}

void commit(BlockingClient& client, const std::string& group, const std::string& topic,
            const GroupOffset& offset, int32_t partition) {
  using Topic = OffsetCommitRequest::OffsetCommitRequestTopic;
  const std::vector<Topic::OffsetCommitRequestPartition> partitions{
      {PartitionIndex(partition), Offset(offset.offset), LeaderEpoch(offset.leader_epoch), -1,
       offset.metadata}};
  const std::vector<Topic> topics{{topic, partitions}};
  OffsetCommitRequest request;
  request.group_id = group;
  request.topics = topics;
  const auto code_of = [](const OffsetCommitResponse& response) {
    return response.topics[0].partitions[0].error_code;
  };
  const auto response = value_or_throw(
      client.call_coordinator<OffsetCommitResponse>(group, request, code_of, kGroupRequestVersion),
      group);
  client.disconnect_coordinator(group);
  if (const ErrorCode code = code_of(response.message); code != ErrorCode::NONE)
    throw std::runtime_error(fmt::format("Cannot commit for group {}: {}", group, name(code)));
}

GroupOffset committed(BlockingClient& client, const std::string& group, const std::string& topic,
                      int32_t partition) {
  const std::vector<PartitionIndex> partitions{PartitionIndex(partition)};
  const std::vector<OffsetFetchRequest::OffsetFetchRequestTopic> topics{{topic, partitions}};
  OffsetFetchRequest request;
  request.group_id = group;
  request.topics = topics;
  const auto code_of = [](const OffsetFetchResponse& response) { return response.error_code; };
  const auto response = value_or_throw(
      client.call_coordinator<OffsetFetchResponse>(group, request, code_of, kGroupRequestVersion),
      group);
  client.disconnect_coordinator(group);
  const auto& found = response.message.topics[0].partitions[0];
  return {found.committed_offset.value, std::string(found.metadata.value_or("")),
          found.committed_leader_epoch.value};
}

void commit(const Site& site, const std::string& group, const std::string& topic,
            const GroupOffset& offset, int32_t partition) {
  BlockingClient client = client_of(site);
  commit(client, group, topic, offset, partition);
}

GroupOffset committed(const Site& site, const std::string& group, const std::string& topic,
                      int32_t partition) {
  BlockingClient client = client_of(site);
  return committed(client, group, topic, partition);
}

testing::AssertionResult gets_offset(const Site& site, const std::string& group,
                                     const std::string& topic, const GroupOffset& offset,
                                     int32_t partition) {
  GroupOffset now;
  if (eventually_slowly(kWaitMs,
                        [&] { return (now = committed(site, group, topic, partition)) == offset; }))
    return testing::AssertionSuccess();
  return testing::AssertionFailure()
         << "The group has offset " << now.offset << " with leader epoch " << now.leader_epoch
         << " and metadata '" << now.metadata << "'.\n"
         << site.tool("link status").output;
}

}  // namespace quokka::link_tests
