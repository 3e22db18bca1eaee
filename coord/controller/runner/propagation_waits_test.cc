// Tests through the runner that the responses to admin requests wait for the other brokers.
#include "coord/controller/runner/propagation_waits.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "coord/controller/runner/testing/runner_harness.h"

namespace quokka::propagation_waits_test {
namespace {

constexpr Duration kTimeout = Duration::seconds(30);
constexpr Duration kMoment = Duration::millis(1);

// Broker 1 is the controller. Broker 3 has no replicas, and receives nothing until it is released.
struct SlowBroker : ::testing::Test, RunnerCluster {
  void SetUp() override {
    for (const int32_t id : {1, 2, 3}) start(id);
    create_topic("t", {{1, 2}});
    ASSERT_EQ(controller(), 1);
    hold(3);
  }

  ControllerRunner& runner() { return nodes.at(1)->runner; }
  void hold(int32_t id) { nodes.at(1)->peers.hold(BrokerId(id)); }
  void release(int32_t id) {
    nodes.at(1)->peers.release(BrokerId(id));
    loop.run_ready();
  }
  void create(const std::string& topic, Duration timeout = kTimeout) {
    response.reset();
    runner().when_topic_led(topic, 1, timeout, [this](ErrorCode code) { response = code; });
    create_topic(topic, {{1}});
  }
  void reassign_to(Replicas replicas, Duration timeout = kTimeout) {
    runner().alter_reassignments({{partition, std::move(replicas)}}, timeout, store_outcome());
    loop.run_ready();
  }
  Function<void(Result<PartitionOutcomes>)> store_outcome() {
    response.reset();
    return [this](const Result<PartitionOutcomes>& outcomes) {
      response = outcomes ? outcomes->at(partition).error : outcomes.code();
    };
  }
  void expect_response_after(Duration delay) {
    loop.advance(Duration::micros(delay.us - kMoment.us));
    EXPECT_EQ(response, std::nullopt);
    loop.advance(kMoment);
    EXPECT_EQ(response, ErrorCode::NONE);
  }
  void expect_response_after_release() {
    loop.advance(Duration::seconds(1));
    EXPECT_EQ(response, std::nullopt);
    release(3);
    EXPECT_EQ(response, ErrorCode::NONE);
  }

  const TopicPartition partition{"t", PartitionIndex(0)};
  std::optional<ErrorCode> response;
};

TEST_F(SlowBroker, DelaysTheResponseToTopicCreation) {
  create("u");
  expect_response_after_release();
  EXPECT_NE(nodes.at(3)->view.get()->topic("u"), nullptr);
}

TEST_F(SlowBroker, DelaysTheResponseToTopicDeletion) {
  runner().when_topic_deleted("t", kTimeout, [this](ErrorCode code) { response = code; });
  zookeeper.put(znodes::delete_topic_path("t"), std::nullopt);
  expect_response_after_release();
  EXPECT_EQ(nodes.at(3)->view.get()->topic("t"), nullptr);
}

TEST_F(SlowBroker, DelaysTheResponseToAReassignment) {
  reassign_to({BrokerId(2)});
  expect_response_after_release();
  EXPECT_EQ(nodes.at(3)->view.get()->partition(partition)->leader, BrokerId(2));
}

TEST_F(SlowBroker, DelaysTheListThatShowsAReassignmentAsCompleted) {
  runner().alter_reassignments({{partition, Replicas{BrokerId(2)}}}, kTimeout, [](const auto&) {});
  runner().list_reassignments(std::nullopt, kTimeout, [this](const auto& ongoing) {
    EXPECT_TRUE(ongoing && ongoing->empty());
    response = ongoing.code();
  });
  expect_response_after_release();
}

TEST_F(SlowBroker, DelaysTheResponseToALeaderElection) {
  release(3);
  reassign_to({BrokerId(2), BrokerId(1)});
  hold(3);
  runner().elect_leaders(ElectionType::preferred, {partition}, kTimeout, store_outcome());
  expect_response_after_release();
  EXPECT_EQ(nodes.at(3)->view.get()->partition(partition)->leader, BrokerId(2));
}

TEST_F(SlowBroker, DoesNotFailAnElectionWhoseLeaderIsReplacedMeanwhile) {
  release(3);
  reassign_to({BrokerId(2), BrokerId(1)});
  hold(3);
  runner().elect_leaders(ElectionType::preferred, {partition}, kTimeout, store_outcome());
  loop.run_ready();
  kill(2);
  expect_response_after_release();
}

TEST_F(SlowBroker, IsAwaitedOnceUntilItRespondsAgain) {
  create("first");
  expect_response_after(PropagationWaits::kWaitMax);
  create("second");
  EXPECT_EQ(response, ErrorCode::NONE);
  release(3);
  hold(3);
  create("third");
  expect_response_after_release();
}

TEST_F(SlowBroker, GetsHalfOfAShortTimeout) {
  create("u", Duration::seconds(1));
  expect_response_after(Duration::millis(500));
  reassign_to({BrokerId(2)}, Duration::millis(400));
  expect_response_after(Duration::millis(200));
}

TEST_F(SlowBroker, IsAwaitedOnlyUntilItsOldestRequestIsTwoSecondsOld) {
  create("first", Duration::seconds(3));
  expect_response_after(Duration::millis(1500));
  create("second");
  expect_response_after(Duration::millis(500));
}

TEST_F(SlowBroker, OnlyRequestsFromBeforeTheWaitAreAwaited) {
  create("u");
  hold(2);
  create_topic("later", {{1}});
  expect_response_after_release();
}

TEST_F(SlowBroker, IsStillAwaitedWhenAnotherBrokerLeaves) {
  create("u");
  kill(2);
  expect_response_after_release();
}

TEST_F(SlowBroker, IsNotAwaitedOnceItsRegistrationIsGone) {
  create("u");
  kill(3);
  EXPECT_EQ(response, ErrorCode::NONE);
}

TEST_F(SlowBroker, IsNotAwaitedByAControllerThatResigns) {
  create("u");
  runner().stop();
  EXPECT_EQ(response, ErrorCode::NONE);
}

// The requests to the old registration are dropped, and never get a response.
TEST(PropagationWaits, ForgetsTheRequestsToABrokerThatRegistersAgain) {
  ManualLoop loop;
  PropagationWaits waits(loop);
  waits.set_brokers({{BrokerId(1), BrokerEpoch(10), "host", 9092}});
  waits.on_request(BrokerId(1));
  bool is_done = false;
  waits.wait(loop.now() + kTimeout, [&] { is_done = true; });
  EXPECT_FALSE(is_done);
  waits.set_brokers({{BrokerId(1), BrokerEpoch(11), "host", 9092}});
  EXPECT_TRUE(is_done);
}

TEST(PropagationWaits, AwaitsNoUnreachableSuspect) {
  ManualLoop loop;
  PropagationWaits waits(loop);
  waits.set_brokers({{BrokerId(1), BrokerEpoch(10), "host", 9092}});
  waits.on_request(BrokerId(1));
  bool is_done = false;
  waits.wait(loop.now() + kTimeout, [&] { is_done = true; });
  Suspicions suspicions;
  suspicions.suspects[BrokerId(1)].is_unreachable = false;
  waits.set_suspicions(suspicions);
  EXPECT_FALSE(is_done) << "a broker with one hung disk still responds";
  suspicions.suspects[BrokerId(1)].is_unreachable = true;
  waits.set_suspicions(suspicions);
  EXPECT_TRUE(is_done);
}

}  // namespace
}  // namespace quokka::propagation_waits_test
