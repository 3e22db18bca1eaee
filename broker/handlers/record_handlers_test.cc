// Produce, Fetch and ListOffsets at a broker that leads one partition.
#include <gtest/gtest.h>

#include <random>

#include "broker/disk/testing/holding_loop.h"
#include "broker/fetch/down_conversion.h"
#include "broker/handlers/dispatch.h"
#include "broker/handlers/testing/broker_for_test.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/messages/delete_records.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/messages/produce.h"
#include "protocol/messages/write_txn_markers.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/control_record.h"

namespace quokka::record_handlers_test {
namespace {

using TopicData = ProduceRequest::TopicProduceData;
using PartitionData = TopicData::PartitionProduceData;
using FetchTopic = FetchRequest::FetchTopic;
using FetchPartition = FetchTopic::FetchPartition;

struct HeldPool final : Pool {
  void run(Task work) override { tasks.push_back(std::move(work)); }
  std::vector<Task> tasks;
};

class RecordHandlersTest : public testing::Test {
 protected:
  void SetUp() override {
    broker_ = std::make_unique<BrokerForTest>(cluster_, cluster_.start(1), Properties{});
    broker_->broker_epoch = cluster_.epoch(1).value;
    id_ = broker_->create_topic("orders", 8);
    lead({BrokerId(1)}, LeaderEpoch(0));
  }
  // Of the other partitions there is no replica.
  void lead(std::vector<BrokerId> in_sync, LeaderEpoch epoch, int32_t partition = 0) {
    ReplicaTable::RoleChange change;
    change.partition = {"orders", PartitionIndex(partition)};
    change.topic_id = id_;
    change.role.leader = BrokerId(1);
    change.role.leader_epoch = epoch;
    change.role.isr = change.role.replicas = std::move(in_sync);
    ASSERT_EQ(broker_->replicas->become({change}), std::vector{ErrorCode::NONE});
  }
  auto produce(const std::vector<TopicData>& topics) {
    ProduceRequest request;
    request.acks = 1;
    request.topic_data = topics;
    return broker_->ask<ProduceResponse>(handle_produce, request, 9);
  }
  ErrorCode produce(std::string_view topic, std::optional<Bytes> records) {
    std::vector<PartitionData> partitions(1);
    partitions[0].records.bytes = records;
    return produce({{topic, partitions}})->response.responses[0].partition_responses[0].error_code;
  }
  // With acks=all, for as long as it takes: the follower does not fetch.
  CallUnderTest produce_that_waits(const std::vector<uint8_t>& batch, std::string_view software = "") {
    std::vector<PartitionData> partitions(1);
    partitions[0].records.bytes = Bytes(batch);
    const std::vector<TopicData> topics{{"orders", partitions}};
    ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = INT32_MAX;
    request.topic_data = topics;
    CallUnderTest call(cluster_.loop, request, 9);
    CallPtr taken = call.take();
    taken->peer().software_name = software;
    handle_produce(*broker_->services, std::move(taken));
    cluster_.loop.run_ready();
    return call;
  }
  static FetchTopic topic(std::string_view name, const std::vector<FetchPartition>& partitions) {
    FetchTopic topic;
    topic.topic = name;
    topic.partitions = partitions;
    return topic;
  }
  static FetchPartition partition(int32_t index) {
    FetchPartition partition;
    partition.partition = PartitionIndex(index);
    partition.partition_max_bytes = 1000;
    return partition;
  }
  static std::vector<uint8_t> one_record() {
    BatchBuilder builder({});
    builder.add(1, bytes_of("key"), bytes_of("value"));
    return builder.build();
  }
  static FetchRequest fetch_request(const std::vector<FetchTopic>& topics, int32_t max_wait_ms = 0) {
    FetchRequest request;
    request.replica_id = BrokerId(-1);
    request.max_wait_ms = max_wait_ms;
    request.min_bytes = 1;
    request.max_bytes = 1000;
    request.session_epoch = -1;
    request.topics = topics;
    return request;
  }
  auto fetch(const std::vector<FetchTopic>& topics, int8_t isolation = 0, int16_t version = 12) {
    FetchRequest request;
    request.replica_id = BrokerId(-1);
    request.max_bytes = 1000;
    request.isolation_level = isolation;
    request.session_epoch = -1;
    request.topics = topics;
    return broker_->ask<FetchResponse>(handle_fetch, request, version);
  }

  ErrorCode list_latest(std::string_view name, BrokerId replica, int8_t isolation = 0) {
    using Topic = ListOffsetsRequest::ListOffsetsTopic;
    std::vector<Topic::ListOffsetsPartition> partitions(1);
    partitions[0].timestamp = -1;
    std::vector<Topic> topics{{name, partitions}};
    ListOffsetsRequest request;
    request.replica_id = replica;
    request.isolation_level = isolation;
    request.topics = topics;
    return broker_->ask<ListOffsetsResponse>(handle_list_offsets, request, 9)->response.topics[0].partitions[0].error_code;
  }

  RunnerCluster cluster_;
  std::unique_ptr<BrokerForTest> broker_;
  TopicId id_;
};

TEST_F(RecordHandlersTest, NullRecordsAreRefusedAfterTheTopicIsFound) {
  EXPECT_EQ(produce("orders", std::nullopt), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(produce("nope", std::nullopt), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
}

TEST_F(RecordHandlersTest, WhatWasAppendedButNotCommittedInTimeIsAnsweredWithItsOffset) {
  lead({BrokerId(1), BrokerId(2)}, LeaderEpoch(1));
  BatchBuilder builder({});
  builder.add(1, bytes_of("key"), bytes_of("value"));
  const std::vector<uint8_t> batch = builder.build();
  ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 100;
  std::vector<TopicData::PartitionProduceData> partitions(1);
  partitions[0].records.bytes = Bytes(batch);
  std::vector<TopicData> topics{{"orders", partitions}};
  request.topic_data = topics;
  for (int64_t offset = 0; offset < 2; ++offset) {
    CallUnderTest call(cluster_.loop, request, 9);
    handle_produce(*broker_->services, call.take());
    cluster_.loop.run_ready();
    EXPECT_FALSE(call.outcome().is_done());
    cluster_.loop.advance(Duration::millis(100));
    const auto answer = call.answer<ProduceResponse>();
    const auto& told = answer->response.responses[0].partition_responses[0];
    EXPECT_EQ(told.error_code, ErrorCode::REQUEST_TIMED_OUT);
    EXPECT_EQ(told.base_offset, Offset(offset));
  }
}

TEST_F(RecordHandlersTest, LibrdkafkaLearnsThatABatchMayBeStoredWhenTheLeaderChanges) {
  lead({BrokerId(1), BrokerId(2)}, LeaderEpoch(1));
  BatchBuilder builder({.producer_id = ProducerId(7), .producer_epoch = ProducerEpoch(0), .base_sequence = 0});
  builder.add(1, bytes_of("key"), bytes_of("value"));
  const std::vector<uint8_t> batch = builder.build();
  const CallUnderTest librdkafka = produce_that_waits(batch, "librdkafka"), java = produce_that_waits(batch, "apache-kafka-java");
  broker_->replicas->find("orders", PartitionIndex(0))->control().stop(ErrorCode::NOT_LEADER_OR_FOLLOWER);
  cluster_.loop.run_ready();
  const auto error_of = [](const CallUnderTest& call) { return call.answer<ProduceResponse>()->response.responses[0].partition_responses[0].error_code; };
  EXPECT_EQ(error_of(librdkafka), ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(error_of(java), ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

TEST_F(RecordHandlersTest, A10ADeletionOnAnIdleConnectionIsRejectedAfterALeaderChange) {
  Dispatch dispatch(*broker_->services);
  const MonoTime connected_at = cluster_.loop.now();
  cluster_.loop.advance(Duration::seconds(2));
  for (const bool has_moved : {false, true}) {
    if (has_moved) broker_->control_requests->on_role_moved();
    CallUnderTest call(cluster_.loop, DeleteRecordsRequest(), 2);
    CallPtr taken = call.take();
    taken->peer().connected_at = connected_at;
    taken->peer().software_name = "apache-kafka-java";
    dispatch.on_call(std::move(taken));
    EXPECT_EQ(call.outcome().closed.has_value(), has_moved);
  }
}

TEST_F(RecordHandlersTest, B18AProduceAnswersEachPartitionOnceWithThoseOfItsTopic) {
  std::vector<PartitionData> first(3), second(1), third(1);
  first[0].index = PartitionIndex(1);
  first[1].index = PartitionIndex(0);
  first[2].index = PartitionIndex(1);
  third[0].index = PartitionIndex(2);
  const auto answer = produce({{"a", first}, {"b", second}, {"a", third}});
  std::string named;
  for (const auto& topic : answer->response.responses)
    for (const auto& partition : topic.partition_responses) named += std::string(topic.name) + std::to_string(partition.index.value) + ' ';
  EXPECT_EQ(named, "a0 a1 a2 b0 ");
  EXPECT_EQ(answer->response.responses.size(), 2u);
}

TEST_F(RecordHandlersTest, OfAPartitionNamedTwiceTheLastRecordsThatTheVersionAllowsCountAndTheRefusalIsTold) {
  const std::vector<uint8_t> good = one_record();
  std::vector<uint8_t> old = good;
  old[16] = 1;  // magic
  for (const bool good_first : {true, false}) {
    std::vector<PartitionData> twice(2);
    twice[good_first ? 0 : 1].records.bytes = Bytes(good);
    twice[good_first ? 1 : 0].records.bytes = Bytes(old);
    const auto answer = produce({{"orders", twice}});
    ASSERT_EQ(answer->response.responses[0].partition_responses.size(), 1u);
    EXPECT_NE(answer->response.responses[0].partition_responses[0].error_code, ErrorCode::NONE);
    EXPECT_EQ(answer->response.responses[0].partition_responses[0].base_offset, Offset(-1));
  }
  std::vector<PartitionData> once(1);
  once[0].records.bytes = Bytes(good);
  EXPECT_EQ(produce({{"orders", once}})->response.responses[0].partition_responses[0].base_offset, Offset(2)) << "both were appended";
}

TEST_F(RecordHandlersTest, ANegativeLimitOfAFetchIsAnErrorOnlyWhereThereIsSomethingToRead) {
  std::vector<FetchPartition> wish{partition(0)};
  wish[0].partition_max_bytes = -1;
  EXPECT_EQ(fetch({topic("orders", wish)})->response.responses[0].partitions[0].error_code, ErrorCode::NONE);
  const std::vector<uint8_t> batch = one_record();
  EXPECT_EQ(produce("orders", Bytes(batch)), ErrorCode::NONE);
  EXPECT_EQ(fetch({topic("orders", wish)})->response.responses[0].partitions[0].error_code, ErrorCode::UNKNOWN_SERVER_ERROR);
}

// What is quadratic in them does not end within the patience of a test.
TEST_F(RecordHandlersTest, B13AProduceToHundredsOfThousandsOfPartitions) {
  std::vector<PartitionData> many(100'000);
  for (size_t i = 0; i < many.size(); ++i) many[i].index = PartitionIndex(static_cast<int32_t>(many.size() - i));
  const auto answer = produce({{"a", many}});
  ASSERT_EQ(answer->response.responses.size(), 1u);
  EXPECT_EQ(answer->response.responses[0].partition_responses.size(), many.size());
}

TEST_F(RecordHandlersTest, B26TheBatchesOfARequestAreBoundedTogether) {
  DecompressionLimits limits;
  limits.decompressed_bytes_max = 1 << 20;
  broker_->scratches.set_limits(limits);
  const std::vector<uint8_t> value(900'000);
  BatchFields compressed;
  compressed.compression.codec = CompressionCodec::ZSTD;
  BatchBuilder builder(compressed);
  builder.add(1, std::nullopt, Bytes(value));
  const std::vector<uint8_t> batch = builder.build();
  ASSERT_LT(batch.size(), 1000u);
  std::vector<PartitionData> partitions(6);
  for (int32_t i = 0; i < 6; ++i) {
    if (i > 0) lead({BrokerId(1)}, LeaderEpoch(0), i);
    partitions[static_cast<size_t>(i)].index = PartitionIndex(i);
    partitions[static_cast<size_t>(i)].records.bytes = Bytes(batch);
  }
  const auto answer = produce({{"orders", partitions}});
  const auto& told = answer->response.responses[0].partition_responses;
  EXPECT_EQ(told[3].error_code, ErrorCode::NONE);
  EXPECT_EQ(told[4].error_code, ErrorCode::MESSAGE_TOO_LARGE);
  EXPECT_EQ(told[5].error_code, ErrorCode::MESSAGE_TOO_LARGE);
}

TEST_F(RecordHandlersTest, ALargeCompressedBatchIsValidatedOffTheLoop) {
  HeldPool pool, validation;
  broker_->heavy_work = {.validation = &validation, .expansion = &pool};
  const auto zeros = [](size_t bytes) {
    BatchBuilder builder({.compression = {CompressionCodec::ZSTD}});
    builder.add(1, std::nullopt, Bytes(std::vector<uint8_t>(bytes)));
    return builder.build();
  };
  const std::vector<uint8_t> small = zeros(100'000), large = zeros(20 << 20);
  EXPECT_EQ(produce("orders", Bytes(small)), ErrorCode::NONE);
  ASSERT_TRUE(pool.tasks.empty());
  CallUnderTest call = produce_that_waits(large);
  const PartitionPtr partition = broker_->replicas->find("orders", PartitionIndex(0));
  const auto log_end = [&] { return partition->offsets(LeaderEpoch(), true)->log_end; };
  ASSERT_EQ(pool.tasks.size(), 1u);
  EXPECT_TRUE(call.outcome().holds_next);
  EXPECT_EQ(log_end(), Offset(1));
  std::exchange(pool.tasks.front(), nullptr)();
  cluster_.loop.run_ready();
  EXPECT_EQ(log_end(), Offset(2));
  EXPECT_TRUE(call.outcome().body.has_value());

  std::vector<uint8_t> noise(400'000);
  std::ranges::generate(noise, [random = std::mt19937(1)]() mutable { return static_cast<uint8_t>(random()); });
  BatchBuilder builder({.compression = {CompressionCodec::ZSTD}});
  builder.add(1, std::nullopt, Bytes(noise));
  const std::vector<uint8_t> ordinary = builder.build();
  const CallUnderTest next = produce_that_waits(ordinary);
  ASSERT_EQ(validation.tasks.size(), 1u) << "a large batch does not wait behind those that expand";
  std::exchange(validation.tasks.front(), nullptr)();
  cluster_.loop.run_ready();
  EXPECT_EQ(log_end(), Offset(3));
}

TEST_F(RecordHandlersTest, B28AFetchOfTooManyPartitionsIsRefused) {
  const std::vector<FetchPartition> many(200'001);
  EXPECT_EQ(fetch({topic("orders", many)}, 0, 13)->response.error_code, ErrorCode::INVALID_REQUEST);
}

TEST_F(RecordHandlersTest, ProducesThatArriveTogetherAreAppendedTogether) {
  lead({BrokerId(1)}, LeaderEpoch(0), 1);
  const std::vector<uint8_t> batch = one_record();
  std::vector<PartitionData> partitions(3);
  for (int32_t i = 0; i < 3; ++i) partitions[static_cast<size_t>(i)].index = PartitionIndex(i);  // the last has no replica here
  for (PartitionData& each : partitions) each.records.bytes = Bytes(batch);
  const std::vector<TopicData> topics{{"orders", partitions}};
  ProduceRequest request;
  request.acks = 1;
  request.topic_data = topics;
  const auto connection = std::make_shared<ConnectionForTest>();
  std::vector<CallUnderTest> calls;
  for (int i = 0; i < 4; ++i) {
    calls.emplace_back(cluster_.loop, request, 9);
    calls.back().outcome().connection = connection;
    handle_produce(*broker_->services, calls.back().take());
    EXPECT_FALSE(calls.back().outcome().is_done());
  }
  broker_->disk.forget_operations();
  cluster_.loop.run_ready();
  const auto done = broker_->disk.operations();
  EXPECT_EQ(std::count_if(done.begin(), done.end(), [](const auto& operation) { return operation.name == "write"; }), 2) << "one a partition";
  for (int i = 0; i < 4; ++i) {
    const auto answer = calls[static_cast<size_t>(i)].answer<ProduceResponse>();
    const auto& found = answer->response.responses[0].partition_responses;
    for (size_t partition : {0u, 1u}) EXPECT_EQ(found[partition].base_offset, Offset(i)) << partition;
    EXPECT_EQ(found[2].error_code, ErrorCode::NOT_LEADER_OR_FOLLOWER);
  }
}

TEST_F(RecordHandlersTest, AProduceAboveItsQuotaHoldsTheNextRequestOfItsConnection) {
  Dispatch dispatch(*broker_->services);
  const std::vector<uint8_t> batch = one_record();
  const auto holds_next = [&] {
    std::vector<PartitionData> partitions(1);
    partitions[0].records.bytes = Bytes(batch);
    const std::vector<TopicData> topics{{"orders", partitions}};
    ProduceRequest request;
    request.acks = 1;
    request.topic_data = topics;
    CallUnderTest call(cluster_.loop, request, 9);
    dispatch.on_call(call.take());
    cluster_.loop.run_ready();
    return call.outcome().holds_next;
  };
  EXPECT_FALSE(holds_next());
  broker_->quotas.set(*znode_of({{"client-id", "test"}}), {{"producer_byte_rate", "0.001"}});
  (void)holds_next();
  EXPECT_TRUE(holds_next());
  broker_->quotas.set(*znode_of({{"client-id", "test"}}), {});
  EXPECT_FALSE(holds_next());
}

TEST_F(RecordHandlersTest, AMarkerThatWaitsForTheDiskIsNotAppendedAfterItsRetry) {
  using Marker = WriteTxnMarkersRequest::WritableTxnMarker;
  const std::vector<PartitionIndex> indexes{PartitionIndex(0)};
  const std::vector<Marker::WritableTxnMarkerTopic> topics{{"orders", indexes}};
  std::vector<Marker> markers(1);
  markers[0].producer_id = ProducerId(7);
  markers[0].producer_epoch = ProducerEpoch(0);
  markers[0].topics = topics;
  markers[0].transaction_number = 1;
  WriteTxnMarkersRequest request;
  request.markers = markers;
  const auto error_of = [](const auto& answer) { return answer->response.markers[0].topics[0].partitions[0].error_code; };
  const PartitionPtr partition = broker_->replicas->find("orders", PartitionIndex(0));
  HoldingLoop blocked_loop(cluster_.loop);
  blocked_loop.block(partition->log()->health().get());
  CallUnderTest delayed(blocked_loop, request, 1);
  handle_write_txn_markers(*broker_->services, delayed.take());
  EXPECT_EQ(error_of(broker_->ask<WriteTxnMarkersResponse>(handle_write_txn_markers, request, 1)), ErrorCode::NONE);
  blocked_loop.unblock();
  cluster_.loop.run_ready();
  EXPECT_EQ(error_of(delayed.answer<WriteTxnMarkersResponse>()), ErrorCode::NONE);
  EXPECT_EQ(partition->state().log_end, Offset(1));
}

TEST_F(RecordHandlersTest, ACommitThatIsReportedBeforeTheAppendIsNotLost) {
  lead({BrokerId(1), BrokerId(2)}, LeaderEpoch(1));
  const std::vector<uint8_t> batch = one_record();
  std::vector<PartitionData> partitions(2);
  partitions[1].index = PartitionIndex(1);
  lead({BrokerId(1)}, LeaderEpoch(0), 1);
  for (PartitionData& each : partitions) each.records.bytes = Bytes(batch);
  const std::vector<TopicData> topics{{"orders", partitions}};
  ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = INT32_MAX;
  request.topic_data = topics;
  // The follower acknowledges the first partition while the second one is being written.
  const PartitionPtr first = broker_->replicas->find("orders", PartitionIndex(0));
  broker_->disk.set_fault([&](const MemoryDisk::Operation& operation) {
    if (operation.name != "write" || operation.path.find("orders-1") == std::string::npos) return false;
    Partition::Read read;
    read.offset = Offset(1);
    read.isolation = Isolation::log_end;
    read.follower = ReplicaFetch{BrokerId(2), {}, Offset(1), Offset(0)};
    EXPECT_TRUE(first->read(read));
    return false;
  });
  const auto answer = broker_->ask<ProduceResponse>(handle_produce, request, 9);
  broker_->disk.set_fault(nullptr);
  ASSERT_TRUE(answer->decoded);
  for (const auto& each : answer->response.responses[0].partition_responses) EXPECT_EQ(each.error_code, ErrorCode::NONE);
}

TEST_F(RecordHandlersTest, AProduceThatWaitsIsLetGoWithItsConnection) {
  lead({BrokerId(1), BrokerId(2)}, LeaderEpoch(1));
  const std::vector<uint8_t> batch = one_record();
  CallUnderTest call = produce_that_waits(batch);
  ASSERT_TRUE(call.outcome().departs);
  call.outcome().departs(Departure::half_closed);
  EXPECT_FALSE(call.is_released()) << "it may still read";
  call.outcome().departs(Departure::closed);
  EXPECT_TRUE(call.is_released());
}

// As found under F25: clients were told that a record is not in the log, and it was.
TEST_F(RecordHandlersTest, OfWhatWaitsInALogWhoseDirectoryFailsItIsNotSaidThatItWasNotWritten) {
  lead({BrokerId(1), BrokerId(2)}, LeaderEpoch(1));
  const std::vector<uint8_t> batch = one_record();
  CallUnderTest call = produce_that_waits(batch);
  broker_->replicas->on_directory_offline({{"orders", PartitionIndex(0)}});
  cluster_.loop.run_ready();
  EXPECT_EQ(call.answer<ProduceResponse>()->response.responses[0].partition_responses[0].error_code, ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND);
  EXPECT_EQ(produce("orders", Bytes(batch)), ErrorCode::KAFKA_STORAGE_ERROR) << "what comes later is refused";
}

TEST_F(RecordHandlersTest, AFetchThatWaitsEndsWithItsPeer) {
  const std::vector<FetchPartition> wish{partition(0)};
  const std::vector<FetchTopic> topics{topic("orders", wish)};
  for (const Departure departure : {Departure::half_closed, Departure::closed, Departure::next_request}) {
    CallUnderTest call(cluster_.loop, fetch_request(topics, INT32_MAX), 12);
    handle_fetch(*broker_->services, call.take());
    cluster_.loop.run_ready();
    ASSERT_TRUE(call.outcome().departs);
    call.outcome().departs(departure);
    EXPECT_TRUE(call.is_released());
    EXPECT_EQ(call.outcome().body.has_value(), departure != Departure::closed) << "who still reads gets what there is";
  }
}

TEST_F(RecordHandlersTest, ABatchThatDoesNotFitCountsAsEnoughToAnswer) {
  lead({BrokerId(1)}, LeaderEpoch(0), 1);
  const std::vector<uint8_t> batch = one_record();
  std::vector<PartitionData> both(2);
  for (int32_t i : {0, 1}) {
    both[static_cast<size_t>(i)].index = PartitionIndex(i);
    both[static_cast<size_t>(i)].records.bytes = Bytes(batch);
  }
  produce({{"orders", both}});
  std::vector<FetchPartition> wish{partition(0), partition(1)};
  // The first one's batch is sent whole, for the second one's there is no room.
  wish[0].partition_max_bytes = wish[1].partition_max_bytes = static_cast<int32_t>(batch.size()) - 1;
  const std::vector<FetchTopic> topics{topic("orders", wish)};
  FetchRequest request = fetch_request(topics, 5000);
  request.min_bytes = static_cast<int32_t>(batch.size()) + 1;
  CallUnderTest call(cluster_.loop, request, 12);
  handle_fetch(*broker_->services, call.take());
  cluster_.loop.run_ready();
  EXPECT_TRUE(call.outcome().is_done());
}

TEST_F(RecordHandlersTest, AFetchOfWhatIsNotInMemoryGoesThroughThePoolOnce) {
  constexpr int kBatches = 200;  // more than the log remembers the places of
  const std::vector<uint8_t> batch = one_record();
  for (int i = 0; i < kBatches; ++i) ASSERT_EQ(produce("orders", Bytes(batch)), ErrorCode::NONE);
  std::vector<FetchPartition> wish{partition(0)};
  const std::vector<FetchTopic> topics{topic("orders", wish)};
  for (const bool cold : {false, true}) {
    broker_->disk.set_cold(cold);
    CallUnderTest call(cluster_.loop, fetch_request(topics), 12);
    const size_t before = broker_->read_threads.tasks, others_before = broker_->pool.tasks;
    handle_fetch(*broker_->services, call.take());
    EXPECT_EQ(call.outcome().is_done(), !cold) << "the loop does not wait for the device";
    cluster_.loop.run_ready();
    EXPECT_EQ(broker_->read_threads.tasks - before, cold ? 1u : 0u);
    EXPECT_EQ(broker_->pool.tasks, others_before);
    EXPECT_TRUE(call.outcome().body);
    EXPECT_GT(call.outcome().file_bytes, 0u);
  }
  // What was just written is at hand.
  wish[0].fetch_offset = Offset(kBatches - 1);
  const std::vector<FetchTopic> at_end{topic("orders", wish)};
  CallUnderTest call(cluster_.loop, fetch_request(at_end), 12);
  handle_fetch(*broker_->services, call.take());
  EXPECT_TRUE(call.outcome().is_done());
}

// Partitions 0 and 1 have 20 small records each, which take 680 bytes as magic 1.
class DownConversionTest : public RecordHandlersTest {
 protected:
  void SetUp() override {
    RecordHandlersTest::SetUp();
    lead({BrokerId(1)}, LeaderEpoch(0), 1);
    BatchBuilder builder({});
    for (int i = 0; i < 20; ++i) builder.add(1, std::nullopt, std::nullopt);
    const std::vector<uint8_t> batch = builder.build();
    std::vector<PartitionData> partitions(2);
    partitions[1].index = PartitionIndex(1);
    for (PartitionData& each : partitions) each.records.bytes = Bytes(batch);
    ASSERT_TRUE(produce({{"orders", partitions}})->decoded);
    broker_->heavy_work.conversion = &pool_;
  }
  CallUnderTest begin_fetch(int32_t bytes_max = 10'000, size_t memory_max = SIZE_MAX) {
    std::vector<FetchPartition> both{partition(0), partition(1)};
    both[0].fetch_offset = first_offset_;
    const std::vector<FetchTopic> topics{topic("orders", both)};
    FetchRequest request = fetch_request(topics);
    request.max_bytes = bytes_max;
    CallUnderTest call(cluster_.loop, request, 3);
    call.outcome().memory_max = memory_max;
    handle_fetch(*broker_->services, call.take());
    cluster_.loop.run_ready();
    return call;
  }
  void convert() {
    ASSERT_EQ(pool_.tasks.size(), 1u);
    std::exchange(pool_.tasks, {}).front()();
    cluster_.loop.run_ready();
  }
  static std::vector<size_t> sizes(const CallUnderTest& call) {
    const auto answer = call.answer<FetchResponse>();
    std::vector<size_t> all;
    for (const auto& answered : answer->response.responses)
      for (const auto& each : answered.partitions) all.push_back(each.records.bytes.value_or(Bytes()).size());
    return all;
  }

  HeldPool pool_;
  Offset first_offset_{0};  // where partition 0 is read
};

TEST_F(DownConversionTest, ItRunsOffTheLoop) {
  const CallUnderTest call = begin_fetch();
  EXPECT_FALSE(call.outcome().is_done());
  convert();
  EXPECT_EQ(sizes(call), (std::vector<size_t>{680, 680}));
}

TEST_F(DownConversionTest, TheConvertedSizeCountsAgainstTheLimitOfTheResponse) {
  const CallUnderTest call = begin_fetch(700);
  convert();
  EXPECT_EQ(sizes(call), (std::vector<size_t>{680, 0}));
}

TEST_F(DownConversionTest, WithoutMemoryForAllRecordsTheClientStillMakesProgress) {
  const CallUnderTest call = begin_fetch(10'000, 0);
  convert();
  EXPECT_EQ(sizes(call), (std::vector<size_t>{680, 0}));
}

TEST_F(DownConversionTest, ItIsSkippedIfTheConnectionHasClosed) {
  CallUnderTest call = begin_fetch();
  call.outcome().departs(Departure::closed);
  convert();
  EXPECT_FALSE(call.outcome().body);
  EXPECT_TRUE(call.is_released());
}

TEST_F(DownConversionTest, AHalfClosedConnectionGetsItsRecordsUnlessTheyHaveWaitedLong) {
  for (const Duration wait : {kHalfClosedWaitMax, kHalfClosedWaitMax + Duration::millis(1)}) {
    CallUnderTest call = begin_fetch();
    call.outcome().departs(Departure::half_closed);
    cluster_.loop.advance(wait);
    convert();
    EXPECT_EQ(call.outcome().body.has_value(), wait == kHalfClosedWaitMax);
    EXPECT_TRUE(call.is_released());
  }
}

TEST_F(DownConversionTest, APartitionWithZstdBatchesLeavesTheLimitToTheOthers) {
  BatchBuilder builder({.compression = {CompressionCodec::ZSTD}});
  builder.add(1, bytes_of("key"), bytes_of("value"));
  const std::vector<uint8_t> batch = builder.build();
  ASSERT_EQ(produce("orders", Bytes(batch)), ErrorCode::NONE);
  const CallUnderTest before_zstd = begin_fetch();
  convert();
  EXPECT_EQ(sizes(before_zstd), (std::vector<size_t>{680, 680}));

  first_offset_ = Offset(20);
  const CallUnderTest at_zstd = begin_fetch(10);
  convert();
  EXPECT_EQ(sizes(at_zstd), (std::vector<size_t>{0, 680}));
  EXPECT_EQ(at_zstd.answer<FetchResponse>()->response.responses[0].partitions[0].error_code,
            ErrorCode::UNSUPPORTED_COMPRESSION_TYPE);
}

TEST(DownConversion, BatchesWithoutRecordsForTheClientDoNotEndTheWaitOfAFetch) {
  const auto kept = [](Bytes bytes, Offset fetch_offset = Offset(0)) {
    SourceRecords records;
    records.copy_from(bytes);
    EXPECT_EQ(keep_convertible_batches(records, fetch_offset), ErrorCode::NONE);
    return records.bytes();
  };
  const std::vector<uint8_t> batch = [] {
    BatchBuilder builder({});
    builder.add(1, bytes_of("key"), bytes_of("value"));
    return builder.build();
  }();
  auto stored = write_end_transaction_marker(ProducerId(1), ProducerEpoch(0), {}, 1);
  EXPECT_EQ(kept(stored), 0);
  stored.insert(stored.end(), batch.begin(), batch.end());
  EXPECT_EQ(kept(stored), std::ssize(stored));
  stored.pop_back();
  EXPECT_EQ(kept(stored), 0);

  BatchBuilder compacted({});
  for (const int64_t offset : {0, 4, 6}) compacted.add_at(Offset(offset), 1, std::nullopt, std::nullopt);
  compacted.set_last_offset(Offset(9));
  stored = compacted.build();
  EXPECT_EQ(kept(stored, Offset(6)), std::ssize(stored));
  EXPECT_EQ(kept(stored, Offset(7)), 0);
}

TEST_F(RecordHandlersTest, AnOldClientGetsTheSameConvertedRecordsFromAColdDisk) {
  const std::vector<uint8_t> batch = one_record();
  ASSERT_EQ(produce("orders", Bytes(batch)), ErrorCode::NONE);
  const std::vector<FetchPartition> wish{partition(0)};
  const auto records = [&] {
    const auto answer = fetch({topic("orders", wish)}, 0, 3);
    const Bytes bytes = answer->response.responses[0].partitions[0].records.bytes.value();
    return std::vector<uint8_t>(bytes.begin(), bytes.end());
  };
  const std::vector<uint8_t> warm = records();
  EXPECT_FALSE(warm.empty());
  broker_->disk.set_cold(true);
  EXPECT_EQ(records(), warm);
  EXPECT_EQ(broker_->read_threads.tasks, 1u);
}

TEST_F(RecordHandlersTest, ATimestampSearchGetsARetriableErrorWhileTheColdReadPoolIsFull) {
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  std::vector<Topic::ListOffsetsPartition> partitions(1);
  partitions[0].timestamp = 1;
  const std::vector<Topic> topics{{"orders", partitions}};
  ListOffsetsRequest request;
  request.replica_id = BrokerId(-1);
  request.topics = topics;
  const auto search = [&] {
    const auto answer = broker_->ask<ListOffsetsResponse>(handle_list_offsets, request, 9);
    return answer->response.topics[0].partitions[0].error_code;
  };
  while (broker_->cold_reads.try_run([] {})) continue;
  EXPECT_EQ(search(), ErrorCode::OFFSET_NOT_AVAILABLE);
  EXPECT_EQ(search(), ErrorCode::NONE);
}

TEST_F(RecordHandlersTest, TheResultOfATimestampSearchGoesToItsPartition) {
  for (const int64_t timestamp : {100, 200}) {
    BatchBuilder builder(BatchFields{});
    builder.add(timestamp, bytes_of("key"), bytes_of("value"));
    const std::vector<uint8_t> batch = builder.build();
    ASSERT_EQ(produce("orders", Bytes(batch)), ErrorCode::NONE);
  }
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  std::vector<Topic::ListOffsetsPartition> partitions(2);
  partitions[0].partition_index = PartitionIndex(5);  // this broker has no replica of it
  partitions[0].timestamp = partitions[1].timestamp = 150;
  const std::vector<Topic> topics{{"unknown", partitions}, {"orders", partitions}};
  ListOffsetsRequest request;
  request.replica_id = BrokerId(-1);
  request.topics = topics;
  for (const int16_t version : {int16_t{1}, int16_t{9}}) {
    const auto answer = broker_->ask<ListOffsetsResponse>(handle_list_offsets, request, version);
    const auto& orders = answer->response.topics[1].partitions;
    EXPECT_NE(orders[0].error_code, ErrorCode::NONE);
    EXPECT_EQ(orders[1].error_code, ErrorCode::NONE);
    EXPECT_EQ(orders[1].offset, Offset(1));
    EXPECT_EQ(orders[1].timestamp, 200);
  }
}

TEST_F(RecordHandlersTest, ATimestampSearchGetsARetriableErrorWhileTheDiskHangs) {
  lead({BrokerId(1)}, LeaderEpoch(0), 1);
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  std::vector<Topic::ListOffsetsPartition> partitions(2);
  partitions[0].timestamp = -1;  // the latest offset, which needs no disk
  partitions[1].partition_index = PartitionIndex(1);
  partitions[1].timestamp = 1;
  const std::vector<Topic> topics{{"orders", partitions}};
  ListOffsetsRequest request;
  request.replica_id = BrokerId(-1);
  request.topics = topics;
  broker_->read_threads.hangs = true;
  CallUnderTest call(cluster_.loop, request, 9);
  handle_list_offsets(*broker_->services, call.take());
  cluster_.loop.advance(Duration::seconds(9));
  EXPECT_FALSE(call.outcome().is_done());
  cluster_.loop.advance(Duration::seconds(1));
  ASSERT_TRUE(call.outcome().is_done());
  EXPECT_TRUE(call.is_released());
  const auto answer = call.answer<ListOffsetsResponse>();
  EXPECT_EQ(answer->response.topics[0].partitions[0].offset, Offset(0));
  EXPECT_EQ(answer->response.topics[0].partitions[1].error_code, ErrorCode::OFFSET_NOT_AVAILABLE);
}

// Broker 2 fetches both partitions, of which one is throttled.
TEST_F(RecordHandlersTest, OfAThrottledPartitionAFollowerOutOfSyncGetsNothingWhileTheRateIsAboveTheLimit) {
  const std::vector<uint8_t> batch = one_record();
  const auto lead_both = [&](std::vector<BrokerId> isr, int32_t epoch) {
    for (const int32_t index : {0, 1}) {
      ReplicaTable::RoleChange change;
      change.partition = {"orders", PartitionIndex(index)};
      change.topic_id = id_;
      change.role.leader = BrokerId(1);
      change.role.leader_epoch = LeaderEpoch(epoch);
      change.role.isr = isr;
      change.role.replicas = {BrokerId(1), BrokerId(2)};
      ASSERT_EQ(broker_->replicas->become({change}), std::vector{ErrorCode::NONE});
    }
  };
  lead_both({BrokerId(1)}, 1);
  std::vector<PartitionData> partitions(2);
  partitions[1].index = PartitionIndex(1);
  for (PartitionData& each : partitions) each.records.bytes = Bytes(batch);
  produce({{"orders", partitions}});
  const auto sent = [&](int32_t max_wait_ms = 0) {
    const std::vector<FetchPartition> wish{partition(0), partition(1)};
    const std::vector<FetchTopic> topics{topic("orders", wish)};
    FetchRequest request = fetch_request(topics, max_wait_ms);
    request.replica_id = BrokerId(2);
    CallUnderTest call(cluster_.loop, request, 12);
    handle_fetch(*broker_->services, call.take());
    cluster_.loop.run_ready();
    return call.outcome().is_done() ? call.outcome().file_bytes : size_t{0};
  };
  broker_->topic_configs.set("orders", {{"leader.replication.throttled.replicas", "0:1"}});
  broker_->leader_throttle.set_limit(1);
  EXPECT_EQ(sent(), 2 * batch.size()) << "it was not above the limit yet";
  EXPECT_EQ(sent(1000), batch.size()) << "the other is answered at once";
  lead_both({BrokerId(1), BrokerId(2)}, 2);
  EXPECT_EQ(sent(), 2 * batch.size()) << "a replica in sync is not made to wait";
}

TEST_F(RecordHandlersTest, UnknownPartitionsStandBehindTheOthersInAFetchsAnswer) {
  const std::vector<FetchPartition> first{partition(0)}, both{partition(0), partition(1)};
  const auto answer = fetch({topic("nope", first), topic("orders", both), topic("nope", both)});
  const auto& topics = answer->response.responses;
  ASSERT_EQ(topics.size(), 2u);
  EXPECT_EQ(topics[0].topic, "orders");
  EXPECT_EQ(topics[0].partitions[0].error_code, ErrorCode::NONE);
  EXPECT_EQ(topics[0].partitions[1].error_code, ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(topics[1].topic, "nope");
  EXPECT_EQ(topics[1].partitions.size(), 2u);
  EXPECT_EQ(topics[1].partitions[1].error_code, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
}

TEST_F(RecordHandlersTest, UnknownIdsStandBeforeUnknownPartitionsOfKnownTopics) {
  const std::vector<FetchPartition> wish{partition(0)}, beyond{partition(70)};
  std::vector<FetchTopic> topics{topic({}, beyond), topic({}, wish), topic({}, wish)};
  topics[0].topic_id = topics[2].topic_id = id_;
  topics[1].topic_id = TopicId{1, 2};
  const auto answer = fetch(topics, 0, 13);
  const auto& told = answer->response.responses;
  ASSERT_EQ(told.size(), 3u);
  EXPECT_EQ(told[0].partitions[0].error_code, ErrorCode::NONE);
  EXPECT_EQ(told[1].partitions[0].error_code, ErrorCode::UNKNOWN_TOPIC_ID);
  EXPECT_EQ(told[2].partitions[0].error_code, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
}

TEST_F(RecordHandlersTest, ABrokerThatWasToldNothingYetSendsClientsToLookForTheLeader) {
  broker_->node.view.apply({});
  const std::vector<FetchPartition> wish{partition(0)};
  std::vector<FetchTopic> by_id{topic({}, wish)};
  by_id[0].topic_id = TopicId{1, 2};
  EXPECT_EQ(fetch(by_id, 0, 13)->response.responses[0].partitions[0].error_code, ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(fetch({topic("nope", wish)})->response.responses[0].partitions[0].error_code, ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(produce("nope", Bytes()), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(list_latest("nope", BrokerId(-1)), ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

TEST_F(RecordHandlersTest, OnlyAClientsIsolationLevelIsLookedAtByListOffsets) {
  EXPECT_EQ(list_latest("nope", BrokerId(-1), 2), ErrorCode::UNKNOWN_SERVER_ERROR);
  EXPECT_EQ(list_latest("nope", BrokerId(-2), 2), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_EQ(list_latest("orders", BrokerId(-2), 2), ErrorCode::NONE);
}

TEST_F(RecordHandlersTest, AnIsolationLevelThatIsNoneRefusesAFetchThatReads) {
  const std::vector<FetchPartition> wish{partition(0)};
  const auto refused = fetch({topic("orders", wish), topic("nope", wish)}, 2);
  EXPECT_EQ(refused->response.error_code, ErrorCode::UNKNOWN_SERVER_ERROR);
  ASSERT_EQ(refused->response.responses.size(), 2u);
  EXPECT_EQ(refused->response.responses[1].partitions[0].error_code, ErrorCode::UNKNOWN_SERVER_ERROR);
  EXPECT_EQ(refused->response.responses[1].partitions[0].records.bytes, std::nullopt);
  const auto nothing_read = fetch({topic("nope", wish)}, 2);
  EXPECT_EQ(nothing_read->response.error_code, ErrorCode::NONE);
  EXPECT_EQ(nothing_read->response.responses[0].partitions[0].error_code, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
}

TEST_F(RecordHandlersTest, ANegativeLeaderEpochInAFetchIsNone) {
  std::vector<FetchPartition> wish{partition(0)};
  wish[0].current_leader_epoch = LeaderEpoch(-2);
  wish[0].last_fetched_epoch = LeaderEpoch(-2);
  EXPECT_EQ(fetch({topic("orders", wish)})->response.responses[0].partitions[0].error_code, ErrorCode::NONE);
  wish[0].current_leader_epoch = LeaderEpoch(5);
  EXPECT_EQ(fetch({topic("orders", wish)})->response.responses[0].partitions[0].error_code, ErrorCode::UNKNOWN_LEADER_EPOCH);
}

TEST_F(RecordHandlersTest, H24ASessionChecksLeaderEpochsEveryTime) {
  std::vector<FetchPartition> wish{partition(0)};
  wish[0].current_leader_epoch = LeaderEpoch(0);
  const std::vector<FetchTopic> topics{topic("orders", wish)};
  FetchRequest request;
  request.session_epoch = 0;
  request.topics = topics;
  request.max_bytes = 1000;
  const auto first = broker_->ask<FetchResponse>(handle_fetch, request, 12);
  EXPECT_EQ(first->response.responses[0].partitions[0].error_code, ErrorCode::NONE);
  lead({BrokerId(1)}, LeaderEpoch(1));
  request.session_id = first->response.session_id;
  request.session_epoch = 1;
  request.topics = {};
  const auto second = broker_->ask<FetchResponse>(handle_fetch, request, 12);
  ASSERT_EQ(second->response.responses.size(), 1u) << "nothing was named, all is looked at";
  EXPECT_EQ(second->response.responses[0].partitions[0].error_code, ErrorCode::FENCED_LEADER_EPOCH);
}

TEST_F(RecordHandlersTest, AQuietPartitionOfASessionIsReadWhenRecordsCome) {
  lead({BrokerId(1)}, LeaderEpoch(0), 1);
  const std::vector<FetchPartition> wish{partition(0), partition(1)};
  const std::vector<FetchTopic> topics{topic("orders", wish)};
  FetchRequest request = fetch_request(topics);
  request.session_epoch = 0;
  request.session_id = broker_->ask<FetchResponse>(handle_fetch, request, 12)->response.session_id;
  request.topics = {};
  request.max_wait_ms = 60'000;
  for (int32_t epoch = 1; epoch < 4; ++epoch) {
    request.session_epoch = epoch;
    CallUnderTest call(cluster_.loop, request, 12);
    handle_fetch(*broker_->services, call.take());
    cluster_.loop.run_ready();
    ASSERT_EQ(call.outcome().is_done(), epoch > 1) << "it waits for records, and then has them until the client asks for others";
    if (epoch == 1) {
      ASSERT_EQ(produce("orders", Bytes(one_record())), ErrorCode::NONE);
      cluster_.loop.run_ready();
    }
    ASSERT_TRUE(call.outcome().is_done());
    EXPECT_EQ(call.outcome().file_bytes, one_record().size());
  }
}

TEST_F(RecordHandlersTest, AFetchThatDivergesHasNoAbortedTransactions) {
  const auto batch = one_record();
  ASSERT_EQ(produce("orders", Bytes(batch)), ErrorCode::NONE);
  std::vector<FetchPartition> wish{partition(0)};
  wish[0].fetch_offset = Offset(5);
  wish[0].last_fetched_epoch = LeaderEpoch(0);
  const auto answer = fetch({topic("orders", wish)}, 1);
  EXPECT_EQ(answer->response.responses[0].partitions[0].diverging_epoch.end_offset, Offset(1));
  EXPECT_EQ(answer->response.responses[0].partitions[0].aborted_transactions, std::nullopt);
  wish[0].fetch_offset = Offset(1);
  const auto read = fetch({topic("orders", wish)}, 1);
  EXPECT_NE(read->response.responses[0].partitions[0].aborted_transactions, std::nullopt);
}

TEST_F(RecordHandlersTest, DeleteRecordsIsRejectedOnlyWhileARestoreIsUnconfirmed) {
  ASSERT_EQ(produce("orders", Bytes(one_record())), ErrorCode::NONE);
  using Topic = DeleteRecordsRequest::DeleteRecordsTopic;
  const std::vector<Topic::DeleteRecordsPartition> partitions{{PartitionIndex(0), Offset(1)}};
  const std::vector<Topic> topics{{"orders", partitions}};
  DeleteRecordsRequest request;
  request.topics = topics;
  const auto log_start_after = [&](DeletionHold::State state) {
    broker_->directories->deletion_hold().set(state);
    CallUnderTest call(cluster_.loop, request, 2);
    handle_delete_records(*broker_->services, call.take());
    cluster_.loop.run_ready();
    return broker_->replicas->find("orders", PartitionIndex(0))->state().log_start;
  };
  EXPECT_EQ(log_start_after(DeletionHold::State::unconfirmed), Offset(0));
  EXPECT_EQ(log_start_after(DeletionHold::State::checking), Offset(1));
}

TEST_F(RecordHandlersTest, DeleteRecordsRespondsWhenTheFollowerHasDeletedOrAtItsTimeout) {
  ASSERT_EQ(produce("orders", Bytes(one_record())), ErrorCode::NONE);
  lead({BrokerId(1), BrokerId(2)}, LeaderEpoch(1));
  const PartitionPtr leader = broker_->replicas->find("orders", PartitionIndex(0));
  const auto report_log_start = [&](int64_t log_start) {
    Partition::Read read;
    read.offset = Offset(1);
    read.isolation = Isolation::log_end;
    read.follower = ReplicaFetch{BrokerId(2), {}, Offset(1), Offset(log_start), true};
    ASSERT_TRUE(leader->read(read).ok());
    cluster_.loop.run_ready();
  };
  report_log_start(0);
  using Topic = DeleteRecordsRequest::DeleteRecordsTopic;
  const std::vector<Topic::DeleteRecordsPartition> partitions{{PartitionIndex(0), Offset(1)}};
  const std::vector<Topic> topics{{"orders", partitions}};
  DeleteRecordsRequest request;
  request.topics = topics;
  request.timeout_ms = 100;
  for (const bool times_out : {true, false}) {
    LogCapture log;
    CallUnderTest call(cluster_.loop, request, 2);
    handle_delete_records(*broker_->services, call.take());
    EXPECT_EQ(log.contains("Records of orders-0 deleted: log start offset from 0 to 1"), times_out) << "only the first request deletes";
    report_log_start(0);
    ASSERT_FALSE(call.outcome().is_done());
    if (times_out) {
      cluster_.loop.advance(Duration::millis(100));
    } else {
      report_log_start(1);  // Time stands still, so no timer can cause the response.
    }
    ASSERT_TRUE(call.outcome().is_done());
    const auto answer = call.answer<DeleteRecordsResponse>();
    const auto& result = answer->response.topics[0].partitions[0];
    EXPECT_EQ(result.error_code, times_out ? ErrorCode::REQUEST_TIMED_OUT : ErrorCode::NONE);
    EXPECT_EQ(result.low_watermark, Offset(times_out ? 0 : 1));
  }
}

TEST_F(RecordHandlersTest, OldClientsAreToldOfASegmentWhoseRecordsAreDeletedBesideTheEnd) {
  const auto batch = one_record();
  ASSERT_EQ(produce("orders", Bytes(batch)), ErrorCode::NONE);
  const auto deleted = broker_->replicas->find("orders", PartitionIndex(0))->delete_records(Offset(1));
  ASSERT_TRUE(deleted.ok());
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  std::vector<Topic::ListOffsetsPartition> partitions(1);
  partitions[0].timestamp = -1;
  partitions[0].max_num_offsets = 5;
  std::vector<Topic> topics{{"orders", partitions}};
  ListOffsetsRequest request;
  request.replica_id = BrokerId(-1);
  request.topics = topics;
  const auto answer = broker_->ask<ListOffsetsResponse>(handle_list_offsets, request, 0);
  const auto& told = answer->response.topics[0].partitions[0].old_style_offsets;
  EXPECT_EQ(std::vector<int64_t>(told.begin(), told.end()), (std::vector<int64_t>{1, 1}));
}

TEST_F(RecordHandlersTest, AnOfflineDirectoryIsAnotherLeaderToOldClients) {
  broker_->replicas->on_directory_offline({{"orders", PartitionIndex(0)}});
  const std::vector<FetchPartition> wish{partition(0)};
  EXPECT_EQ(fetch({topic("orders", wish)}, 0, 6)->response.responses[0].partitions[0].error_code, ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(fetch({topic("orders", wish)}, 0, 5)->response.responses[0].partitions[0].error_code, ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

}  // namespace
}  // namespace quokka::record_handlers_test
