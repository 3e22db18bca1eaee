#include "coord/controller/runner/record_comparer.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "coord/controller/runner/control_requests.h"
#include "protocol/base/testing/manual_loop.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/records/batch_builder.h"
#include "protocol/wire/reader.h"

namespace quokka::record_comparer_test {
namespace {

constexpr int64_t kBatchRecords = 5;

struct FakeReplica {
  struct Record {
    LeaderEpoch epoch;
    int64_t timestamp_ms;
    std::string value;
  };

  void append(int32_t epoch, int64_t count, const std::string& value, int64_t delay_ms = 0) {
    if (log.last_epoch.value != epoch) log.epochs[log.end] = LeaderEpoch(epoch);
    if (count > 0) log.last_epoch = LeaderEpoch(epoch);
    for (; count > 0; --count, ++log.end.value)
      records[log.end] = {LeaderEpoch(epoch), log.end.value + delay_ms, value};
    log.high_watermark = log.end;
  }
  void compact(int64_t first, int64_t end) {
    records.erase(records.lower_bound(Offset(first)), records.lower_bound(Offset(end)));
  }
  std::vector<uint8_t> batch_at(Offset offset) const {
    const auto base = [](Offset of) { return Offset(of.value - of.value % kBatchRecords); };
    auto at = records.lower_bound(base(offset));
    if (at == records.end() || (log.is_probed && at->first >= log.high_watermark)) return {};
    const Offset first = base(at->first);
    BatchBuilder builder({first, at->second.epoch, {codec}});
    for (; at != records.end() && base(at->first) == first; ++at)
      builder.add_at(at->first, at->second.timestamp_ms, std::nullopt, bytes_of(at->second.value));
    builder.set_last_offset(Offset(first.value + kBatchRecords - 1));
    return builder.build();
  }

  ReplicaLog log{.end = Offset(0), .start = Offset(0)};
  std::map<Offset, Record> records;
  CompressionCodec codec = CompressionCodec::NONE;
  ErrorCode error = ErrorCode::NONE;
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
    loop_.post([body = is_fetch ? fetch(replica, request) : search(replica, request),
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
    const auto batch = replica.batch_at(request->topics[0].partitions[0].fetch_offset);
    Topic::PartitionData partition;
    partition.error_code = replica.error;
    partition.records.bytes = Bytes(batch);
    Topic topic{"t", {}, {&partition, 1}};
    FetchResponse response;
    response.responses = {&topic, 1};
    return control_request(response, bytes.version).head;
  }
  static std::string search(const FakeReplica& replica, const ControlRequest& bytes) {
    using Topic = ListOffsetsResponse::ListOffsetsTopicResponse;
    Arena arena = Arena::for_frame(bytes.head.size());
    const auto request = decode<ListOffsetsRequest>(bytes_of(bytes.head), bytes.version, arena);
    Topic::ListOffsetsPartitionResponse partition;
    for (const auto& [offset, record] : replica.records) {
      if (record.timestamp_ms < request->topics[0].partitions[0].timestamp) continue;
      partition.offset = offset;
      partition.timestamp = record.timestamp_ms;
      break;
    }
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
  EXPECT_EQ(compare(false), "differ at 50");
  kafka_.append(1, 30, "lost");
  for (FakeReplica* each : {&quokka_, &kafka_}) each->append(2, 10, "later");
  EXPECT_EQ(compare(), "differ at 50");
}

TEST_F(RecordComparerTest, FindsADivergenceInTheMiddleOfAnEpoch) {
  quokka_.append(0, 50, "lost");
  kafka_.append(0, 20, "new");
  EXPECT_EQ(compare(), "differ at 69");
}

TEST_F(RecordComparerTest, AnEpochAtOtherOffsetsIsAMismatchOnlyIfItHasRecords) {
  quokka_.append(0, 50, "lost");
  quokka_.append(1, 50, "lost");
  kafka_.append(1, 0, "");
  EXPECT_EQ(compare(), "equal");
  kafka_.append(1, 5, "new");
  EXPECT_EQ(compare(), "unknown");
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
      std::erase_if(each->records, [&](const auto&) { return random() % 2 == 0; });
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

TEST_F(RecordComparerTest, TimestampsDecideAboveTheHighWatermarkOfKafka) {
  for (const int64_t delay_ms : {0, 1000}) {
    reset();
    quokka_.append(1, 50, "record");
    kafka_.append(1, 20, "record", delay_ms);
    kafka_.log.high_watermark = Offset(50);
    const std::string expected = delay_ms == 0 ? "equal" : "unknown";
    EXPECT_EQ(compare(), expected);
    kafka_.log.epochs.clear();
    EXPECT_EQ(compare(), expected) << "release 0.4.0 reports no epochs";
    quokka_.log = kafka_.log;
    EXPECT_EQ(compare(), expected) << "neither replica returns these records";
  }
}

TEST_F(RecordComparerTest, BackdatedRecordsAboveTheHighWatermarkCannotBeCompared) {
  quokka_.append(0, 10, "lost", -10);
  kafka_.append(0, 10, "new", -11);
  kafka_.log.high_watermark = Offset(50);
  EXPECT_EQ(compare(), "unknown");
}

TEST_F(RecordComparerTest, AnEarlierReleaseReportsNoEpochs) {
  kafka_.log = {{}, LeaderEpoch(0), Offset(50), Offset(50)};
  quokka_.append(2, 50, "lost");
  EXPECT_EQ(compare(), "equal");
  kafka_.append(1, 10, "new");
  kafka_.log.epochs.clear();
  EXPECT_EQ(compare(), "differ at 59");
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
