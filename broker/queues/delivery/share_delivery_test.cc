#include "broker/queues/delivery/share_delivery.h"

#include <gtest/gtest.h>

#include "broker/config/group_config.h"
#include "broker/disk/cold_read_pool.h"
#include "broker/fetch/fetch_reader.h"
#include "broker/fetch/segment_source.h"
#include "broker/queues/delivery/dead_letter_writer.h"
#include "broker/queues/delivery/offered_batches.h"
#include "broker/queues/state/testing/memory_share_state_store.h"
#include "broker/quota/replication_throttle.h"
#include "broker/replica/testing/partition_for_test.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/records/batch_builder.h"

namespace quokka::testing {
namespace {

struct HangingDownload final : AwaitedRecords {
  bool park(const FetchWaiterPtr& parked) override {
    waiter = parked;
    return true;
  }
  std::weak_ptr<FetchWaiter> waiter;
};

struct ColdSource final : SegmentSource {
  std::optional<Result<SourceRecords>> try_read(const SourceRead& read) override {
    ++reads;
    if (download && read.partition.name().partition == PartitionIndex(0)) {
      SourceRecords none;
      none.awaited = download;
      none.await_min = Duration::millis(500);
      return none;
    }
    return is_cold ? std::nullopt : SegmentSource::try_read(read);
  }
  std::shared_ptr<HangingDownload> download;  // that partition 0 waits for
  bool is_cold = false;
  int reads = 0;
};

struct RecordedDeadLetters final : DeadLetterWriter {
  void write(DeadLetters letters, Function<void(Status)> done) override {
    all.push_back(std::move(letters));
    done(result);
  }
  std::vector<DeadLetters> all;
  Status result;
};

// Broker 1 leads two empty partitions, whose share state starts at offset 0.
class ShareDeliveryTest : public ::testing::Test {
 protected:
  struct Member {
    std::string id;
    int32_t epoch = 0;
    std::shared_ptr<int> connection = std::make_shared<int>();
    std::optional<ShareResponse> response{};
  };

  void SetUp() override {
    ClusterUpdate update;
    update.brokers = {BrokerView{kOne, {}, std::nullopt}};
    update.topics.push_back({kPartition.topic, on_.topic_id, std::vector<PartitionView>(2)});
    for (const int32_t index : {0, 1}) {
      update.topics[0].partitions.edit(static_cast<size_t>(index)).index = PartitionIndex(index);
      ASSERT_EQ(on_.become(kOne, 0, {kOne}, true, index), ErrorCode::NONE);
      state(index) = {1, LeaderEpoch(), Offset(0), 0, {}};
    }
    view_.apply(update);
    auto source = std::make_unique<ColdSource>();
    source_ = source.get();
    reader_.add_source(std::move(source));
  }

  ShareState& state(int32_t index = 0) {
    return store_.states[{"jobs", on_.topic_id, PartitionIndex(index)}];
  }
  void append(int records, int32_t index = 0) {
    const PartitionPtr partition = on_.partition(index);
    ASSERT_TRUE(append_one(*partition,
                           {to_append(batch_of({.records = records})), partition->leader_epoch()}));
    run();
  }
  // Appends a batch of `span` offsets, of which compaction has left these.
  void append_compacted(int64_t span, const std::vector<int64_t>& deltas) {
    BatchFields fields;
    if (!deltas.empty()) fields.compression.codec = CompressionCodec::GZIP;
    BatchBuilder builder(fields);
    for (const int64_t delta : deltas)
      builder.add_at(Offset(delta), 0, bytes_of("k"), bytes_of("v"));
    builder.set_last_offset(Offset(span - 1));
    ASSERT_TRUE(append_one(*on_.partition(), {to_append(builder.build()), LeaderEpoch(0)}));
    run();
  }
  SharePartitionStatus partition_status() {
    ShareStatus status;
    delivery_.status([&](ShareStatus now) { status = std::move(now); });
    run();
    return status.partitions.at(0);
  }
  ShareRequest request_of(Member& member, std::vector<Acknowledgement> acknowledgements = {}) {
    ShareRequest request;
    request.group = "jobs";
    request.member = member.id;
    request.session_epoch = member.epoch++;
    request.is_fetch = true;
    request.partitions.push_back({{on_.topic_id, PartitionIndex(0)},
                                  !acknowledgements.empty(),
                                  {},
                                  std::move(acknowledgements)});
    request.limit = {10, false};
    request.bytes_max = 1 << 20;
    request.wait_max = Duration::millis(500);
    request.connection = member.connection;
    request.may_read = [](std::string_view) { return true; };
    return request;
  }
  // Returns what the member has got by the time that nothing is left to run.
  std::string send(Member& member, ShareRequest request) {
    member.response.reset();
    delivery_.handle(std::move(request),
                     [&member](ShareResponse response) { member.response = std::move(response); });
    run();
    return got(member);
  }
  std::string fetch(Member& member) { return send(member, request_of(member)); }
  std::string acknowledge(Member& member, int64_t first, int64_t last,
                          AcknowledgeType type = AcknowledgeType::accept) {
    ShareRequest request = request_of(member, {{Offset(first), Offset(last), type}});
    request.is_fetch = false;
    request.limit = {};
    return send(member, std::move(request));
  }
  // Returns "waiting", or the errors and the ranges as "first-last/delivery count".
  static std::string got(const Member& member) {
    if (!member.response) return "waiting";
    std::string text;
    const auto add = [&](std::string_view word) { (text += text.empty() ? "" : " ") += word; };
    if (!member.response->status) add(name(member.response->status.code()));
    for (const ShareResponse::Part& part : member.response->partitions) {
      if (!part.acknowledged) add(name(part.acknowledged.code()));
      if (!part.fetched) add(name(part.fetched.code()));
      for (const AcquiredRange& range : part.acquired) {
        add(std::to_string(range.first.value) + "-" + std::to_string(range.last.value) + "/" +
            std::to_string(range.delivery_count));
      }
    }
    return text;
  }
  void run() { run_all(read_threads_, on_.loop); }
  void pass(int64_t millis) {
    on_.loop.advance(Duration::millis(millis));
    delivery_.tick();
    run();
  }
  void move_leadership_away_and_back() {
    const int32_t epoch = on_.partition()->leader_epoch().value;
    ASSERT_EQ(on_.become(kOne, epoch + 2, {kOne}), ErrorCode::NONE);
    run();
  }

  LogCapture log_;
  ReplicasOnMemory on_;
  ViewHolder view_;
  TopicConfigs topic_configs_{ConfigSources()};
  ReplicationThrottle throttle_{{ReplicaSide::leader, kOne}, topic_configs_};
  FetchSessions sessions_{{}, on_.random};
  ManualPool read_threads_;
  ColdReadPool cold_reads_{read_threads_, 1};
  FetchReader reader_{kOne, *on_.table, view_, throttle_, sessions_, cold_reads_};
  ColdSource* source_ = nullptr;
  GroupConfig config_;
  GroupConfigs configs_;
  MemoryShareStateStore store_{on_.loop};
  RecordedDeadLetters letters_;
  Member a_{"a"}, b_{"b"};
  ShareDelivery delivery_{
      {&on_.loop}, {*on_.table, view_, reader_, configs_, store_, letters_}, 100};
};

TEST_F(ShareDeliveryTest, AResponseHasAFileSliceOfJustItsBatches) {
  for (int i = 0; i < 3; ++i) append(10);
  EXPECT_EQ(fetch(a_), "0-9/1");
  source_->is_cold = true;
  EXPECT_EQ(fetch(b_), "10-19/1");
  const SourceRecords& records = b_.response->partitions.at(0).records;
  const auto batch = static_cast<int64_t>(batch_of({.records = 10}).size());
  EXPECT_EQ(records.slice.position, batch);
  EXPECT_EQ(records.slice.length, batch);
}

TEST_F(ShareDeliveryTest, APartitionThatWaitsForADownloadDelaysNoOther) {
  source_->download = std::make_shared<HangingDownload>();
  append(10);
  ShareRequest request = request_of(a_);
  request.partitions.push_back({{on_.topic_id, PartitionIndex(1)}, false, {}, {}});
  EXPECT_EQ(send(a_, std::move(request)), "waiting");
  append(3, 1);
  EXPECT_EQ(got(a_), "0-2/1");

  const int reads = source_->reads;
  EXPECT_EQ(fetch(a_), "waiting");
  EXPECT_EQ(source_->reads, reads) << "a partition is not read again during its download";
  std::exchange(source_->download, nullptr)->waiter.lock()->wake();
  run();
  EXPECT_EQ(got(a_), "0-9/1");
}

TEST_F(ShareDeliveryTest, OffsetsThatCompactionHasRemovedAreNeverAcquired) {
  append_compacted(600, {});
  append_compacted(20'000, {9'000, 9'001, 9'005, 15'000});
  EXPECT_EQ(fetch(a_), "9600-9601/1 9605-9605/1");
  EXPECT_EQ(acknowledge(a_, 9'600, 9'601), "");
  EXPECT_EQ(acknowledge(a_, 9'605, 9'605, AcknowledgeType::release), "");
  move_leadership_away_and_back();
  EXPECT_EQ(fetch(b_), "9605-9605/2");
  EXPECT_EQ(acknowledge(b_, 9'605, 9'605), "");
  EXPECT_EQ(fetch(b_), "15600-15600/1");
  EXPECT_EQ(acknowledge(b_, 15'600, 15'600), "");
  EXPECT_EQ(state().start_offset, Offset(20'600));
}

TEST_F(ShareDeliveryTest, TheFourthDeliveryOfACompactedBatchHasHalfOfItsRecords) {
  append_compacted(7, {0, 2, 4, 6});
  state().batches = {{Offset(0), Offset(0), DeliveryState::available, 3}};
  EXPECT_EQ(fetch(a_), "0-0/4 2-2/1");
}

TEST_F(ShareDeliveryTest, ARecordThatCrashingConsumersUseUpIsCountedAndLogged) {
  append(1);
  for (int delivery = 1; delivery <= 5; ++delivery) {
    Member crashing{"c"};
    EXPECT_EQ(fetch(crashing), "0-0/" + std::to_string(delivery));
    crashing.connection.reset();
    pass(0);
  }
  EXPECT_EQ(partition_status().counts.abandoned, 5);
  EXPECT_TRUE(log_.contains("share.delivery.count.limit"));
}

TEST_F(ShareDeliveryTest, ANewBatchWakesOneWaitingMemberInTurn) {
  std::vector<Member> members(50);
  for (size_t i = 0; i < members.size(); ++i) {
    members[i].id = std::to_string(i);
    EXPECT_EQ(fetch(members[i]), "waiting");
  }
  append(10);
  EXPECT_EQ(got(members[0]), "0-9/1");
  EXPECT_EQ(fetch(members[0]), "waiting");
  append(10);
  EXPECT_EQ(got(members[1]), "10-19/1");
  EXPECT_EQ(source_->reads, 2);
  pass(500);
  EXPECT_EQ(got(members[0]), "");
}

TEST_F(ShareDeliveryTest, AFetchWaitsForItsMinimumOfBytesWithoutLockingRecords) {
  append(1);
  ShareRequest request = request_of(a_);
  request.bytes_min = static_cast<int64_t>(batch_of({}).size()) + 1;
  EXPECT_EQ(send(a_, std::move(request)), "waiting");
  EXPECT_EQ(fetch(b_), "0-0/1");
  append(1);
  EXPECT_EQ(got(a_), "waiting");
  append(1);
  EXPECT_EQ(got(a_), "1-2/1");
}

TEST_F(ShareDeliveryTest, FetchesTakeTurnsBetweenPartitions) {
  for (const int32_t index : {0, 0, 1, 1}) append(10, index);
  ShareRequest request = request_of(a_);
  request.partitions.push_back({{on_.topic_id, PartitionIndex(1)}});
  EXPECT_EQ(send(a_, std::move(request)), "0-9/1");
  std::set<PartitionIndex> served;
  for (int i = 0; i < 2; ++i) {
    fetch(a_);
    served.insert(a_.response->partitions.at(0).id.partition);
  }
  EXPECT_EQ(served.size(), 2u);
}

TEST_F(ShareDeliveryTest, AnAcknowledgementIsConfirmedOnlyWhenItIsStored) {
  append(10);
  fetch(a_);
  store_.holds = true;
  EXPECT_EQ(acknowledge(a_, 0, 9), "waiting");
  store_.release();
  run();
  EXPECT_EQ(got(a_), "");
  EXPECT_EQ(state().start_offset, Offset(10));
}

TEST_F(ShareDeliveryTest, AFailedWriteIsRepeatedAndCostsNoDelivery) {
  append(10);
  append(10);
  fetch(a_);
  store_.failure = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  EXPECT_EQ(acknowledge(a_, 5, 9), "COORDINATOR_NOT_AVAILABLE");
  EXPECT_EQ(fetch(b_), "waiting");
  store_.failure = ErrorCode::NONE;
  pass(300);
  EXPECT_EQ(got(b_), "10-19/1");
  EXPECT_EQ(state().batches,
            (std::vector<StateBatch>{{Offset(5), Offset(9), DeliveryState::acknowledged, 1}}));
}

TEST_F(ShareDeliveryTest, AFormerLeaderDeliversNothing) {
  append(10);
  append(10);
  fetch(a_);
  state().leader_epoch = LeaderEpoch(1);
  fetch(a_);
  pass(500);
  EXPECT_EQ(got(a_), "NOT_LEADER_OR_FOLLOWER");
}

TEST_F(ShareDeliveryTest, AWaitingFetchLearnsOfANewLeaderAtOnce) {
  fetch(a_);
  ASSERT_EQ(on_.become(kTwo, 1, {kOne, kTwo}), ErrorCode::NONE);
  run();
  EXPECT_EQ(got(a_), "NOT_LEADER_OR_FOLLOWER");
}

TEST_F(ShareDeliveryTest, LocksSurviveANewEpochOfTheSameLeaderOnly) {
  append(10);
  fetch(a_);
  ASSERT_EQ(on_.become(kOne, 1, {kOne}), ErrorCode::NONE);
  append(10);
  EXPECT_EQ(fetch(a_), "10-19/1");
  EXPECT_EQ(acknowledge(a_, 0, 14), "");
  move_leadership_away_and_back();
  EXPECT_EQ(acknowledge(a_, 15, 19), "INVALID_RECORD_STATE");
  EXPECT_EQ(fetch(b_), "15-19/1");
}

TEST_F(ShareDeliveryTest, TheLatestOffsetIsChosenOnce) {
  state().start_offset = Offset(-1);
  append(10);
  EXPECT_EQ(fetch(a_), "waiting");
  EXPECT_EQ(state().start_offset, Offset(10));
  EXPECT_EQ(partition_status().skipped_at_start, 10);
  pass(500);
  move_leadership_away_and_back();
  append(10);
  EXPECT_EQ(fetch(a_), "10-19/1");
  EXPECT_EQ(partition_status().skipped_at_start, 0) << "another leader may have delivered them";
}

TEST_F(ShareDeliveryTest, AGroupCanStartByDuration) {
  state().start_offset = Offset(-1);
  config_.share_auto_offset_reset = {GroupConfig::OffsetReset::Kind::by_duration, 95};
  configs_.set("jobs", config_);
  append(10);
  pass(100);
  EXPECT_EQ(fetch(a_), "5-9/1");
}

TEST_F(ShareDeliveryTest, RecordsThatReplaceATruncatedTailAreDelivered) {
  append(10);
  move_leadership_away_and_back();
  append(10);
  state() = {1, LeaderEpoch(0), Offset(15), 0, {}};
  EXPECT_EQ(fetch(a_), "10-19/1");
}

TEST_F(ShareDeliveryTest, RecordsThatReplaceATruncatedTailAreDeliveredAfterASecondElection) {
  append(5);
  append(10);
  move_leadership_away_and_back();
  // The leader of epoch 1 had other records from offset 5 on.
  state() = {1, LeaderEpoch(1), Offset(8), 0, {}, "0\n2\n0 0\n1 5\n"};
  EXPECT_EQ(fetch(a_), "5-14/1");
  EXPECT_EQ(state().epoch_history, "0\n2\n0 0\n2 15\n");
}

TEST_F(ShareDeliveryTest, AcknowledgementsBelowATruncationStayValid) {
  append(10);
  move_leadership_away_and_back();
  const StateBatch accepted{Offset(1), Offset(12), DeliveryState::acknowledged, 1};
  state() = {1, LeaderEpoch(1), Offset(0), 12, {accepted}, "0\n2\n0 0\n1 10\n"};
  EXPECT_EQ(fetch(a_), "0-0/1");
}

TEST_F(ShareDeliveryTest, AFetchWithoutRecordsStoresTheEpochHistoryAfterAReset) {
  append(10);
  state() = {2, LeaderEpoch(0), Offset(10), 0, {}};
  EXPECT_EQ(fetch(a_), "waiting");
  EXPECT_EQ(state().epoch_history, "0\n1\n0 0\n");
}

TEST_F(ShareDeliveryTest, TheEpochHistoryIsSentAgainAfterAFailedWrite) {
  EXPECT_EQ(fetch(a_), "waiting");
  store_.failure = ErrorCode::REQUEST_TIMED_OUT;
  append(10);
  ASSERT_EQ(state().epoch_history, "");
  store_.failure = ErrorCode::NONE;
  pass(1000);
  EXPECT_EQ(state().epoch_history, "0\n1\n0 0\n");
}

TEST_F(ShareDeliveryTest, AResetToTheCurrentOffsetDoesNotHideATruncation) {
  append(10);
  move_leadership_away_and_back();
  append(10);
  state() = {2, LeaderEpoch(2), Offset(15), 0, {}, "0\n1\n0 0\n"};
  EXPECT_EQ(fetch(a_), "10-19/1");
}

TEST_F(ShareDeliveryTest, ATruncationIsRememberedIfTheLoadFails) {
  append(10);
  move_leadership_away_and_back();
  append(10);
  state() = {1, LeaderEpoch(0), Offset(15), 0, {}};
  store_.holds = true;
  fetch(a_);
  std::exchange(store_.held, {}).front()();  // the summary
  run();
  store_.failure = ErrorCode::REQUEST_TIMED_OUT;
  store_.failures_take_effect = true;
  store_.release();
  run();
  store_.failure = ErrorCode::NONE;
  pass(300);
  EXPECT_EQ(got(a_), "10-19/1");
}

TEST_F(ShareDeliveryTest, ANewSessionSeesAResetOfTheOffsets) {
  append(10);
  fetch(a_);
  acknowledge(a_, 0, 9);
  move_leadership_away_and_back();
  append(10);
  EXPECT_EQ(fetch(a_), "10-19/1");
  store_.initialize({"jobs", on_.topic_id, PartitionIndex(0)}, 2, Offset(3), [](Status) {});
  EXPECT_EQ(fetch(b_), "3-19/1");
}

TEST_F(ShareDeliveryTest, ExpiredLocksAndThoseOfAClosedConnectionGoToOtherMembers) {
  append(10);
  fetch(a_);
  pass(29'900);
  EXPECT_EQ(fetch(b_), "waiting");
  pass(200);
  EXPECT_EQ(got(b_), "0-9/2");
  EXPECT_EQ(fetch(a_), "waiting");
  b_.connection.reset();
  pass(0);
  EXPECT_EQ(got(a_), "0-9/3");
  EXPECT_EQ(fetch(b_), "SHARE_SESSION_NOT_FOUND");
}

TEST_F(ShareDeliveryTest, AMemberThatLeavesBeforeItsResponseUsesNoDelivery) {
  fetch(a_);
  store_.holds = true;
  append(10);
  delivery_.on_departure("jobs", "a", a_.connection);
  run();
  store_.release();
  run();
  EXPECT_EQ(got(a_), "");
  EXPECT_EQ(fetch(b_), "0-9/1");
}

TEST_F(ShareDeliveryTest, SessionsCheckTheirEpochsAndTheirLimit) {
  append(10);
  fetch(a_);
  a_.epoch = 5;
  EXPECT_EQ(fetch(a_), "INVALID_SHARE_SESSION_EPOCH");
  std::vector<Member> members(100);
  for (size_t i = 0; i < members.size(); ++i) {
    members[i].id = std::to_string(i);
    fetch(members[i]);
  }
  pass(500);
  EXPECT_EQ(got(members[98]), "");
  EXPECT_EQ(got(members[99]), "SHARE_SESSION_LIMIT_REACHED");
  a_.epoch = ShareRequest::kClosingEpoch;
  EXPECT_EQ(acknowledge(a_, 0, 4), "");
  EXPECT_EQ(fetch(b_), "5-9/2");
}

TEST_F(ShareDeliveryTest, ARevokedAclStopsFetchesAndAcknowledgements) {
  append(10);
  append(10);
  fetch(a_);
  ShareRequest request = request_of(a_, {{Offset(0), Offset(9)}});
  request.may_read = [](std::string_view) { return false; };
  EXPECT_EQ(send(a_, std::move(request)), "TOPIC_AUTHORIZATION_FAILED TOPIC_AUTHORIZATION_FAILED");
  EXPECT_EQ(state().start_offset, Offset(0));
}

TEST_F(ShareDeliveryTest, ARejectedRecordWaitsForItsDeadLetter) {
  config_.errors_deadletterqueue_topic_name = "dlq.jobs";
  configs_.set("jobs", config_);
  letters_.result = Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "no such topic"};
  append(10);
  fetch(a_);
  EXPECT_EQ(acknowledge(a_, 0, 9, AcknowledgeType::reject), "");
  EXPECT_EQ(partition_status().dead_letter_error, "no such topic");
  EXPECT_EQ(partition_status().archiving, 10);
  EXPECT_EQ(state().start_offset, Offset(0));
  letters_.result = {};
  pass(1000);
  EXPECT_EQ(letters_.all.size(), 2u);
  EXPECT_EQ(state().start_offset, Offset(10));
}

TEST_F(ShareDeliveryTest, ARecordOfTheDeadLetterTopicGetsNoFurtherDeadLetter) {
  config_.errors_deadletterqueue_topic_name = kPartition.topic;
  configs_.set("jobs", config_);
  append(10);
  fetch(a_);
  acknowledge(a_, 0, 9, AcknowledgeType::reject);
  EXPECT_TRUE(letters_.all.empty());
  EXPECT_EQ(state().start_offset, Offset(10));
}

TEST(OfferedBatches, MarkersAndAbortedBatchesAreNotDeliverable) {
  const ProducerId one(1), two(2);
  SourceRecords records;
  const auto add = [&](ProducerId transaction, bool is_control = false) {
    const Offset offset(10 + static_cast<int64_t>(records.batches.size()));
    records.batches.push_back({offset, offset, 0, 0, transaction, is_control});
  };
  add(one);        // aborted, in a transaction that began before the read
  add(two);        // committed
  add(one, true);  // the abort marker
  add(one);        // committed
  add(two, true);
  add(two);  // aborted
  add(ProducerId());
  records.aborted = {{two, Offset(15)}, {one, Offset(3)}};
  std::string deliverable;
  for (const OfferedBatch& batch : offered_batches(Offset(10), records))
    deliverable += batch.is_deliverable ? 'y' : 'n';
  EXPECT_EQ(deliverable, "nynynny");
}

TEST(OfferedBatches, ACompressedMessageSetCoversTheOffsetsBeforeItsLast) {
  SourceRecords records;
  records.batches.push_back({Offset(9), Offset(9), 0, 0, ProducerId(), false, true});
  EXPECT_EQ(offered_batches(Offset(4), records).at(0).first, Offset(4));
}

}  // namespace
}  // namespace quokka::testing
