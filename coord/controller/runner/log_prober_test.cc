#include "coord/controller/runner/log_prober.h"

#include <gtest/gtest.h>

#include <iterator>
#include <random>
#include <vector>

#include "coord/controller/runner/control_requests.h"
#include "protocol/base/testing/manual_loop.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/wire/reader.h"

namespace quokka::log_prober_test {
namespace {

using Epochs = std::map<Offset, LeaderEpoch>;

// Responds as a Kafka follower does. All its partitions belong to one topic and have the same log.
struct FakeKafka final : Peers {
  void set_brokers(const std::vector<PeerAddress>&) override {}
  void send(BrokerId, ControlRequest request, Answered answered) override {
    ++requests;
    const bool is_fetch = request.api_key == static_cast<int16_t>(ApiKey::FETCH);
    loop.post([body = is_fetch ? fetch(request) : list_offsets(request),
               answered = std::move(answered)]() mutable { answered(bytes_of(body)); });
  }

  std::string list_offsets(const ControlRequest& bytes) const {
    using Topic = ListOffsetsResponse::ListOffsetsTopicResponse;
    Arena arena = Arena::for_frame(bytes.head.size());
    const auto request = decode<ListOffsetsRequest>(bytes_of(bytes.head), bytes.version, arena);
    std::vector<Topic::ListOffsetsPartitionResponse> partitions;
    for (const auto& asked : request->topics[0].partitions) {
      auto& each = partitions.emplace_back();
      each.partition_index = asked.partition_index;
      each.error_code = error;
      each.offset = asked.timestamp == -1 ? end : start;
      each.leader_epoch = role_epoch;
    }
    const std::vector<Topic> topics{{"t", partitions}};
    return control_request(ListOffsetsResponse{0, topics}, bytes.version).head;
  }

  std::string fetch(const ControlRequest& bytes) {
    using Topic = FetchResponse::FetchableTopicResponse;
    Arena arena = Arena::for_frame(bytes.head.size());
    const auto request = decode<FetchRequest>(bytes_of(bytes.head), bytes.version, arena);
    std::vector<Topic::PartitionData> partitions;
    for (const auto& asked : request->topics[0].partitions) {
      auto& each = partitions.emplace_back();
      each.partition_index = asked.partition;
      const LeaderEpoch epoch = asked.last_fetched_epoch;
      const auto later = std::ranges::upper_bound(epochs, epoch, {}, &Epochs::value_type::second);
      if (epochs.empty() || epoch > epochs.rbegin()->second)
        each.error_code = ErrorCode::OFFSET_OUT_OF_RANGE;
      else
        each.diverging_epoch = {(later == epochs.begin() ? epoch : std::prev(later)->second).value,
                                later == epochs.end() ? end : later->first};
    }
    const std::vector<Topic> topics{{"t", {}, partitions}};
    FetchResponse response;
    if (--throttled_fetches >= 0)
      response.throttle_time_ms = 100;
    else
      response.responses = topics;
    return control_request(response, bytes.version).head;
  }

  ManualLoop loop;
  Offset start{0}, end{100};
  Epochs epochs{{Offset(0), LeaderEpoch(3)}};
  LeaderEpoch role_epoch;
  ErrorCode error = ErrorCode::NONE;
  int throttled_fetches = 0;
  int requests = 0;
};

class LogProberTest : public ::testing::Test {
 protected:
  LogProberTest() { state_.leader_epoch = LeaderEpoch(20); }
  ReplicaLog probe() {
    logs_.clear();
    prober_.probe(tp_);
    kafka_.loop.run_ready();
    return logs_.at(tp_);
  }

  const TopicPartition tp_{"t", PartitionIndex(0)};
  FakeKafka kafka_;
  LeaderAndIsr state_;
  bool is_awaited_ = true;
  LogProber::Logs logs_;
  LogProber prober_{kafka_.loop,
                    kafka_,
                    BrokerId(2),
                    {[this](const TopicPartition&) { return is_awaited_ ? &state_ : nullptr; },
                     [this](const LogProber::Logs& logs) {
                       for (const auto& [tp, log] : logs) logs_[tp] = log;
                     }}};
};

TEST_F(LogProberTest, FindsTheLatestEpochsOfRandomLogs) {
  for (uint32_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const auto below = [&](uint32_t limit) { return static_cast<int32_t>(random() % limit); };
    state_.eligibility.is_restored = seed % 2 == 0;
    kafka_.epochs.clear();
    kafka_.start = kafka_.end = Offset(below(3));
    LeaderEpoch epoch;
    for (int32_t count = below(40); count >= 0; --count) {
      epoch.value += 1 + below(seed % 3 == 0 ? 1'000'000 : 2);
      kafka_.epochs[kafka_.end] = epoch;
      kafka_.end.value += 1 + below(10);
    }
    Epochs latest = kafka_.epochs;
    while (latest.size() > reported_epochs_max(seed % 2 == 0)) latest.erase(latest.begin());

    const ReplicaLog log = probe();
    EXPECT_EQ(log.epochs, latest);
    EXPECT_EQ(std::pair(log.start, log.end), std::pair(kafka_.start, kafka_.end));
    EXPECT_EQ(log.last_epoch, epoch);
    EXPECT_EQ(log.newest_epoch, std::max(epoch, state_.leader_epoch));
  }
}

TEST_F(LogProberTest, AnEpochWithoutRecordsIsNotTheLastEpoch) {
  kafka_.epochs[kafka_.end] = LeaderEpoch(9);
  EXPECT_EQ(probe().last_epoch, LeaderEpoch(3));
}

TEST_F(LogProberTest, RecordsOfOldFormatsHaveNoEpoch) {
  kafka_.epochs = {{Offset(50), LeaderEpoch(9)}};
  EXPECT_EQ(probe().epochs, kafka_.epochs);
  kafka_.epochs.clear();
  EXPECT_EQ(probe().last_epoch, LeaderEpoch());
  EXPECT_EQ(probe().end, kafka_.end);
}

TEST_F(LogProberTest, ABrokerWithARoleHasKeptRunning) {
  EXPECT_FALSE(probe().may_grow);
  kafka_.role_epoch = LeaderEpoch(0);
  EXPECT_TRUE(probe().may_grow);
}

TEST_F(LogProberTest, ADeniedProbeIsRepeatedWhileTheLogIsAwaited) {
  kafka_.error = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  EXPECT_EQ(probe().end, Offset());
  is_awaited_ = false;
  kafka_.loop.advance(Duration::seconds(10));
  EXPECT_EQ(kafka_.requests, 1);

  is_awaited_ = true;
  probe();
  kafka_.error = ErrorCode::NONE;
  kafka_.loop.advance(Duration::seconds(3));
  EXPECT_EQ(logs_.at(tp_).end, kafka_.end);
}

TEST_F(LogProberTest, AThrottledFetchIsRepeatedButNotForever) {
  kafka_.throttled_fetches = 3;
  EXPECT_EQ(probe().end, kafka_.end);
  kafka_.throttled_fetches = 1000;
  EXPECT_EQ(probe().end, Offset());
}

TEST_F(LogProberTest, ManyPartitionsShareTheirRequests) {
  for (int32_t index = 0; index < 1200; ++index) prober_.probe({"t", PartitionIndex(index)});
  kafka_.loop.run_ready();
  EXPECT_EQ(logs_.size(), 1200u);
  EXPECT_LT(kafka_.requests, 30);
}

}  // namespace
}  // namespace quokka::log_prober_test
