#include "broker/queues/dead_letters/topic_dead_letter_writer.h"

#include <gtest/gtest.h>

#include "broker/disk/cold_read_pool.h"
#include "broker/fetch/segment_source.h"
#include "broker/peers/testing/scripted_leader.h"
#include "broker/quota/replication_throttle.h"
#include "broker/replica/testing/partition_for_test.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/messages/produce.h"

namespace quokka::testing {
namespace {

using Texts = std::vector<std::string>;
using Cause = DeadLetters::Cause;

// Returns each record as "offset:size of the value", where the offset is that of the source.
Texts letters_in(Bytes batches) {
  Texts letters;
  BatchCursor cursor(batches);
  while (const std::optional<BatchView> batch = cursor.next()) {
    RecordCursor records(*batch, batch->payload());
    for (RecordView record; records.next(record);) {
      for (HeaderCursor headers = record.headers(); const auto header = headers.next();) {
        if (header->key != "__dlq.errors.offset") continue;
        letters.push_back(std::string(header->value->begin(), header->value->end()) + ":" +
                          (record.value ? std::to_string(record.value->size()) : "null"));
      }
    }
  }
  return letters;
}

DeadLetters letters_for(int64_t first, int64_t last, std::string topic = "dlq.t") {
  return {{"g", TopicId{1, 2}, PartitionIndex(3)},
          "topic",
          std::move(topic),
          true,
          {{Offset(first), Offset(last), 5, Cause::delivery_limit}}};
}

TEST(DeadLetterBatches, HaveKafkasHeaders) {
  const auto built = build_dead_letter_batch(letters_for(0, 0), batch_of({}), Offset(0), 999, kNow);
  const BatchView batch(built->bytes);
  RecordView record;
  ASSERT_TRUE(RecordCursor(batch, batch.payload()).next(record));
  Texts texts;
  for (HeaderCursor headers = record.headers(); const auto header = headers.next();)
    texts.push_back(std::string(header->key) + "=" +
                    std::string(header->value->begin(), header->value->end()));
  EXPECT_EQ(texts,
            (Texts{"__dlq.errors.topic=topic", "__dlq.errors.partition=3", "__dlq.errors.offset=0",
                   "__dlq.errors.group=g", "__dlq.errors.delivery.count=5",
                   "__dlq.errors.message=Offset delivery count exceeded the threshold."}));
  EXPECT_EQ(record.timestamp_ms, kNow.ms);
  EXPECT_EQ(record.key->size(), 3u);
}

TEST(DeadLetterBatches, KeepTheKeyOfAValueThatIsTooLarge) {
  const auto source = batch_of({.value_bytes = 2000});
  const auto built = build_dead_letter_batch(letters_for(0, 0), source, Offset(0), 999, kNow);
  const BatchView batch(built->bytes);
  RecordView record;
  ASSERT_TRUE(RecordCursor(batch, batch.payload()).next(record));
  EXPECT_TRUE(record.key);
  EXPECT_FALSE(record.value);
}

TEST(DeadLetterBatches, SkipGapsAndMarkersAndSurviveDamage) {
  BatchFields fields;
  fields.compression.codec = CompressionCodec::GZIP;
  BatchBuilder compacted(fields);
  for (const int offset : {0, 1, 3}) compacted.add_at(Offset(offset), 0, {}, bytes_of("ab"));
  auto marker = write_end_transaction_marker(ProducerId(1), ProducerEpoch(0), {}, 0);
  patch_base_offset(marker, Offset(4));
  auto damaged = batch_of({.base_offset = Offset(6)});
  damaged.back() ^= 1;
  std::vector<uint8_t> source = compacted.build();
  for (const auto& more : {marker, damaged, batch_of({.records = 3, .base_offset = Offset(7)})})
    source.insert(source.end(), more.begin(), more.end());

  DeadLetters letters = letters_for(1, 6);
  letters.ranges.push_back({Offset(8), Offset(8)});
  auto built = build_dead_letter_batch(letters, source, Offset(1), 9999, kNow);
  EXPECT_EQ(letters_in(built->bytes), (Texts{"1:2", "3:2", "6:null", "8:20"}));
  EXPECT_EQ(built->missing_copies, 1);
  letters.copies_records = false;
  built = build_dead_letter_batch(letters, source, Offset(1), 9999, kNow);
  EXPECT_EQ(letters_in(built->bytes), (Texts{"1:null", "3:null", "6:null", "8:null"}));
  EXPECT_EQ(build_dead_letter_batch(letters, source, Offset(1), 99, kNow).code(),
            ErrorCode::MESSAGE_TOO_LARGE);
  EXPECT_EQ(build_dead_letter_batch(letters, {}, Offset(1), 9999, kNow).code(),
            ErrorCode::CORRUPT_MESSAGE);
}

// Broker 1 leads the source, topic-3, which has ten records. The test plays broker 2.
class DeadLetterWriterTest : public ::testing::Test {
 protected:
  void SetUp() override {
    config_.errors_deadletterqueue_group_enable = true;
    ASSERT_EQ(on_.become(kOne, 0, {kOne}, true, 3), ErrorCode::NONE);
    add_topic("topic", on_.topic_id, 4, kOne);
    for (const size_t bytes : {20u, 20u, 2000u, 20u, 20u}) {
      const auto batch = batch_of({.records = 2, .value_bytes = bytes});
      ASSERT_TRUE(append_one(*on_.partition(3), {to_append(batch), LeaderEpoch(0)}));
    }
    reader_.add_source(std::make_unique<SegmentSource>());
  }
  void add_topic(const std::string& name, TopicId id, int32_t partitions, BrokerId leader) {
    ClusterUpdate update;
    update.brokers = {{kTwo, {{"PLAINTEXT", "b", 9092, 0}}, {}}};
    update.topics = {{name, id, {}}};
    for (int32_t index = 0; index < partitions; ++index) {
      update.topics[0].partitions.push_back({});
      PartitionView& partition =
          update.topics[0].partitions.edit(update.topics[0].partitions.size() - 1);
      partition.index = PartitionIndex(index);
      partition.leader = leader;
    }
    view_.apply(update);
  }
  void write(DeadLetters letters) {
    result_.reset();
    writer_.write(std::move(letters), [this](const Status& status) { result_ = status.code(); });
    on_.run();
  }
  // Returns the dead letters of the next Produce request.
  Texts respond(ErrorCode error = ErrorCode::NONE) {
    const auto request = remote_.expect<ProduceRequest>();
    if (request.topic_data.empty()) return {};
    EXPECT_EQ(request.acks, -1);
    EXPECT_EQ(request.topic_data[0].partition_data[0].index, PartitionIndex(1));
    Texts letters = letters_in(*request.topic_data[0].partition_data[0].records.bytes);
    ProduceResponse::TopicProduceResponse::PartitionProduceResponse partition;
    partition.error_code = error;
    ProduceResponse::TopicProduceResponse topic{"dlq.t", {&partition, 1}};
    ProduceResponse response;
    response.responses = {&topic, 1};
    remote_.answer(response);
    on_.run();
    return letters;
  }
  TopicDeadLetterWriter::Ports ports() {
    return {{on_.loop, remote_, view_, *on_.table, traffic_},
            on_.pool,
            reader_,
            {[this](const std::string&, Function<void(Result<LogConfig>)> done) {
               if (has_zookeeper_) done(config_);
             },
             [this](const std::string& topic, Function<void(Status)> done) {
               created_.push_back(topic);
               done({});
             }}};
  }
  static TopicDeadLetterWriter::Settings settings(std::string prefix, bool creates_topics) {
    return {kOne, {"PLAINTEXT", "broker-1"}, {std::move(prefix), creates_topics}, 1};
  }

  LogCapture log_;
  ReplicasOnMemory on_;
  ScriptedLeader remote_{on_.loop};
  ViewHolder view_;
  TopicConfigs topic_configs_{ConfigSources()};
  ReplicationThrottle throttle_{{ReplicaSide::leader, kOne}, topic_configs_};
  FetchSessions sessions_{{}, on_.random};
  ColdReadPool cold_reads_{on_.pool, 1};
  FetchReader reader_{kOne, *on_.table, view_, throttle_, sessions_, cold_reads_};
  Traffic traffic_{on_.metrics};
  LogConfig config_;
  bool has_zookeeper_ = true;
  Texts created_;
  TopicDeadLetterWriter writer_{settings("dlq.", false), ports()};
  std::optional<ErrorCode> result_;
};

TEST_F(DeadLetterWriterTest, Q5WritesOnlyToATopicThatAllowsIt) {
  write(letters_for(0, 0));
  EXPECT_EQ(result_, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  write(letters_for(0, 0, "topic"));
  EXPECT_EQ(result_, ErrorCode::INVALID_CONFIG);
  add_topic("dlq.t", {5, 5}, 2, kTwo);
  write(letters_for(0, 0));
  respond();
  add_topic("dlq.t", {6, 6}, 2, kTwo);
  config_.errors_deadletterqueue_group_enable = false;
  write(letters_for(0, 0));
  EXPECT_EQ(result_, ErrorCode::INVALID_CONFIG) << "a new topic does not inherit the permit";
  has_zookeeper_ = false;
  write(letters_for(0, 0));
  on_.loop.advance(Duration::seconds(15));
  EXPECT_EQ(result_, ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_EQ(remote_.unanswered(), 0u);
  EXPECT_TRUE(created_.empty());
}

TEST_F(DeadLetterWriterTest, CreatesOnlyTopicsWithAllowedNames) {
  TopicDeadLetterWriter writer(settings("", true), ports());
  for (const char* name : {"__consumer_offsets", "a/b", "", "failed"})
    writer.write(letters_for(0, 0, name), [](const Status& status) { EXPECT_FALSE(status); });
  on_.run();
  EXPECT_EQ(created_, Texts{"failed"});
}

TEST_F(DeadLetterWriterTest, ALocalWriteWaitsForAllInSyncReplicas) {
  add_topic("dlq.t", {5, 5}, 1, kOne);
  const PartitionRole role = on_.role(kOne, 0, {kOne, kTwo});
  ASSERT_EQ(on_.table->become({{{"dlq.t", {}}, {5, 5}, on_.registration, role}}).at(0),
            ErrorCode::NONE);
  write(letters_for(1, 3));
  const PartitionPtr target = on_.table->find("dlq.t", {});
  EXPECT_EQ(target->state().log_end, Offset(3));
  EXPECT_FALSE(result_);
  Partition::Read read;
  read.offset = Offset(3);
  read.isolation = Isolation::log_end;
  read.follower = ReplicaFetch{kTwo, {}, Offset(3), Offset(0), true};
  ASSERT_TRUE(target->read(read));
  on_.run();
  EXPECT_EQ(result_, ErrorCode::NONE);
}

TEST_F(DeadLetterWriterTest, SplitsBatchesAndLeavesOutACopyThatIsTooLarge) {
  add_topic("dlq.t", {5, 5}, 2, kTwo);
  config_.max_message_bytes = 750;
  write(letters_for(3, 6));
  EXPECT_EQ(respond(), (Texts{"3:20", "4:null", "5:null"}));
  EXPECT_EQ(respond(), Texts{"6:20"});
  EXPECT_EQ(result_, ErrorCode::NONE);
}

TEST_F(DeadLetterWriterTest, AdaptsToALowerLimitOfTheLeaderAndReportsOtherErrors) {
  add_topic("dlq.t", {5, 5}, 2, kTwo);
  write(letters_for(4, 4));
  EXPECT_EQ(respond(ErrorCode::MESSAGE_TOO_LARGE), Texts{"4:2000"});
  EXPECT_EQ(respond(ErrorCode::NOT_ENOUGH_REPLICAS), Texts{"4:null"});
  EXPECT_EQ(result_, ErrorCode::NOT_ENOUGH_REPLICAS);
}

TEST_F(DeadLetterWriterTest, SkipsDeletedRecordsAndRunsOneWriteAfterAnother) {
  add_topic("dlq.t", {5, 5}, 2, kTwo);
  ASSERT_TRUE(on_.partition(3)->delete_records(Offset(3)));
  write(letters_for(0, 3));
  write(letters_for(9, 9));
  EXPECT_EQ(remote_.unanswered(), 1u);
  EXPECT_EQ(respond(), Texts{"3:20"});
  EXPECT_EQ(respond(), Texts{"9:20"});
  EXPECT_EQ(result_, ErrorCode::NONE);
}

}  // namespace
}  // namespace quokka::testing
