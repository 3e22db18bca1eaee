#include "coord/controller/runner/record_comparer.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "coord/controller/runner/control_requests.h"
#include "coord/controller/runner/log_pair.h"
#include "protocol/base/testing/manual_loop.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/control_record.h"
#include "protocol/wire/reader.h"

namespace quokka::record_comparer_test {
namespace {

constexpr int64_t kBatchRecords = 5;

struct FakeReplica {
  struct Record {
    LeaderEpoch epoch;
    int64_t timestamp_ms;
    std::string value;
    std::string key = "k";
  };

  void append(int32_t epoch, int64_t count, const std::string& value) {
    if (log.last_epoch.value != epoch) log.epochs[log.end] = LeaderEpoch(epoch);
    if (count > 0) log.last_epoch = LeaderEpoch(epoch);
    for (; count > 0; --count, ++log.end.value)
      records[log.end] = {LeaderEpoch(epoch), log.end.value, value};
    log.high_watermark = log.end;
  }
  void compact(int64_t first, int64_t end) {
    records.erase(records.lower_bound(Offset(first)), records.lower_bound(Offset(end)));
  }
  std::vector<uint8_t> batch_at(Offset offset) const {
    const auto base = [](Offset of) { return Offset(of.value - of.value % kBatchRecords); };
    auto at = records.lower_bound(base(offset));
    if (at == records.end()) return {};
    const Offset first = base(at->first);
    BatchBuilder builder({first, at->second.epoch, {codec}});
    for (; at != records.end() && base(at->first) == first; ++at)
      builder.add_at(at->first, at->second.timestamp_ms, bytes_of(at->second.key),
                     bytes_of(at->second.value));
    builder.set_last_offset(Offset(first.value + kBatchRecords - 1));
    return builder.build();
  }

  ReplicaLog log{.end = Offset(0), .start = Offset(0)};
  std::map<Offset, Record> records;
  CompressionCodec codec = CompressionCodec::NONE;
  ErrorCode error = ErrorCode::NONE;
  Offset deleted_below, local_start;  // The replica has reported neither.
  bool is_silent = false;
};

// Broker 1 is Quokka and broker 2 is Kafka. Both begin with the same 50 records in every partition.
class RecordComparerTest : public ::testing::Test, public Peers {
 public:
  void set_brokers(const std::vector<PeerAddress>&) override {}
  void send(BrokerId to, ControlRequest request, Answered answered) override {
    ++requests_;
    const FakeReplica& replica = to.value == 1 ? quokka_ : kafka_;
    if (replica.is_silent) return;
    const bool is_fetch = request.api_key == static_cast<int16_t>(ApiKey::FETCH);
    loop_.post([body = is_fetch ? fetch(replica, request) : log_start(replica, request),
                answered = std::move(answered)]() mutable { answered(bytes_of(body)); });
  }

 protected:
  RecordComparerTest() { reset(); }
  void reset() {
    quokka_ = {};
    quokka_.append(0, 50, "common");
    kafka_ = quokka_;
    kafka_.log.is_probed = true;
  }

  static std::string fetch(const FakeReplica& replica, const ControlRequest& bytes) {
    using Topic = FetchResponse::FetchableTopicResponse;
    Arena arena = Arena::for_frame(bytes.head.size());
    const auto request = decode<FetchRequest>(bytes_of(bytes.head), bytes.version, arena);
    const Offset offset = request->topics[0].partitions[0].fetch_offset;
    const ReplicaLog& log = replica.log;
    const bool reads_to_end =
        log.is_probed ? request->replica_id.value == -3 : log.start.value >= 0;
    std::vector<uint8_t> batch;
    if (reads_to_end || offset < log.high_watermark) batch = replica.batch_at(offset);
    Topic::PartitionData partition;
    partition.error_code =
        offset < replica.deleted_below ? ErrorCode::OFFSET_OUT_OF_RANGE : replica.error;
    partition.high_watermark = log.high_watermark;
    partition.log_start_offset = replica.local_start;
    partition.records.bytes = Bytes(batch);
    Topic topic{"t", {}, {&partition, 1}};
    FetchResponse response;
    response.responses = {&topic, 1};
    return control_request(response, bytes.version).head;
  }
  static std::string log_start(const FakeReplica& replica, const ControlRequest& bytes) {
    using Topic = ListOffsetsResponse::ListOffsetsTopicResponse;
    Topic::ListOffsetsPartitionResponse partition;
    partition.offset = replica.deleted_below;
    Topic topic{"t", {&partition, 1}};
    return control_request(ListOffsetsResponse{0, {&topic, 1}}, bytes.version).head;
  }

  std::string compare(bool needs_proof = true, int32_t partitions = 1) {
    query_ = {
        query_.serial + 1, {{BrokerId(1), quokka_.log}, {BrokerId(2), kafka_.log}}, needs_proof};
    results_.clear();
    for (int32_t i = 0; i < partitions; ++i) comparer_.request({"t", PartitionIndex(i)});
    comparer_.update();
    loop_.run_ready();
    return verdict();
  }
  std::string verdict() const {
    if (results_.empty()) return "pending";
    const auto offset = results_.back().begin()->second.mismatches.find(BrokerId(2), BrokerId(1));
    if (!offset) return "equal";
    return offset->value < 0 ? "unknown" : "differ at " + std::to_string(offset->value);
  }

  ManualLoop loop_;
  FakeReplica quokka_, kafka_;
  RecordQuery query_;
  int requests_ = 0;
  std::vector<RecordComparer::Results> results_;
  RecordComparer comparer_{
      loop_,
      *this,
      {[this](const TopicPartition&) { return &query_; },
       [this](RecordComparer::Results results) { results_.push_back(std::move(results)); }}};
};

TEST_F(RecordComparerTest, FindsAReusedEpochEvenBelowRecordsThatWereCopiedSince) {
  quokka_.append(1, 50, "lost");
  kafka_.append(1, 20, "new");
  EXPECT_EQ(compare(), "differ at 50");
  EXPECT_EQ(compare(false), "differ at 69");
  kafka_.append(1, 30, "lost");
  for (FakeReplica* each : {&quokka_, &kafka_}) each->append(2, 10, "later");
  EXPECT_EQ(compare(), "differ at 50");
}

TEST_F(RecordComparerTest, FindsADivergenceInTheMiddleOfAnEpoch) {
  quokka_.append(0, 50, "lost");
  kafka_.append(0, 20, "new");
  EXPECT_EQ(compare(), "differ at 50");
}

TEST_F(RecordComparerTest, AnEpochAtOtherOffsetsIsAMismatchOnlyIfItHasRecords) {
  quokka_.append(0, 50, "lost");
  quokka_.append(1, 50, "lost");
  kafka_.append(1, 0, "");
  EXPECT_EQ(compare(), "equal");
  kafka_.append(1, 5, "new");
  EXPECT_EQ(compare(), "differ at 50");
}

TEST_F(RecordComparerTest, RandomCompactionNeitherCausesNorHidesADifference) {
  for (uint32_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const bool differs = seed % 2 == 0;
    reset();
    quokka_.append(1, 200, "lost");
    kafka_.append(1, 100, differs ? "new" : "lost");
    kafka_.codec = CompressionCodec::LZ4;
    for (FakeReplica* each : {&quokka_, &kafka_})
      std::erase_if(each->records, [&](const auto& record) {
        return record.first.next() < each->log.end && random() % 2 == 0;
      });
    EXPECT_EQ(compare().substr(0, 6), differs ? "differ" : "equal");
  }
}

TEST_F(RecordComparerTest, MissingEvidenceCountsOnlyInAMixedCluster) {
  quokka_.append(1, 50, "lost");
  kafka_.append(1, 20, "new");
  quokka_.compact(50, 80);
  EXPECT_EQ(compare(), "unknown");
  EXPECT_EQ(compare(false), "equal");
  quokka_.log.start = Offset(80);
  EXPECT_EQ(compare(), "unknown");
  kafka_.log.start = kafka_.log.end;
  EXPECT_EQ(compare(), "equal") << "the shorter log has no records to lose";
}

TEST_F(RecordComparerTest, FindsOneDifferentRecordAtAnyOffset) {
  for (int64_t offset = 0; offset < 110; ++offset) {
    reset();
    for (int32_t epoch = 1; epoch <= 6; ++epoch)
      for (FakeReplica* each : {&quokka_, &kafka_}) each->append(epoch, 10, "replayed");
    kafka_.log.high_watermark = Offset(80);
    ASSERT_EQ(compare(), "equal");
    kafka_.records.at(Offset(offset)).value = "new";
    ASSERT_EQ(compare(), "differ at " + std::to_string(offset));
  }
}

TEST_F(RecordComparerTest, ARecordThatOneLogLacksNeedsALaterRecordWithItsKey) {
  kafka_.records.at(Offset(20)).key = "new";
  quokka_.compact(10, 30);
  quokka_.append(0, 20, "later");
  EXPECT_EQ(compare(), "unknown");
  quokka_.records.at(Offset(69)).key = "new";
  EXPECT_EQ(compare(), "equal");
}

// All records have the same key, and compaction has removed offset 0 from the second log.
// Both logs have a committed record of producer 7 and an uncommitted record of producer 8.
TEST(LogPairTest, LogsWithTheSameOpenTransactionStayEqualAfterAPause) {
  std::vector<std::vector<uint8_t>> batches;
  for (const ProducerId producer : {ProducerId(), ProducerId(7), ProducerId(8)}) {
    BatchBuilder builder({.base_offset = Offset(std::ssize(batches)),
                          .producer_id = producer,
                          .is_transactional = producer.value >= 0});
    builder.add(0, bytes_of("k"), bytes_of("v"));
    batches.push_back(builder.build());
  }
  batches.push_back(write_end_transaction_marker(ProducerId(7), ProducerEpoch(0),
                                                 {ControlRecordType::COMMIT}, 0));
  patch_base_offset(batches.back(), Offset(3));
  FakeReplica replica;
  replica.append(0, std::ssize(batches), "v");
  const RecordQuery query{1, {{BrokerId(1), replica.log}, {BrokerId(2), replica.log}}, true};
  for (const bool is_paused : {false, true}) {
    LogPair pair(query, BrokerId(1), BrokerId(2));
    DecompressionScratch scratch;
    for (size_t at = 0; at < batches.size(); ++at)
      pair.compare({BatchView(batches[at]), BatchView(batches[std::max<size_t>(at, 1)])}, scratch);
    ASSERT_TRUE(pair.is_done());
    if (is_paused) pair.pause();
    RecordMismatches mismatches;
    pair.report(mismatches);
    EXPECT_FALSE(mismatches.find(BrokerId(1), BrokerId(2))) << "paused: " << is_paused;
  }
}

TEST(UnmatchedRecordsTest, AbortedRecordsNeitherReplaceOthersNorNeedASuccessor) {
  BatchBuilder builder({Offset(0), LeaderEpoch(0), {}, ProducerId(7), ProducerEpoch(0), 0, true});
  builder.add_at(Offset(0), 0, std::nullopt, std::nullopt);
  const std::vector<uint8_t> batch = builder.build();
  UnmatchedRecords records;
  const auto end = [&](ControlRecordType type) {
    const auto marker = write_end_transaction_marker(ProducerId(7), ProducerEpoch(0), {type}, 0);
    records.on_record(BatchView(marker), 2, false, true);
  };
  records.on_record(BatchView(batch), 1, false, true);
  end(ControlRecordType::COMMIT);
  for (const ControlRecordType type : {ControlRecordType::ABORT, ControlRecordType::COMMIT}) {
    records.on_record(BatchView(batch), 1, false, false);
    EXPECT_FALSE(records.empty());
    end(type);
  }
  EXPECT_TRUE(records.empty());
  for (const ControlRecordType type : {ControlRecordType::ABORT, ControlRecordType::COMMIT}) {
    records.on_record(BatchView(batch), 1, false, true);
    end(type);
    EXPECT_EQ(records.empty(), type == ControlRecordType::ABORT);
  }
}

TEST_F(RecordComparerTest, SkipsDeletedRecordsAndThoseThatBothReadFromTheObjectStore) {
  kafka_.records.at(Offset(20)).value = "new";
  kafka_.deleted_below = Offset(20);
  quokka_.local_start = Offset(50);
  EXPECT_EQ(compare(), "differ at 20");
  kafka_.local_start = Offset(50);
  EXPECT_EQ(compare(), "equal");
}

TEST_F(RecordComparerTest, LargeLogsWaitForTheirTurnAndAreReadOnce) {
  for (FakeReplica* each : {&quokka_, &kafka_}) each->append(0, 100, std::string(200'000, 'v'));
  EXPECT_EQ(compare(true, 6), "equal");
  EXPECT_LE(requests_, 6 * 62);
  EXPECT_EQ(results_.back().rbegin()->first.partition.value, 5);
}

TEST_F(RecordComparerTest, AnEarlierReleaseHidesTheRecordsAboveItsHighWatermark) {
  kafka_.log = {{}, LeaderEpoch(0), Offset(50), Offset(45)};
  EXPECT_EQ(compare(), "unknown");
}

TEST_F(RecordComparerTest, AnEarlierReleaseReportsNoEpochs) {
  kafka_.log = {{}, LeaderEpoch(0), Offset(50), Offset(50)};
  quokka_.append(2, 50, "lost");
  EXPECT_EQ(compare(), "equal");
  kafka_.append(1, 10, "new");
  kafka_.log.epochs.clear();
  EXPECT_EQ(compare(), "differ at 50");
}

TEST_F(RecordComparerTest, OnlyAFailedReadIsRepeated) {
  kafka_.error = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  EXPECT_EQ(compare(), "pending");
  loop_.advance(Duration::seconds(41));
  EXPECT_EQ(verdict(), "unknown");
  kafka_.error = ErrorCode::NONE;
  loop_.advance(Duration::seconds(60));
  EXPECT_EQ(verdict(), "equal");
  EXPECT_EQ(results_.size(), 2u);
}

TEST_F(RecordComparerTest, ASilentBrokerDoesNotCostATimeoutForEachPartition) {
  kafka_.is_silent = true;
  EXPECT_EQ(compare(true, 100), "pending");
  loop_.advance(Duration::seconds(91));
  ASSERT_EQ(verdict(), "unknown");
  EXPECT_EQ(results_.back().size(), 100u);
  kafka_.is_silent = false;
  loop_.advance(Duration::seconds(70));
  EXPECT_EQ(verdict(), "equal");
}

TEST_F(RecordComparerTest, NewQueriesReplaceThoseThatWaitForAFailedBroker) {
  kafka_.is_silent = true;
  EXPECT_EQ(compare(false, 1200), "pending");
  EXPECT_LT(std::exchange(requests_, 0), 20);
  kafka_.is_silent = false;
  EXPECT_EQ(compare(false, 1200), "equal");
  EXPECT_EQ(requests_, 2400);
  EXPECT_EQ(results_.size(), 3u);
}

}  // namespace
}  // namespace quokka::record_comparer_test
