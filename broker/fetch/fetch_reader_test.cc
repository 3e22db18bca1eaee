#include "broker/fetch/fetch_reader.h"

#include <gtest/gtest.h>

#include <functional>
#include <map>

#include "broker/disk/cold_read_pool.h"
#include "broker/fetch/batch_boundaries.h"
#include "broker/fetch/segment_source.h"
#include "broker/quota/replication_throttle.h"
#include "broker/replica/testing/partition_for_test.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/testing/log_capture.h"

namespace quokka::testing {
namespace {

// The local segments, with a page cache and faults that the test controls.
struct ScriptedSource final : SegmentSource {
  Offset start_offset(const SourceRead& /*read*/) const override { return start; }
  std::optional<Result<SourceRecords>> try_read(const SourceRead& read) override {
    if (read.partition.name().partition.value < cold_partitions) return std::nullopt;
    if (before_warm_read) std::exchange(before_warm_read, nullptr)();
    ++reads;
    return SegmentSource::try_read(read);
  }
  Result<SourceRecords> read_blocking(const SourceRead& read, MonoTime deadline) override {
    if (before_read) before_read(read);
    ++reads;
    if (error != ErrorCode::NONE) return Error{error, "the source failed"};
    return SegmentSource::read_blocking(read, deadline);
  }

  Offset start{0};
  int cold_partitions = 0;
  ErrorCode error = ErrorCode::NONE;
  std::function<void(const SourceRead&)> before_read;
  std::function<void()> before_warm_read;  // runs once
  int reads = 0;
};

struct RecordingRequester final : FetchRequester {
  bool may_read(std::string_view /*topic*/) const override { return true; }
  bool reserve_memory(size_t /*partitions*/) override { return true; }
  void on_fetched(const FetchResult& result) override {
    EXPECT_TRUE(bytes.empty()) << "a fetch completes once";
    session_id = result.session_id;
    for (const FetchedPartition& partition : result.partitions) {
      bytes.push_back(partition.read.records.bytes());
      errors.push_back(partition.read.error);
      batches.push_back(partition.read.records.batches);
    }
  }
  void on_failed(ErrorCode /*error*/) override { ADD_FAILURE(); }

  std::vector<int64_t> bytes;  // empty until the fetch completes
  std::optional<int32_t> session_id;
  std::vector<ErrorCode> errors;
  std::vector<std::vector<BatchBoundary>> batches;
};

// Broker 1 leads two partitions with three batches each. The cold read pool takes one read.
class FetchReaderTest : public ::testing::Test {
 protected:
  using Sizes = std::vector<int64_t>;

  void SetUp() override {
    ClusterUpdate update;
    update.brokers = {BrokerView{kOne, {}, std::nullopt}};
    update.topics.push_back({kPartition.topic, on_.topic_id, std::vector<PartitionView>(2)});
    for (const int32_t index : {0, 1}) {
      update.topics[0].partitions.edit(static_cast<size_t>(index)).index = PartitionIndex(index);
      ASSERT_EQ(on_.become(kOne, 0, {kOne}, true, index), ErrorCode::NONE);
      for (int i = 0; i < 3; ++i) append(index);
    }
    view_.apply(update);
    source_ = &add_source();
    query_.bytes_min = 1;
    query_.bytes_max = 1 << 20;
    query_.deadline = on_.loop.now();
  }

  void append(int32_t index) {
    ASSERT_TRUE(append_one(*on_.partition(index), {to_append(batch_of({})), LeaderEpoch(0)}));
  }
  ScriptedSource& add_source() {
    auto source = std::make_unique<ScriptedSource>();
    ScriptedSource& added = *source;
    reader_.add_source(std::move(source));
    return added;
  }
  std::shared_ptr<RecordingRequester> fetch(int64_t offset = 0) {
    FetchSessions::Request wanted;
    for (const int32_t index : {0, 1}) {
      FetchWish& wish = wanted.wishes.emplace_back();
      wish.topic = std::make_shared<const std::string>(kPartition.topic);
      wish.partition = PartitionIndex(index);
      wish.fetch_offset = Offset(offset);
      wish.partition_bytes_max = 1 << 20;
    }
    auto requester = std::make_shared<RecordingRequester>();
    pending_ = reader_.fetch(on_.loop, std::move(wanted), query_, requester);
    return requester;
  }
  std::shared_ptr<RecordingRequester> fetch_and_run() {
    auto requester = fetch();
    run();
    return requester;
  }
  void run() { run_all(read_threads_, on_.loop); }

  const int64_t batch_ = static_cast<int64_t>(batch_of({}).size());
  LogCapture log_;
  ReplicasOnMemory on_;
  ViewHolder view_;
  TopicConfigs topic_configs_{ConfigSources()};
  ReplicationThrottle throttle_{{ReplicaSide::leader, kOne}, topic_configs_};
  FetchSessions sessions_{{}, on_.random};
  ManualPool read_threads_;
  ColdReadPool cold_reads_{read_threads_, 1};
  FetchReader reader_{kOne, *on_.table, view_, throttle_, sessions_, cold_reads_};
  ScriptedSource* source_ = nullptr;
  FetchQuery query_;
  std::weak_ptr<PendingFetch> pending_;
};

TEST_F(FetchReaderTest, H17AFetchWithoutABrokerEpochMustBeNewerThanTheFollowersReturn) {
  ClusterUpdate update;
  update.brokers = {BrokerView{kOne, {}, std::nullopt},
                    BrokerView{kTwo, {}, std::nullopt, BrokerEpoch(7)}};
  update.received_at = on_.loop.now() + Duration::seconds(1);
  view_.apply(update);
  query_.replica = kTwo;
  query_.isolation = Isolation::log_end;
  fetch(3);
  EXPECT_TRUE(on_.proposals.all.empty());
  query_.sent_after = update.received_at;
  fetch(3);
  ASSERT_EQ(on_.proposals.all.size(), 2U);
  EXPECT_EQ(on_.proposals.all[0].registration, BrokerEpoch(7));
}

TEST_F(FetchReaderTest, AnUnknownPartitionEndsOnlyTheWaitOfAFollower) {
  ClusterUpdate update;
  update.brokers = view_.get()->brokers();
  update.topics = {*view_.get()->topic(kPartition.topic)};
  update.topics[0].partitions.edit(1).leader = kLeaderDuringDelete;
  view_.apply(update);
  ASSERT_EQ(on_.become(kOne, 1, {kOne, testing::kTwo}, true, 0), ErrorCode::NONE);
  query_.deadline = on_.loop.now() + Duration::seconds(10);
  EXPECT_TRUE(fetch(3)->errors.empty());
  query_.replica = testing::kTwo;
  query_.isolation = Isolation::log_end;
  EXPECT_EQ(fetch(3)->errors,
            (std::vector{ErrorCode::NONE, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION}));
  on_.loop.advance(Duration::seconds(10));
}

// Broker 2 is in the ISRs, has all records, and fetches in a session.
class IdleFollowerTest : public FetchReaderTest {
 protected:
  static constexpr Duration kWait = Duration::millis(500), kIdleWait = Duration::seconds(15);

  void SetUp() override {
    FetchReaderTest::SetUp();
    for (const int32_t index : {0, 1})
      ASSERT_EQ(on_.become(kOne, 1, {kOne, testing::kTwo}, false, index), ErrorCode::NONE);
    query_.replica = testing::kTwo;
    query_.isolation = Isolation::log_end;
    query_.waits_for_roles = true;
    const auto first = fetch_next({{0, 3}, {1, 3}});
    on_.loop.advance(kWait);
    session_id_ = first->session_id.value();
  }

  // Names the partitions whose fetch offsets have changed.
  std::shared_ptr<RecordingRequester> fetch_next(const std::map<int32_t, int64_t>& offsets = {}) {
    FetchSessions::Request wanted{session_id_, session_epoch_++, false, true, {}, {}};
    for (const auto& [index, offset] : offsets) {
      FetchWish& wish = wanted.wishes.emplace_back();
      wish.topic = std::make_shared<const std::string>(kPartition.topic);
      wish.partition = PartitionIndex(index);
      wish.current_leader_epoch = leader_epoch_;
      wish.fetch_offset = Offset(offset);
      wish.partition_bytes_max = 1 << 20;
    }
    query_.deadline = on_.loop.now() + kWait;
    query_.idle_deadline = on_.loop.now() + kIdleWait;
    auto requester = std::make_shared<RecordingRequester>();
    pending_ = reader_.fetch(on_.loop, std::move(wanted), query_, requester);
    return requester;
  }
  Duration time_to_complete(const std::shared_ptr<RecordingRequester>& requester) {
    const MonoTime began = on_.loop.now();
    on_.loop.run_ready();
    while (!requester->session_id) on_.loop.advance(Duration::millis(100));
    return on_.loop.now() - began;
  }
  void append_in_new_epoch(int32_t index) {
    ASSERT_TRUE(append_one(*on_.partition(index), {to_append(batch_of({})), LeaderEpoch(1)}));
  }

  int32_t session_id_ = 0, session_epoch_ = 0;
  LeaderEpoch leader_epoch_;
};

TEST_F(IdleFollowerTest, EachPartitionIsReadOncePerIdleWait) {
  EXPECT_EQ(time_to_complete(fetch_next()), Duration{kIdleWait.us - kWait.us})
      << "the last read was at the start";
  source_->reads = 0;
  EXPECT_EQ(time_to_complete(fetch_next()), kIdleWait);
  EXPECT_EQ(source_->reads, 2);
}

TEST_F(IdleFollowerTest, ARecordEndsTheWaitAtOnceAndReadsNoOtherPartition) {
  time_to_complete(fetch_next());
  const auto requester = fetch_next();
  on_.loop.advance(Duration::seconds(5));
  append_in_new_epoch(1);
  EXPECT_EQ(time_to_complete(requester), Duration());
  EXPECT_EQ(requester->bytes, Sizes{batch_});
}

TEST_F(IdleFollowerTest, ANewHighWatermarkIsReportedWithinTheOrdinaryWait) {
  append_in_new_epoch(0);
  EXPECT_EQ(time_to_complete(fetch_next()), Duration());
  EXPECT_EQ(time_to_complete(fetch_next({{0, 4}})), kWait);
  EXPECT_GT(time_to_complete(fetch_next()), kWait);
}

TEST_F(IdleFollowerTest, ANewLogStartOffsetIsReportedWithinTheOrdinaryWait) {
  const auto requester = fetch_next();
  ASSERT_TRUE(on_.partition(0)->delete_records(Offset(2)));
  EXPECT_EQ(time_to_complete(requester), kWait);
}

TEST_F(IdleFollowerTest, ALogStartOffsetThatRisesBetweenTheReadAndTheWaitIsReported) {
  // The leader's new epoch leaves the session without a watch on the first partition.
  ASSERT_EQ(on_.become(kOne, 2, {kOne, testing::kTwo}, false, 0), ErrorCode::NONE);
  source_->before_warm_read = [this] { ASSERT_TRUE(on_.partition(0)->delete_records(Offset(2))); };
  EXPECT_EQ(time_to_complete(fetch_next()), kWait);
}

TEST_F(IdleFollowerTest, AFollowerOutsideTheIsrGetsTheOrdinaryWait) {
  ASSERT_EQ(on_.become(kOne, 2, {kOne}, false, 0), ErrorCode::NONE);
  EXPECT_EQ(time_to_complete(fetch_next()), kWait);
}

TEST_F(IdleFollowerTest, AFollowerThatKnowsALeaderEpochFirstIsServedWhenTheLeaderLearnsOfIt) {
  leader_epoch_ = LeaderEpoch(2);
  const auto requester = fetch_next({{0, 3}});
  on_.loop.advance(Duration::seconds(1));
  ASSERT_FALSE(requester->session_id);
  ASSERT_EQ(on_.become(kOne, 2, {kOne, testing::kTwo}, false, 0), ErrorCode::NONE);
  on_.loop.run_ready();
  EXPECT_EQ(on_.partition(0)->holders(Offset(3)).size(), 1U) << "the leader has its fetch offset";
  ASSERT_TRUE(append_one(*on_.partition(0), {to_append(batch_of({})), LeaderEpoch(2)}));
  EXPECT_EQ(time_to_complete(requester), Duration());
  EXPECT_EQ(requester->bytes, Sizes{batch_});
}

TEST_F(IdleFollowerTest, ARoleThatDoesNotComeIsReportedAtTheDeadline) {
  leader_epoch_ = LeaderEpoch(2);
  const auto requester = fetch_next({{0, 3}});
  EXPECT_EQ(time_to_complete(requester), Duration::seconds(2));
  EXPECT_EQ(requester->errors, std::vector{ErrorCode::UNKNOWN_LEADER_EPOCH});
}

TEST_F(IdleFollowerTest, TheFollowersNextRequestEndsTheWait) {
  const auto requester = fetch_next();
  pending_.lock()->expire();
  EXPECT_TRUE(requester->session_id);
}

TEST_F(FetchReaderTest, AFollowerOutsideTheIsrSendsItsConsumersToTheLeader) {
  ClusterUpdate update;
  update.brokers = view_.get()->brokers();
  update.topics = {*view_.get()->topic(kPartition.topic)};
  for (const int32_t index : {0, 1}) {
    PartitionView& state = update.topics[0].partitions.edit(static_cast<size_t>(index));
    state.leader = testing::kTwo;
    state.leader_epoch = LeaderEpoch(1);
    state.isr = {testing::kTwo, index == 0 ? kOne : testing::kThree};
    ASSERT_EQ(on_.become(state.leader, 1, state.isr, false, index), ErrorCode::NONE);
  }
  update.brokers.push_back({testing::kTwo, {}, std::nullopt, {}, true});
  view_.apply(update);
  query_.leader_only = false;
  EXPECT_EQ(fetch()->errors, (std::vector{ErrorCode::NONE, ErrorCode::NOT_LEADER_OR_FOLLOWER}));
  on_.table->set_withholds_metadata(true);
  EXPECT_EQ(fetch()->errors, std::vector(2, ErrorCode::NOT_LEADER_OR_FOLLOWER));
  query_.replica = BrokerId(-2);  // as in kafka-replica-verification.sh
  EXPECT_EQ(fetch()->errors, std::vector(2, ErrorCode::NONE));
}

TEST_F(FetchReaderTest, AWarmFetchCompletesAtOnce) {
  EXPECT_EQ(fetch()->bytes, (Sizes{3 * batch_, 3 * batch_}));
  EXPECT_TRUE(pending_.expired());
}

TEST_F(FetchReaderTest, TheResultOfAColdReadIsUsedWithoutASecondRead) {
  source_->cold_partitions = 2;
  source_->before_read = [this](const SourceRead&) { source_->cold_partitions = 0; };
  const auto requester = fetch();
  EXPECT_TRUE(requester->bytes.empty());
  run();
  EXPECT_EQ(requester->bytes, (Sizes{3 * batch_, 3 * batch_}));
  EXPECT_EQ(source_->reads, 2);
}

TEST_F(FetchReaderTest, ColdAndWarmPartitionsObeyTheSameLimits) {
  const std::vector<std::pair<int64_t, Sizes>> limits{
      {1, {batch_, 0}},
      {batch_ + 5, {batch_ + 5, 0}},
      {4 * batch_ - 1, {3 * batch_, 0}},
      {4 * batch_ + 5, {3 * batch_, batch_ + 5}},
  };
  for (const int cold : {0, 1, 2}) {
    source_->cold_partitions = cold;
    for (const auto& [bytes_max, sizes] : limits) {
      query_.bytes_max = bytes_max;
      EXPECT_EQ(fetch_and_run()->bytes, sizes) << cold << " cold, limit " << bytes_max;
    }
  }
}

TEST_F(FetchReaderTest, BatchBoundariesAreListedOnlyOnRequest) {
  EXPECT_TRUE(fetch()->batches[0].empty());
  // The large batch and the many small ones each need more than one read of headers.
  std::vector<BatchBoundary> expected{{Offset(2), Offset(2), 0, batch_}};
  for (int i = 0; i < 200; ++i) {
    const auto batch = batch_of({.records = i == 0 ? 1000 : 2});
    const BatchBoundary last = expected.back();
    expected.push_back({last.last_offset + 1, last.last_offset + (i == 0 ? 1000 : 2),
                        last.position + last.bytes, static_cast<int64_t>(batch.size())});
    ASSERT_TRUE(append_one(*on_.partition(0), {to_append(batch), LeaderEpoch(0)}));
  }
  query_.lists_batches = true;
  for (const bool into_memory : {false, true}) {
    query_.into_memory = into_memory;
    EXPECT_EQ(fetch(2)->batches.at(0), expected);
  }
}

TEST_F(FetchReaderTest, ABatchThatALimitCutsHasNoBoundary) {
  query_.lists_batches = true;
  const std::vector<BatchBoundary> first{{Offset(0), Offset(0), 0, batch_}};
  for (const int cold : {0, 2}) {
    source_->cold_partitions = cold;
    for (const int64_t part : {int64_t{0}, int64_t{5}, int64_t{30}, batch_ - 1}) {
      query_.bytes_max = 4 * batch_ + part;
      EXPECT_EQ(fetch_and_run()->batches.at(1), first) << cold << " cold, " << part << " bytes";
    }
  }
}

TEST_F(FetchReaderTest, TheBatchHeadersOfAColdFileAreReadOnThePool) {
  on_.disk.set_cold(true);
  EXPECT_FALSE(fetch()->bytes.empty()) << "a plain fetch near the log end reads no file";
  query_.lists_batches = true;
  const auto requester = fetch();
  EXPECT_TRUE(requester->bytes.empty());
  run();
  EXPECT_EQ(requester->batches.at(0).size(), 3u);
}

TEST(BatchBoundaries, TheListEndsBeforeADamagedHeader) {
  std::vector<uint8_t> bytes = leader_batches(0, 2, 0);
  SourceRecords records;
  bytes[bytes.size() / 2 + 8] = 0xff;  // a negative length
  records.copy_from(bytes);
  EXPECT_EQ(find_batch_boundaries(records)->size(), 1u);
  bytes[16] = 9;  // an unknown magic
  records.copy_from(bytes);
  EXPECT_EQ(find_batch_boundaries(records).code(), ErrorCode::CORRUPT_MESSAGE);
}

TEST_F(FetchReaderTest, AtTheTimeoutAFetchReturnsThePartitionsThatAreRead) {
  source_->cold_partitions = 2;
  source_->before_read = [this](const SourceRead& read) {
    if (read.partition.name().partition.value == 1) on_.loop.advance(query_.cold_read_timeout);
  };
  const auto requester = fetch_and_run();
  EXPECT_EQ(requester->bytes, (Sizes{3 * batch_, 0}));
  EXPECT_EQ(requester->errors[1], ErrorCode::NONE);
}

TEST_F(FetchReaderTest, RepeatedFetchesTakeNoFurtherThreadWhileADiskHangs) {
  source_->cold_partitions = 2;
  source_->before_read = [this](const SourceRead&) {
    on_.loop.advance(query_.cold_read_timeout);
    EXPECT_EQ(fetch()->bytes, (Sizes{0, 0}));
    EXPECT_EQ(read_threads_.waiting(), 0u);
    EXPECT_FALSE(log_.contains("too many such reads"));
  };
  EXPECT_EQ(fetch_and_run()->bytes, (Sizes{0, 0}));
  source_->before_read = nullptr;
  EXPECT_EQ(fetch_and_run()->bytes, (Sizes{3 * batch_, 3 * batch_}));
}

TEST_F(FetchReaderTest, AReadThatIsStillQueuedAtTheTimeoutIsSkipped) {
  source_->cold_partitions = 2;
  const auto requester = fetch();
  on_.loop.advance(query_.cold_read_timeout);
  EXPECT_EQ(requester->bytes, (Sizes{0, 0}));
  run();
  EXPECT_EQ(source_->reads, 0);
}

TEST_F(FetchReaderTest, ARejectedFetchWaitsForItsDeadlineSoThatTheClientDoesNotSpin) {
  source_->cold_partitions = 2;
  query_.deadline = on_.loop.now() + Duration::millis(500);
  const auto accepted = fetch(), rejected = fetch();
  EXPECT_EQ(read_threads_.waiting(), 1u);
  on_.loop.advance(Duration::millis(499));
  EXPECT_TRUE(rejected->bytes.empty());
  on_.loop.advance(Duration::millis(1));
  EXPECT_EQ(rejected->bytes, (Sizes{0, 0}));
  run();
  EXPECT_EQ(accepted->bytes, (Sizes{3 * batch_, 3 * batch_}));
  EXPECT_EQ(fetch_and_run()->bytes, accepted->bytes) << "the pool has room again";
}

TEST_F(FetchReaderTest, AFailingSourceFailsOnlyItsPartition) {
  source_->cold_partitions = 1;
  source_->error = ErrorCode::KAFKA_STORAGE_ERROR;
  const auto requester = fetch_and_run();
  EXPECT_EQ(requester->errors, (std::vector{ErrorCode::KAFKA_STORAGE_ERROR, ErrorCode::NONE}));
  EXPECT_EQ(requester->bytes, (Sizes{0, 3 * batch_}));
}

TEST_F(FetchReaderTest, ASegmentThatIsReplacedDuringAColdReadDoesNotResetTheConsumer) {
  source_->cold_partitions = 1;
  source_->error = ErrorCode::OFFSET_OUT_OF_RANGE;
  EXPECT_EQ(fetch_and_run()->errors[0], ErrorCode::NONE);
}

TEST_F(FetchReaderTest, LeadershipIsCheckedAgainAfterAColdRead) {
  source_->cold_partitions = 1;
  const auto requester = fetch();
  ASSERT_EQ(on_.become(kTwo, 1, {kOne, kTwo}), ErrorCode::NONE);
  run();
  ASSERT_EQ(requester->bytes, (Sizes{0, 3 * batch_}));
  EXPECT_EQ(requester->errors[0], ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

TEST_F(FetchReaderTest, RecordsThatArriveDuringAColdReadCountTowardsTheMinimum) {
  source_->cold_partitions = 1;
  query_.bytes_min = 7 * batch_;
  query_.deadline = on_.loop.now() + Duration::seconds(10);
  const auto requester = fetch();
  append(0);
  run();
  EXPECT_EQ(requester->bytes, (Sizes{4 * batch_, 3 * batch_}));
}

TEST_F(FetchReaderTest, ACancelledFetchReleasesItsRequesterWhileTheReadHangs) {
  source_->cold_partitions = 2;
  const auto requester = fetch();
  pending_.lock()->cancel();
  EXPECT_EQ(requester.use_count(), 1);
  run();
  EXPECT_EQ(source_->reads, 0);
  EXPECT_TRUE(requester->bytes.empty());
}

TEST_F(FetchReaderTest, OffsetsBelowTheStartOfASourceGoToTheNextOne) {
  source_->start = Offset(2);
  const ScriptedSource& archive = add_source();
  EXPECT_EQ(fetch(1)->bytes, (Sizes{2 * batch_, 2 * batch_}));
  EXPECT_EQ(std::pair(source_->reads, archive.reads), std::pair(0, 2));
  EXPECT_EQ(fetch(2)->bytes, (Sizes{batch_, batch_}));
  EXPECT_EQ(std::pair(source_->reads, archive.reads), std::pair(2, 2));
}

}  // namespace
}  // namespace quokka::testing
