// Runs loads against a fake broker, to test their counts and that they detect wrong responses.
#include "tools/bench/load.h"

#include <gtest/gtest.h>

#include <memory>

#include "protocol/client/testing/scripted_broker.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/produce.h"
#include "protocol/records/record_batch.h"

namespace quokka {
namespace {

using testing::ScriptedBroker;
using testing::ScriptedRequest;

// A fake broker with one partition, t-0. It stores the produced batches, and injects the faults
// that a test sets.
class OnePartition {
 public:
  OnePartition()
      : broker_({ApiKey::METADATA, ApiKey::LIST_OFFSETS, ApiKey::PRODUCE, ApiKey::FETCH,
                 ApiKey::INIT_PRODUCER_ID},
                [this](const ScriptedRequest& request) { return respond(request); }) {
    broker_.start();
  }

  LoadSettings settings() const {
    LoadSettings settings;
    settings.client.servers = {{"127.0.0.1", broker_.port()}};
    settings.topic = "t";
    settings.connections = 1;
    settings.duration = Duration::seconds(60);
    settings.bytes_max = 100000;
    return settings;
  }

  // Set these only while no load runs.
  int64_t first = 0;        // the log start offset
  int64_t gap = 0;          // offsets to skip before the third batch
  ErrorCode refusal{};      // the error code for the third batch
  bool is_corrupt = false;  // corrupts the fetched batches
  size_t unread = 0;        // batches at the end that are hidden from readers
  // The number of Metadata requests before the leader knows the topic. Other brokers know it at
  // once.
  int late_metadata = 0;

 private:
  std::optional<std::vector<uint8_t>> respond(const ScriptedRequest& request) {
    Arena arena = Arena::for_frame(request.body.size());
    if (request.key == ApiKey::METADATA) {
      ++metadata_requests_;
      return metadata(request.version);
    }
    if (request.key == ApiKey::LIST_OFFSETS)
      return offset(request.as<ListOffsetsRequest>(arena), request.version);
    if (request.key == ApiKey::INIT_PRODUCER_ID)
      return ScriptedBroker::body_of(InitProducerIdResponse(), request.version);
    if (request.key == ApiKey::PRODUCE)
      return append(request.as<ProduceRequest>(arena), request.version);
    return read(request.as<FetchRequest>(arena), request.version);
  }

  std::vector<uint8_t> metadata(int16_t version) const {
    MetadataResponse::MetadataResponseBroker broker{BrokerId(1), "127.0.0.1", broker_.port(),
                                                    std::nullopt};
    MetadataResponse::MetadataResponseTopic::MetadataResponsePartition partition;
    partition.leader_id = BrokerId(1);
    MetadataResponse::MetadataResponseTopic topic;
    topic.name = "t";
    topic.partitions = {&partition, 1};
    // The client first asks any broker for the leader, and then asks that leader.
    if (!knows_topic() && metadata_requests_ % 2 == 0)
      topic.error_code = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    MetadataResponse response;
    response.brokers = {&broker, 1};
    response.topics = {&topic, 1};
    return ScriptedBroker::body_of(response, version);
  }

  std::vector<uint8_t> offset(const ListOffsetsRequest& request, int16_t version) const {
    ListOffsetsResponse::ListOffsetsTopicResponse::ListOffsetsPartitionResponse partition;
    partition.offset =
        Offset(request.topics.front().partitions.front().timestamp == -2 ? first : end());
    ListOffsetsResponse::ListOffsetsTopicResponse topic;
    topic.name = "t";
    topic.partitions = {&partition, 1};
    ListOffsetsResponse response;
    response.topics = {&topic, 1};
    return ScriptedBroker::body_of(response, version);
  }

  std::vector<uint8_t> append(const ProduceRequest& request, int16_t version) {
    ProduceResponse::TopicProduceResponse::PartitionProduceResponse partition;
    const Bytes records = *request.topic_data.front().partition_data.front().records.bytes;
    const bool is_third = batches_.size() == 2;
    partition.base_offset = Offset(end() + (is_third ? gap : 0));
    if (is_third) partition.error_code = refusal;
    if (!knows_topic()) partition.error_code = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    batches_.emplace_back(records.begin(), records.end());
    patch_base_offset(batches_.back(), partition.base_offset);
    ProduceResponse::TopicProduceResponse topic;
    topic.name = "t";
    topic.partition_responses = {&partition, 1};
    ProduceResponse response;
    response.responses = {&topic, 1};
    return ScriptedBroker::body_of(response, version);
  }

  std::vector<uint8_t> read(const FetchRequest& request, int16_t version) const {
    const auto& wanted = request.topics.front().partitions.front();
    std::vector<uint8_t> records;
    int64_t high_watermark = first;
    for (size_t i = 0; i + unread < batches_.size(); ++i) {
      const BatchView batch(batches_[i]);
      high_watermark = batch.next_offset().value;
      const bool has_room = records.empty() || records.size() + batch.size() <=
                                                   static_cast<size_t>(wanted.partition_max_bytes);
      if (batch.next_offset() > wanted.fetch_offset && has_room)
        records.insert(records.end(), batches_[i].begin(), batches_[i].end());
    }
    if (is_corrupt && !records.empty()) records[kBatchHeaderBytes] ^= 1;
    FetchResponse::FetchableTopicResponse::PartitionData partition;
    partition.partition_index = wanted.partition;
    partition.high_watermark = Offset(high_watermark);
    partition.records.bytes = records;
    FetchResponse::FetchableTopicResponse topic;
    topic.topic = "t";
    topic.partitions = {&partition, 1};
    FetchResponse response;
    response.responses = {&topic, 1};
    return ScriptedBroker::body_of(response, version);
  }

  bool knows_topic() const { return metadata_requests_ > late_metadata; }
  int64_t end() const {
    return batches_.empty() ? first : BatchView(batches_.back()).next_offset().value;
  }

  int metadata_requests_ = 0;
  std::vector<std::vector<uint8_t>> batches_;
  ScriptedBroker broker_;
};

std::string error_of(const Result<LoadResult>& result) {
  return result ? "none" : result.error().message;
}

TEST(Load, WritesAndReadsAreCounted) {
  OnePartition broker;
  broker.first = 1000;  // as in a topic that existed before
  const LoadSettings settings = broker.settings();
  const Result<LoadResult> written = write_load(settings);
  ASSERT_TRUE(written.ok()) << written.error().message;
  EXPECT_GE(written->bytes, settings.bytes_max);
  EXPECT_EQ(written->latencies.count(), written->requests);
  EXPECT_EQ(written->bytes % written->requests, 0);

  LoadSettings reading = settings;
  reading.fetch_bytes = 40000;
  reading.reads_once = true;
  reading.bytes_max = INT64_MAX;
  const Result<LoadResult> read = read_load(reading);
  ASSERT_TRUE(read.ok()) << read.error().message;
  EXPECT_EQ(read->records, written->records);
  EXPECT_EQ(read->bytes, written->bytes);
}

TEST(Load, ABatchLongerThanTheSocketTakesAtOnceArrivesWhole) {
  OnePartition broker;
  LoadSettings settings = broker.settings();
  settings.record_bytes = settings.batch_bytes = 16 << 20;
  settings.fetch_bytes = 64 << 20;
  settings.in_flight = 2;
  const Result<LoadResult> written = write_load(settings);
  ASSERT_TRUE(written.ok()) << written.error().message;
  EXPECT_EQ(written->records, 2);
}

TEST(Load, BeginsWhenTheLeaderHasHeardOfTheTopic) {
  OnePartition broker;
  broker.late_metadata = 4;
  EXPECT_EQ(error_of(write_load(broker.settings())), "none");
}

TEST(Load, AGapBetweenOffsetsEndsIt) {
  OnePartition broker;
  broker.gap = 7;
  const std::string error = error_of(write_load(broker.settings()));
  EXPECT_NE(error.find("partition 0: offset "), std::string::npos) << error;
  EXPECT_NE(error.find("was expected"), std::string::npos) << error;
}

TEST(Load, AnErrorOfTheBrokerIsNamed) {
  OnePartition broker;
  broker.refusal = ErrorCode::NOT_ENOUGH_REPLICAS;
  EXPECT_EQ(error_of(write_load(broker.settings())), "partition 0: NOT_ENOUGH_REPLICAS");
}

TEST(Load, AWrongChecksumEndsIt) {
  OnePartition broker;
  ASSERT_EQ(error_of(write_load(broker.settings())), "none");
  broker.is_corrupt = true;
  EXPECT_EQ(error_of(read_load(broker.settings())), "partition 0: a batch has a wrong checksum");
}

TEST(Load, AcknowledgedRecordsThatCannotBeReadAreALoss) {
  OnePartition broker;
  broker.unread = 1;
  LoadSettings settings = broker.settings();
  settings.client.request_timeout = Duration::seconds(2);
  EXPECT_EQ(error_of(write_load(settings)), "records that were acknowledged cannot be read");
}

TEST(Load, FollowersAreAwaitedUntilARecordCanBeRead) {
  OnePartition broker;
  LoadSettings settings = broker.settings();
  ASSERT_TRUE(await_followers(settings).ok());
  settings.reads_once = true;
  const Result<LoadResult> read = read_load(settings);
  ASSERT_TRUE(read.ok()) << read.error().message;
  EXPECT_EQ(read->records, 1);

  broker.unread = 1;
  settings.client.request_timeout = Duration::millis(200);
  EXPECT_EQ(await_followers(settings).code(), ErrorCode::REQUEST_TIMED_OUT);
}

TEST(Load, EndToEndReadsEachRecordOnce) {
  OnePartition broker;
  broker.first = 5;
  LoadSettings settings = broker.settings();
  settings.batch_bytes = 1;
  settings.rate = 500;
  settings.duration = Duration::millis(200);
  const Result<LoadResult> result = end_to_end_load(settings);
  ASSERT_TRUE(result.ok()) << result.error().message;
  EXPECT_EQ(result->records, 100);
  EXPECT_EQ(result->latencies.count(), 100);
  EXPECT_EQ(result->acknowledgements.count(), 100);
}

LoadSettings hundred_events(const OnePartition& broker) {
  LoadSettings settings = broker.settings();
  settings.rate = 500;
  settings.duration = Duration::millis(200);
  return settings;
}

TEST(Load, KeyedEventsAreBatchedAndReadOnce) {
  OnePartition broker;
  broker.first = 5;
  const Result<LoadResult> result = keyed_events_load(hundred_events(broker));
  ASSERT_TRUE(result.ok()) << result.error().message;
  EXPECT_EQ(result->records, 100);
  EXPECT_EQ(result->latencies.count(), 100);
  EXPECT_LT(result->acknowledgements.count(), 100);
  EXPECT_EQ(result->requests, result->polls + result->acknowledgements.count());
}

TEST(Load, ACorruptKeyedEventEndsIt) {
  OnePartition broker;
  broker.is_corrupt = true;
  EXPECT_EQ(error_of(keyed_events_load(hundred_events(broker))), "partition 0: CORRUPT_MESSAGE");
}

TEST(Load, KeyedEventsThatNeverArriveAreALoss) {
  OnePartition broker;
  broker.unread = 1000;
  LoadSettings settings = hundred_events(broker);
  settings.client.request_timeout = Duration::seconds(2);
  EXPECT_EQ(error_of(keyed_events_load(settings)), "100 records of 100 cannot be read");
}

TEST(Load, EveryConnectionIsAnswered) {
  OnePartition broker;
  LoadSettings settings = broker.settings();
  settings.connections = 50;
  const Result<LoadResult> result = connection_load(settings);
  ASSERT_TRUE(result.ok()) << result.error().message;
  EXPECT_EQ(result->requests, 50);
  EXPECT_EQ(result->latencies.count(), 50);
}

TEST(Load, NobodyWhereTheServerShouldBe) {
  LoadSettings settings;
  {
    OnePartition broker;
    settings = broker.settings();
  }
  const std::string error = error_of(connection_load(settings));
  EXPECT_EQ(error, settings.client.servers.front().str() + ": Connection refused");
}

}  // namespace
}  // namespace quokka
