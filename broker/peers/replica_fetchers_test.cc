#include "broker/peers/replica_fetchers.h"

#include <gtest/gtest.h>

#include <random>
#include <set>

#include "broker/disk/testing/holding_loop.h"
#include "broker/peers/testing/scripted_leader.h"
#include "broker/replica/testing/partition_for_test.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"

namespace quokka::replica_fetchers_test {
namespace {

using testing::kOne;
using testing::kPartition;
using testing::kThree;
using testing::kTwo;
using testing::leader_batches;

constexpr Duration kBackoff = Duration::millis(1000);

// Broker 1 fetches from broker 2, which the test plays.
class ReplicaFetchersTest : public ::testing::Test {
 protected:
  using Wish = FetchRequest::FetchTopic::FetchPartition;
  using Topic = FetchResponse::FetchableTopicResponse;

  // What the leader says of one partition.
  struct Told {
    int32_t index = 0;
    ErrorCode error = ErrorCode::NONE;
    std::vector<uint8_t> records{};
    int64_t high_watermark = 0;
    int64_t log_start = 0;
    std::optional<EpochEnd> diverging{};
    TopicId topic_id{};  // zero: the broker's
  };

  ReplicaFetchersTest() {
    know_leader(true);
    make_fetchers({});
  }
  void make_fetchers(InterBrokerVersions versions) {
    ReplicaFetchers::Settings settings;
    settings.self = kOne;
    settings.versions = versions;
    settings.link.listener = "PLAINTEXT";
    settings.link.client_id = "broker-1-fetcher";
    settings.backoff = kBackoff;
    fetchers_ = std::make_unique<ReplicaFetchers>(settings, ReplicaFetchers::Ports{{{fetcher_loop_, leader_}}, broker_.pool, view_, broker_epoch_, throttle_,
                                                                                   broker_.metrics});
  }

  void know_leader(bool known, bool has_heartbeats = false) {
    ClusterUpdate update;
    update.brokers = {{kOne, {}, {}}};
    if (known) update.brokers.push_back({kTwo, {{"PLAINTEXT", "leader", 9092, 0}}, {}});
    update.brokers.back().has_heartbeats = has_heartbeats;
    view_.apply(update);
  }
  void follow(int32_t epoch, std::vector<int32_t> indexes = {0}) {
    for (const int32_t index : indexes) {
      ASSERT_EQ(broker_.become(kTwo, epoch, {kTwo}, true, index), ErrorCode::NONE);
      fetchers_->follow(broker_.partition(index), kTwo);
    }
    broker_.run();
  }
  std::vector<int32_t> wished(const FetchRequest& request) {
    std::vector<int32_t> indexes;
    for (const auto& topic : request.topics) {
      for (const Wish& wish : topic.partitions) indexes.push_back(wish.partition.value);
    }
    return indexes;
  }
  std::vector<int32_t> forgotten(const FetchRequest& request) {
    std::vector<int32_t> indexes;
    for (const auto& topic : request.forgotten_topics_data) {
      for (const PartitionIndex index : topic.partitions) indexes.push_back(index.value);
    }
    return indexes;
  }
  void answer(const std::vector<Told>& all, int32_t session_id = 77) {
    answer_only(all, session_id);
    broker_.run();
  }
  // What the answer sets off on the pool does not run yet.
  void answer_only(const std::vector<Told>& all, int32_t session_id = 77) {
    std::vector<Topic::PartitionData> partitions;
    std::vector<Topic> topics;
    partitions.reserve(all.size());
    for (const Told& told : all) {
      Topic::PartitionData& data = partitions.emplace_back();
      data.partition_index = PartitionIndex(told.index);
      data.error_code = told.error;
      data.high_watermark = Offset(told.high_watermark);
      data.log_start_offset = Offset(told.log_start);
      data.records.bytes = Bytes(told.records);
      if (told.diverging) data.diverging_epoch = {told.diverging->epoch.value, told.diverging->end_offset};
      Topic topic;
      topic.topic = kPartition.topic;
      topic.topic_id = told.topic_id.is_zero() ? broker_.topic_id : told.topic_id;
      topic.partitions = Array<Topic::PartitionData>(&data, 1);
      topics.push_back(topic);
    }
    FetchResponse response;
    response.session_id = session_id;
    response.responses = topics;
    leader_.answer(response);
  }
  // A number of fetchers with which partition 0 has another one than with a single fetcher.
  int32_t another_number() {
    int32_t fetchers = 2;
    while (ReplicaFetchers::fetcher_of(kPartition, fetchers) == 0) ++fetchers;
    return fetchers;
  }
  void answer_error(ErrorCode error) {
    FetchResponse response;
    response.error_code = error;
    leader_.answer(response);
    broker_.run();
  }
  void answer_offset(int64_t timestamp, int64_t offset) {
    const auto request = leader_.expect<ListOffsetsRequest>();
    ASSERT_EQ(request.topics[0].partitions[0].timestamp, timestamp);
    std::vector<ListOffsetsResponse::ListOffsetsTopicResponse::ListOffsetsPartitionResponse> partitions(1);
    partitions[0].offset = Offset(offset);
    std::vector<ListOffsetsResponse::ListOffsetsTopicResponse> topics(1);
    topics[0].name = kPartition.topic;
    topics[0].partitions = partitions;
    ListOffsetsResponse response;
    response.topics = topics;
    leader_.answer(response);
    broker_.run();
  }
  FetchRequest expect() { return leader_.expect<FetchRequest>(); }
  void advance(Duration span) {
    broker_.loop.advance(span);
    broker_.run();
  }

  testing::ReplicasOnMemory broker_{{}, {"/data", "/second"}};
  HoldingLoop fetcher_loop_{broker_.loop};
  testing::ScriptedLeader leader_{broker_.loop};
  ViewHolder view_;
  std::atomic<int64_t> broker_epoch_{55};
  ConfigSources sources_;
  TopicConfigs topic_configs_{sources_};
  ReplicationThrottle throttle_{{ReplicaSide::follower, kOne, 2, Duration::seconds(1)}, topic_configs_};
  std::unique_ptr<ReplicaFetchers> fetchers_;
};

TEST_F(ReplicaFetchersTest, PartitionsOfOtherDisksGoOnWhileOneDiskBlocks) {
  follow(3, {0, 1, 2});
  const DirectoryHealthPtr blocked = broker_.partition(0)->log()->health();
  ASSERT_EQ(broker_.partition(2)->log()->health(), blocked);
  (void)expect();
  fetcher_loop_.block(blocked.get());
  answer({{.index = 0, .records = leader_batches(0, 1, 3)}, {.index = 1, .records = leader_batches(0, 1, 3)}});
  advance(Duration::millis(100));
  const FetchRequest without = expect();
  EXPECT_EQ(wished(without), std::vector<int32_t>{1});
  EXPECT_EQ(forgotten(without), std::vector<int32_t>{0});

  answer({{.index = 1, .records = leader_batches(1, 1, 3)}, {.index = 2, .records = leader_batches(0, 1, 3)}});
  EXPECT_EQ(forgotten(expect()), std::vector<int32_t>{2}) << "it does not wait for the blocked disk again";
  EXPECT_EQ(fetcher_loop_.held(), 1u) << "the records of partition 2 are not kept";

  fetcher_loop_.unblock();
  broker_.run();
  answer({});
  const FetchRequest again = expect();
  ASSERT_EQ(wished(again), (std::vector<int32_t>{0, 2}));
  EXPECT_EQ(again.topics[0].partitions[0].fetch_offset, Offset(1));
  EXPECT_EQ(again.topics[0].partitions[1].fetch_offset, Offset(0));
}

TEST_F(ReplicaFetchersTest, ASessionNamesPartitionsOnceAndThenWhatChanged) {
  follow(3, {0, 1});
  const FetchRequest first = expect();
  EXPECT_EQ(leader_.version(), 17);
  EXPECT_EQ(first.session_id, 0);
  EXPECT_EQ(first.session_epoch, 0);
  EXPECT_EQ(first.replica_state.replica_id, kOne);
  EXPECT_EQ(first.replica_state.replica_epoch, BrokerEpoch(55)) << "a leader tells lives of a broker apart by it (KIP-903)";
  ASSERT_EQ(first.topics.size(), 1u);
  EXPECT_EQ(first.topics[0].topic_id, broker_.topic_id);
  ASSERT_EQ(wished(first), (std::vector<int32_t>{0, 1}));
  EXPECT_EQ(first.topics[0].partitions[0].current_leader_epoch, LeaderEpoch(3));
  EXPECT_EQ(first.topics[0].partitions[0].fetch_offset, Offset(0));
  EXPECT_EQ(first.topics[0].partitions[0].last_fetched_epoch, LeaderEpoch(-1));

  answer({{.index = 0, .records = leader_batches(0, 2, 3), .high_watermark = 1}, {.index = 1}});
  EXPECT_EQ(broker_.log_end(), Offset(2));
  EXPECT_EQ(broker_.high_watermark(), Offset(1));
  const FetchRequest second = expect();
  EXPECT_EQ(second.session_id, 77);
  EXPECT_EQ(second.session_epoch, 1);
  ASSERT_EQ(wished(second), std::vector<int32_t>{0});
  EXPECT_EQ(second.topics[0].partitions[0].fetch_offset, Offset(2));
  EXPECT_EQ(second.topics[0].partitions[0].last_fetched_epoch, LeaderEpoch(3));

  answer({});
  EXPECT_EQ(expect().session_epoch, 2);
  EXPECT_TRUE(wished(expect()).empty());
  EXPECT_EQ(leader_.unanswered(), 1u) << "one fetch in flight";
}

TEST_F(ReplicaFetchersTest, ADiscardedHighWatermarkIsFetchedAgainInANewSession) {
  follow(3, {0, 1});
  answer({{.index = 0, .records = leader_batches(0, 2, 3)}, {.index = 1}});
  follow(4, {0});
  answer({{.index = 0, .high_watermark = 2}});
  EXPECT_EQ(broker_.high_watermark(), Offset(0)) << "the response is of the old leader epoch";
  const FetchRequest full = expect();
  EXPECT_EQ(full.session_epoch, 0);
  EXPECT_EQ(full.session_id, 77) << "the leader closes the old session";
  EXPECT_EQ(wished(full), (std::vector<int32_t>{0, 1}));

  answer({{.index = 0, .high_watermark = 2}, {.index = 1}}, 78);
  EXPECT_EQ(broker_.high_watermark(), Offset(2));
  EXPECT_EQ(expect().session_id, 78);
  EXPECT_EQ(expect().session_epoch, 1);
}

TEST_F(ReplicaFetchersTest, TheSessionIsKeptIfNoReplicaNeedsTheDiscardedOffsets) {
  follow(3, {0, 1});
  follow(4, {0});
  fetchers_->unfollow(broker_.partition(1)->name());
  broker_.run();
  answer({{.index = 0}, {.index = 1, .high_watermark = 2}});
  EXPECT_EQ(expect().session_epoch, 1);
  EXPECT_EQ(forgotten(expect()), std::vector<int32_t>{1});
}

TEST_F(ReplicaFetchersTest, TheHighWatermarkOfADivergingResponseIsFetchedAgain) {
  follow(3);
  answer({{.records = leader_batches(0, 4, 3), .high_watermark = 1}});
  answer({{.high_watermark = 2, .diverging = EpochEnd{LeaderEpoch(3), Offset(2)}}});
  EXPECT_EQ(broker_.log_end(), Offset(2));
  EXPECT_EQ(expect().session_epoch, 0);
}

TEST_F(ReplicaFetchersTest, NewPartitionsInterruptAnIdleFetchOnceAndKeepTheSession) {
  know_leader(true, true);
  follow(3, {0});
  answer({{.index = 0}});
  follow(3, {1});
  follow(3, {2});
  ASSERT_EQ(leader_.unanswered(), 2u);
  answer({});
  const FetchRequest interruption = expect();
  EXPECT_EQ(interruption.replica_id, kOne);
  EXPECT_EQ(interruption.max_wait_ms, 0);
  EXPECT_EQ(interruption.session_id, 0);
  EXPECT_EQ(interruption.session_epoch, -1);
  answer({}, 0);
  EXPECT_EQ(expect().session_id, 77);
  EXPECT_EQ(wished(expect()), (std::vector<int32_t>{1, 2}));
  EXPECT_EQ(leader_.unanswered(), 1u);
  EXPECT_EQ(leader_.connections(), 1u);
}

TEST_F(ReplicaFetchersTest, NeitherAShortFetchNorOneFromKafkaIsInterrupted) {
  follow(3, {0});
  follow(3, {1});
  EXPECT_EQ(leader_.unanswered(), 1u);
  know_leader(true, true);
  answer({{.index = 0, .records = leader_batches(0, 1, 3)}});
  follow(3, {2});
  EXPECT_EQ(leader_.unanswered(), 1u);
}

TEST_F(ReplicaFetchersTest, OnlyALeaderThatCanBeInterruptedMayHoldAnIdleFetch) {
  follow(3, {0, 1});
  EXPECT_EQ(expect().idle_wait_ms, 0);
  know_leader(true, true);
  answer({{.index = 0}, {.index = 1}});
  EXPECT_EQ(expect().idle_wait_ms, 15'000);
  EXPECT_EQ(expect().max_wait_ms, 500);
  answer({{.index = 0, .records = leader_batches(0, 1, 3)}});
  EXPECT_EQ(expect().idle_wait_ms, 20) << "the high watermark is still to come";
  answer({{.index = 1, .error = ErrorCode::KAFKA_STORAGE_ERROR}});
  EXPECT_EQ(expect().idle_wait_ms, 500) << "a partition is left out";
}

TEST_F(ReplicaFetchersTest, InALargeClusterAnIdleFetchOutlastsTheSocketTimeout) {
  know_leader(true, true);
  ClusterUpdate update;
  update.brokers = view_.get()->brokers();
  for (int32_t id = 3; id <= 300; ++id) update.brokers.push_back({BrokerId(id), {}, {}});
  view_.apply(update);
  follow(3, {0});
  EXPECT_EQ(expect().idle_wait_ms, 60'000);
  broker_.loop.advance(Duration::seconds(61));
  answer({{.index = 0}});
  EXPECT_EQ(expect().session_id, 77) << "the response has arrived on the same connection";
}

TEST_F(ReplicaFetchersTest, AnIdleFetchIsInterruptedEvenIfKafkaHasBecomeTheController) {
  know_leader(true, true);
  follow(3, {0});
  ASSERT_GT(expect().idle_wait_ms, 0);
  know_leader(true, false);
  follow(3, {1});
  EXPECT_EQ(leader_.unanswered(), 2u);
}

TEST_F(ReplicaFetchersTest, TheEndOfEachRestInterruptsAnIdleFetch) {
  know_leader(true, true);
  follow(3, {0, 1, 2});
  answer({{.index = 0, .error = ErrorCode::UNKNOWN_LEADER_EPOCH}, {.index = 1, .error = ErrorCode::KAFKA_STORAGE_ERROR}, {.index = 2}});
  for (const int32_t index : {0, 1}) {
    advance(index == 0 ? Duration::millis(20) : kBackoff);
    ASSERT_EQ(leader_.unanswered(), 2u);
    answer({});
    answer({}, 0);
    EXPECT_EQ(wished(expect()), std::vector<int32_t>{index});
  }
}

TEST_F(ReplicaFetchersTest, NoBackoffDelaysTheFirstReconnectOrALeaderThatHasReturned) {
  follow(3);
  leader_.hang_up();
  advance(Duration::millis(20));
  ASSERT_EQ(leader_.unanswered(), 1u);
  leader_.refuse = true;
  leader_.hang_up();
  advance(Duration::seconds(10));
  leader_.refuse = false;
  follow(4);
  EXPECT_EQ(leader_.unanswered(), 1u);
}

TEST_F(ReplicaFetchersTest, FetchesAreShortWhileTheBalancerChangesLeaders) {
  throttle_.set_balancer_limit(1000);
  follow(3, {0});
  EXPECT_EQ(expect().max_wait_ms, 10);
  throttle_.set_balancer_limit(0);
  answer({});
  EXPECT_GT(expect().max_wait_ms, 100);
}

TEST_F(ReplicaFetchersTest, TheFetchAfterRecordsWaitsBrieflySoThatTheHighWatermarkArrivesSoon) {
  follow(3, {0});
  const int32_t idle_wait_ms = expect().max_wait_ms;
  answer({{.index = 0, .records = leader_batches(0, 2, 3), .high_watermark = 0}});
  EXPECT_LE(expect().max_wait_ms, 20);
  answer({{.index = 0, .high_watermark = 2}});
  EXPECT_EQ(broker_.high_watermark(), Offset(2));
  EXPECT_EQ(expect().max_wait_ms, idle_wait_ms);
  EXPECT_GT(idle_wait_ms, 20);
}

// H33: the leader would take what this replica has for what another broker of its id has.
TEST_F(ReplicaFetchersTest, H33WithoutRegistrationNothingIsFetched) {
  follow(3);
  broker_epoch_ = -1;
  answer({{.index = 0}});
  advance(Duration::seconds(5));
  EXPECT_EQ(leader_.unanswered(), 0u);
  broker_epoch_ = 60;
  advance(Duration::millis(100));
  EXPECT_EQ(expect().replica_state.replica_epoch, BrokerEpoch(60));
}

TEST_F(ReplicaFetchersTest, AStoppedPartitionIsForgotten) {
  follow(3, {0, 1});
  answer({{.index = 0}, {.index = 1}});
  fetchers_->unfollow({kPartition.topic, PartitionIndex(1)});
  broker_.run();
  answer({});
  EXPECT_EQ(forgotten(expect()), std::vector<int32_t>{1});
  answer({});
  EXPECT_TRUE(forgotten(expect()).empty()) << "told once";
}

TEST_F(ReplicaFetchersTest, APartitionInTroubleRestsAndDoesNotHoldUpTheOthers) {
  follow(3, {0, 1});
  answer({{.index = 0, .error = ErrorCode::KAFKA_STORAGE_ERROR}, {.index = 1, .records = leader_batches(0, 1, 3)}});
  EXPECT_EQ(forgotten(expect()), std::vector<int32_t>{0});
  EXPECT_EQ(wished(expect()), std::vector<int32_t>{1});
  answer({{.index = 1, .records = leader_batches(1, 1, 3)}});
  EXPECT_EQ(broker_.partition(1)->state().log_end, Offset(2));
  advance(kBackoff);
  answer({});
  EXPECT_EQ(wished(expect()), std::vector<int32_t>{0}) << "it had its rest";
}

TEST_F(ReplicaFetchersTest, AFetcherWhosePartitionsAllRestWakesForTheLastOfThemToo) {
  follow(3, {0, 1});
  answer({{.index = 0, .error = ErrorCode::KAFKA_STORAGE_ERROR}, {.index = 1}});
  advance(Duration::millis(600));
  answer({{.index = 1, .error = ErrorCode::KAFKA_STORAGE_ERROR}});
  EXPECT_EQ(leader_.unanswered(), 0u) << "both rest";
  advance(Duration::millis(400));
  ASSERT_EQ(leader_.unanswered(), 1u);
  EXPECT_EQ(wished(expect()), std::vector<int32_t>{0});
  answer({{.index = 0, .error = ErrorCode::KAFKA_STORAGE_ERROR}});
  // The timer of that rest is not the last one that is needed: 1 rests, too.
  advance(kBackoff);
  ASSERT_EQ(leader_.unanswered(), 1u);
  EXPECT_EQ(wished(expect()).back(), 1);
  answer({{.index = 1, .error = ErrorCode::KAFKA_STORAGE_ERROR}});
  if (leader_.unanswered() > 0) answer({{.index = 0, .error = ErrorCode::KAFKA_STORAGE_ERROR}});
  advance(kBackoff);
  ASSERT_EQ(leader_.unanswered(), 1u);
  EXPECT_EQ(wished(expect()).front(), 0);
}

TEST_F(ReplicaFetchersTest, AThrottledPartitionIsLeftOutWhileTheRateIsAboveTheLimitAndDoesNotHoldUpTheOthers) {
  topic_configs_.set(kPartition.topic, {{"follower.replication.throttled.replicas", "0:1"}});
  throttle_.set_limit(10);
  follow(3, {0, 1});
  answer({{.index = 0, .records = leader_batches(0, 4, 3), .high_watermark = 9}, {.index = 1, .records = leader_batches(0, 4, 3), .high_watermark = 9}});
  EXPECT_EQ(forgotten(expect()), std::vector<int32_t>{0});
  EXPECT_EQ(wished(expect()), std::vector<int32_t>{1});
  answer({{.index = 1, .records = leader_batches(4, 1, 3), .high_watermark = 9}});
  EXPECT_EQ(wished(expect()), std::vector<int32_t>{1}) << "that one goes on";
  advance(Duration::seconds(2));
  answer({});
  EXPECT_EQ(wished(expect()), std::vector<int32_t>{0}) << "the rate has fallen";
}

TEST_F(ReplicaFetchersTest, PartitionsThatAreBehindAreLeftOutTogetherWhicheverBroughtTheRateAboveTheLimit) {
  topic_configs_.set(kPartition.topic, {{"follower.replication.throttled.replicas", "*"}});
  throttle_.set_limit(10);
  follow(3, {0, 1});
  answer({{.index = 0, .high_watermark = 9}, {.index = 1, .high_watermark = 9}});
  EXPECT_TRUE(forgotten(expect()).empty());
  answer({});
  answer({{.index = 0, .records = leader_batches(0, 4, 3), .high_watermark = 9}});
  EXPECT_EQ(leader_.unanswered(), 0u) << "the leader would send records of the other one";
}

TEST_F(ReplicaFetchersTest, AThrottledPartitionThatHasCaughtUpIsCopiedOn) {
  topic_configs_.set(kPartition.topic, {{"follower.replication.throttled.replicas", "*"}});
  throttle_.set_limit(10);
  follow(3);
  answer({{.records = leader_batches(0, 4, 3), .high_watermark = 4}});
  EXPECT_EQ(wished(expect()), std::vector<int32_t>{0}) << "or it would fall out of the in-sync set";
  answer({});
  EXPECT_EQ(leader_.unanswered(), 1u);
}

TEST_F(ReplicaFetchersTest, AFetcherWhosePartitionsAreAllThrottledAsksAgainWhenTheRateHasFallen) {
  topic_configs_.set(kPartition.topic, {{"follower.replication.throttled.replicas", "*"}});
  throttle_.set_limit(10);
  follow(3);
  answer({{.records = leader_batches(0, 4, 3), .high_watermark = 9}});
  EXPECT_EQ(leader_.unanswered(), 0u);
  advance(kBackoff);
  EXPECT_EQ(leader_.unanswered(), 0u);
  advance(kBackoff);
  EXPECT_EQ(leader_.unanswered(), 1u);
}

TEST_F(ReplicaFetchersTest, H9ADivergingAnswerTruncatesAndItsHighWatermarkIsNotUsed) {
  follow(3);
  answer({{.records = leader_batches(0, 4, 3)}});
  follow(6);
  answer({});  // of the fetch of before
  ASSERT_EQ(wished(expect()), std::vector<int32_t>{0});
  answer({{.high_watermark = 4, .diverging = EpochEnd{LeaderEpoch(3), Offset(2)}}});
  EXPECT_EQ(broker_.log_end(), Offset(2));
  EXPECT_EQ(broker_.high_watermark(), Offset(0));
  const FetchRequest again = expect();
  ASSERT_EQ(wished(again), std::vector<int32_t>{0});
  EXPECT_EQ(again.topics[0].partitions[0].fetch_offset, Offset(2));
}

TEST_F(ReplicaFetchersTest, OnlyWhatIsCutIsLogged) {
  follow(3);
  answer({{.records = leader_batches(0, 4, 3)}});
  LogCapture log;
  answer({{.diverging = EpochEnd{LeaderEpoch(3), Offset(9)}}});
  EXPECT_EQ(broker_.log_end(), Offset(4));
  EXPECT_FALSE(log.contains("Truncated"));
  answer({{.diverging = EpochEnd{LeaderEpoch(3), Offset(2)}}});
  EXPECT_TRUE(log.contains("from offset 4 to 2: its log diverges"));
}

TEST_F(ReplicaFetchersTest, H7AnAnswerToAFetchOfAnotherEpochIsDropped) {
  follow(3);
  expect();
  follow(4);
  answer({{.records = leader_batches(0, 4, 3), .high_watermark = 4}});
  EXPECT_EQ(broker_.log_end(), Offset(0));
  EXPECT_EQ(expect().topics[0].partitions[0].current_leader_epoch, LeaderEpoch(4));
  // The same for what was said to be wrong under the older epoch: it does not rest.
  follow(5);
  answer({{.error = ErrorCode::FENCED_LEADER_EPOCH}});
  ASSERT_EQ(leader_.unanswered(), 1u);
  EXPECT_EQ(expect().topics[0].partitions[0].current_leader_epoch, LeaderEpoch(5));
}

TEST_F(ReplicaFetchersTest, H21OutOfRangeAsksWhereTheLeadersLogLies) {
  follow(3);
  answer({{.records = leader_batches(0, 4, 3)}});
  answer({{.error = ErrorCode::OFFSET_OUT_OF_RANGE}});
  answer_offset(-1, 90);
  answer_offset(-2, 40);
  EXPECT_EQ(broker_.log_end(), Offset(40));
  EXPECT_EQ(broker_.partition()->state().log_start, Offset(40));
  EXPECT_EQ(expect().topics[0].partitions[0].fetch_offset, Offset(40));
}

TEST_F(ReplicaFetchersTest, ALogThatBeginsInsideABatchIsFollowed) {
  follow(3);
  answer({{.error = ErrorCode::OFFSET_OUT_OF_RANGE}});
  answer_offset(-1, 20);
  answer_offset(-2, 7);
  ASSERT_EQ(expect().topics[0].partitions[0].fetch_offset, Offset(7));
  answer({{.records = leader_batches(5, 3, 3, 5), .high_watermark = 20, .log_start = 7}});
  EXPECT_EQ(broker_.log_end(), Offset(20));
  EXPECT_EQ(broker_.partition()->state().log_start, Offset(7));
  EXPECT_EQ(expect().topics[0].partitions[0].fetch_offset, Offset(20));
}

TEST_F(ReplicaFetchersTest, ALostSessionBeginsAnewAtOnceALostConnectionAfterAWhile) {
  follow(3);
  answer({{.records = leader_batches(0, 1, 3)}});
  answer_error(ErrorCode::FETCH_SESSION_ID_NOT_FOUND);
  ASSERT_EQ(leader_.unanswered(), 1u);
  EXPECT_EQ(expect().session_id, 0);
  EXPECT_EQ(wished(expect()), std::vector<int32_t>{0});
  answer({});
  leader_.hang_up();
  EXPECT_EQ(leader_.unanswered(), 0u);
  advance(kBackoff);
  ASSERT_EQ(leader_.unanswered(), 1u);
  EXPECT_EQ(expect().session_id, 77) << "the leader closes the session in which a late copy could run";
  EXPECT_EQ(expect().session_epoch, 0);
  EXPECT_EQ(expect().topics[0].partitions[0].fetch_offset, Offset(1));
  EXPECT_EQ(leader_.connections(), 2u);
}

TEST_F(ReplicaFetchersTest, ALeaderThatIsNotKnownYetIsWaitedFor) {
  know_leader(false);
  follow(3);
  EXPECT_EQ(leader_.unanswered(), 0u);
  know_leader(true);
  advance(kBackoff);
  EXPECT_EQ(wished(expect()), std::vector<int32_t>{0});
}

TEST_F(ReplicaFetchersTest, H28WhatIsToldOfADeletedTopicIsNotTakenForItsSuccessor) {
  follow(3);
  answer({{.records = leader_batches(0, 1, 3)}});
  const TopicId old = broker_.topic_id;
  fetchers_->unfollow(kPartition);
  ASSERT_EQ(broker_.table->stop(kPartition, LeaderEpoch(-2), true), ErrorCode::NONE);
  broker_.topic_id = TopicId{8, 9};
  follow(0);
  // The fetch of before is answered: the leader knows the id no more.
  answer({{.error = ErrorCode::UNKNOWN_TOPIC_ID, .topic_id = old}});
  ASSERT_EQ(leader_.unanswered(), 1u) << "the new one does not rest for it";
  const FetchRequest next = expect();
  EXPECT_EQ(next.topics[0].topic_id, broker_.topic_id);
  ASSERT_EQ(next.forgotten_topics_data.size(), 1u);
  EXPECT_EQ(next.forgotten_topics_data[0].topic_id, old);
}

TEST_F(ReplicaFetchersTest, WithFlushMessages1TheNextFetchWaitsForTheDevice) {
  LogConfig durable;
  durable.flush_messages = 1;
  broker_.config = std::make_shared<LogConfig>(durable);
  follow(3, {0, 1});
  leader_.expect<FetchRequest>();
  bool asked_before_sync = false;
  broker_.disk.set_fault([&](const MemoryDisk::Operation& operation) {
    if (operation.name == "sync" && operation.path.ends_with(".log")) asked_before_sync = asked_before_sync || leader_.unanswered() > 0;
    return false;
  });
  answer({{.index = 0, .records = leader_batches(0, 2, 3)}, {.index = 1, .records = leader_batches(0, 1, 3)}});
  EXPECT_FALSE(asked_before_sync) << "to ask from there on is to acknowledge";
  const FetchRequest next = expect();
  ASSERT_EQ(wished(next), (std::vector<int32_t>{0, 1}));
  EXPECT_EQ(next.topics[0].partitions[0].fetch_offset, Offset(2));
}

TEST_F(ReplicaFetchersTest, H7BoundsAskedUnderAnotherEpochCutNothing) {
  follow(3);
  answer({{.records = leader_batches(0, 4, 3), .high_watermark = 4}});
  answer({{.error = ErrorCode::OFFSET_OUT_OF_RANGE, .high_watermark = -1}});
  answer_offset(-1, 2);
  follow(4);  // the same leader, elected anew: where its log was is another matter
  answer_offset(-2, 0);
  broker_.run();
  EXPECT_EQ(broker_.log_end(), Offset(4));
}

TEST_F(ReplicaFetchersTest, BrokersOfOlderReleasesAreAskedInVersionsThatTheyKnow) {
  InterBrokerVersions versions;
  versions.fetch = 14;
  make_fetchers(versions);
  follow(3);
  EXPECT_EQ(expect().replica_id, kOne);
  EXPECT_EQ(leader_.version(), 14);
}

TEST_F(ReplicaFetchersTest, TopicsWithoutIdAreFetchedByNameAndTakeTheBrokerEpochFromNoOther) {
  const TopicId id = std::exchange(broker_.topic_id, TopicId());
  follow(3);
  EXPECT_EQ(expect().topics[0].topic, kPartition.topic);
  EXPECT_EQ(leader_.version(), 12);
  EXPECT_EQ(expect().replica_id, kOne);
  broker_.topic_id = id;
  follow(3, {1});
  ASSERT_EQ(leader_.unanswered(), 2u);
  EXPECT_EQ(leader_.requests()[0].client_id, "broker-1-fetcher-0-by-name");
  EXPECT_EQ(leader_.requests()[1].client_id, "broker-1-fetcher-0");
  answer({{.records = leader_batches(0, 1, 3), .topic_id = id}});
  EXPECT_EQ(leader_.version(), 17);
  EXPECT_EQ(expect().replica_state.replica_epoch, BrokerEpoch(55));
  EXPECT_EQ(wished(expect()), std::vector<int32_t>{1});
}

TEST_F(ReplicaFetchersTest, WhatCannotBeAppendedIsAskedForAgainAfterARest) {
  follow(3);
  std::vector<uint8_t> damaged = leader_batches(0, 1, 3);
  damaged.back() ^= 1;
  answer({{.records = damaged}});
  EXPECT_EQ(broker_.log_end(), Offset(0));
  EXPECT_EQ(leader_.unanswered(), 0u);
  advance(kBackoff);
  answer({{.records = leader_batches(0, 1, 3)}});
  EXPECT_EQ(broker_.log_end(), Offset(1));
}

TEST_F(ReplicaFetchersTest, H7ATruncationEndsBeforeAnotherFetcherGoesOn) {
  follow(3);
  answer({{.records = leader_batches(0, 4, 3)}});
  answer_only({{.diverging = EpochEnd{LeaderEpoch(3), Offset(2)}}});
  fetchers_->resize(another_number());
  broker_.loop.run_ready();
  EXPECT_EQ(leader_.unanswered(), 0u);
  broker_.run();
  ASSERT_EQ(leader_.unanswered(), 1u);
  EXPECT_EQ(expect().topics[0].partitions[0].fetch_offset, Offset(2));
  EXPECT_EQ(leader_.requests().front().connection, 1u) << "the other fetcher's";
}

TEST_F(ReplicaFetchersTest, H1AnotherFetcherDoesNotTruncateWhatWasCopiedUnderThisEpoch) {
  follow(3);
  answer({{.records = leader_batches(0, 4, -1)}});  // as of an old leader, whose batches name no epoch
  fetchers_->resize(another_number());
  broker_.run();
  answer({{.records = leader_batches(4, 1, -1)}});
  EXPECT_EQ(broker_.log_end(), Offset(5));
  ASSERT_EQ(leader_.unanswered(), 1u);
  EXPECT_EQ(expect().topics[0].partitions[0].fetch_offset, Offset(5));
  EXPECT_EQ(leader_.requests().front().connection, 1u) << "the other fetcher's";
}

TEST(FetcherOfPartition, WhatOneBrokerLeadsIsSpread) {
  for (const int32_t brokers : {2, 3, 4}) {
    for (const int32_t fetchers : {2, 3, 4}) {
      std::map<size_t, int> partitions;
      for (int32_t i = 0; i < 24; ++i) ++partitions[ReplicaFetchers::fetcher_of({"t", PartitionIndex(i * brokers)}, fetchers)];
      for (int32_t i = 0; i < fetchers; ++i)
        EXPECT_GT(partitions[static_cast<size_t>(i)], 2) << i << " of " << fetchers << ", " << brokers << " brokers";
    }
  }
}

// The fetchers change their number while all partitions have records to copy. Each answer brings one record of each partition that the request's
// session holds.
class ResizedFetchersTest : public ReplicaFetchersTest {
 protected:
  static constexpr int kPartitions = 12;

  void SetUp() override {
    for (int i = 0; i < kPartitions; ++i) all_.insert(i);
    follow(3, {all_.begin(), all_.end()});
    take_requests();
  }
  // Reads what was sent since the last time, as a leader does.
  void take_requests() {
    for (; taken_ < leader_.unanswered(); ++taken_) {
      const auto& request = leader_.requests()[taken_];
      Arena arena = Arena::for_frame(1 << 16);
      const Result<FetchRequest> fetch = decode<FetchRequest>(request.body, request.version, arena);
      ASSERT_TRUE(fetch.ok());
      std::map<int32_t, int64_t>& session = sessions_[request.connection];
      if (fetch->session_epoch == 0) session.clear();
      for (const int32_t index : forgotten(*fetch)) session.erase(index);
      for (const auto& topic : fetch->topics)
        for (const Wish& wish : topic.partitions) session[wish.partition.value] = wish.fetch_offset.value;
    }
  }
  void answer_oldest() {
    std::vector<Told> told;
    for (const auto& [index, offset] : sessions_[leader_.requests().front().connection])
      told.push_back({.index = index, .records = leader_batches(offset, 1, 3)});
    --taken_;
    answer(told);
    take_requests();
  }
  // By the requests that are not answered.
  std::multiset<int32_t> being_fetched() {
    std::multiset<int32_t> partitions;
    for (const auto& request : leader_.requests())
      for (const auto& [index, offset] : sessions_[request.connection]) partitions.insert(index);
    return partitions;
  }
  // Until each fetcher has had time to pass on what is not its own, and to fetch what it was given.
  void settle() {
    for (int i = 0; i < 40; ++i) answer_oldest();
  }

  std::multiset<int32_t> all_;
  size_t taken_ = 0;                                       // of the requests that are not answered
  std::map<size_t, std::map<int32_t, int64_t>> sessions_;  // by connection: partitions with their fetch offsets
};

TEST_F(ResizedFetchersTest, EachPartitionIsFetchedByOneFetcherAtAnyTime) {
  EXPECT_EQ(leader_.unanswered(), 1u);
  std::mt19937 random(7);
  for (int i = 0; i < 500; ++i) {
    if (random() % 4 == 0) {
      fetchers_->resize(1 + static_cast<int32_t>(random() % 5));
      broker_.run();
      take_requests();
    }
    const std::multiset<int32_t> now = being_fetched();
    for (const int32_t index : now) ASSERT_EQ(now.count(index), 1u) << "partition " << index << " is fetched twice, step " << i;
    answer_oldest();
  }
  for (const int32_t fetchers : {4, 1}) {
    fetchers_->resize(fetchers);
    broker_.run();
    take_requests();
    settle();
    EXPECT_EQ(being_fetched(), all_);
    EXPECT_EQ(leader_.unanswered(), static_cast<size_t>(fetchers));
  }
  for (const int32_t index : all_) EXPECT_GT(broker_.partition(index)->state().log_end, Offset(50)) << index;
}

TEST_F(ResizedFetchersTest, WhatIsFollowedOrNotMeanwhileStaysSo) {
  std::mt19937 random(11);
  std::multiset<int32_t> followed = all_;
  for (int i = 0; i < 500; ++i) {
    const auto index = static_cast<int32_t>(random() % kPartitions);
    const bool runs_between = random() % 2 == 0;
    fetchers_->resize(1 + static_cast<int32_t>(random() % 5));
    if (runs_between) broker_.run();
    if (followed.erase(index) > 0) {
      fetchers_->unfollow({kPartition.topic, PartitionIndex(index)});
    } else {
      fetchers_->follow(broker_.partition(index), kTwo);
      followed.insert(index);
    }
    broker_.run();
    take_requests();
    if (leader_.unanswered() > 0) answer_oldest();
  }
  ASSERT_FALSE(followed.empty());
  settle();
  EXPECT_EQ(being_fetched(), followed);
}

TEST_F(ReplicaFetchersTest, AFollowerThatMissedACompactionOfKafkaCopiesTheLogAgainOnce) {
  LogConfig config;
  config.cleanup_compact = true;
  const LogConfig with_young_records = config;
  config.delete_retention_ms = 0;
  broker_.set_config(config);
  follow(1);
  const auto end_after = [&](int64_t offset, int64_t high_watermark) {
    leader_.expect<FetchRequest>();
    answer({{.records = leader_batches(offset, 1, 1), .high_watermark = high_watermark}});
    return broker_.log_end().value;
  };
  EXPECT_EQ(end_after(2, 3), 3) << "the first copy has gaps";
  EXPECT_EQ(end_after(4, 3), 5) << "the replica may be in the ISR";
  EXPECT_EQ(end_after(5, 10), 6) << "there is no gap";
  know_leader(true, true);
  EXPECT_EQ(end_after(7, 10), 8) << "this leader would report a purge";
  know_leader(true, false);
  broker_.set_config(with_young_records);
  EXPECT_EQ(end_after(9, 20), 10) << "no tombstone can have expired";
  broker_.set_config(config);
  EXPECT_EQ(end_after(11, 20), 0);
  EXPECT_EQ(broker_.strays(), 1u);
  EXPECT_EQ(end_after(9, 10), 10);
  EXPECT_EQ(end_after(10, 20), 11);
}

TEST_F(ReplicaFetchersTest, RecreatedLogsThatCatchUpInOneResponseShareOneWrite) {
  follow(1, {0, 1, 2});  // Partitions 0 and 2 are in /data.
  const auto writes = [&] { return std::ranges::count(broker_.disk.operations(), "/data/quokka-replicas", &MemoryDisk::Operation::to); };
  const auto before = writes();
  ASSERT_EQ(wished(leader_.expect<FetchRequest>()).size(), 3u);
  answer({{.index = 0, .records = leader_batches(0, 1, 1)}, {.index = 2, .records = leader_batches(0, 1, 1)}});
  EXPECT_EQ(writes(), before + 1);
}

}  // namespace
}  // namespace quokka::replica_fetchers_test
