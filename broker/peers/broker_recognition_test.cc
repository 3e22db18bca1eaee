#include "broker/peers/broker_recognition.h"

#include <gtest/gtest.h>

#include <deque>
#include <optional>

#include "broker/peers/testing/scripted_leader.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/broker.h"
#include "protocol/messages/describe_configs.h"

namespace quokka {
namespace {

// Broker 1 uses the listener OLD. The test plays the other brokers.
class BrokerRecognitionTest : public ::testing::Test {
 protected:
  using Configs = std::map<std::string_view, std::optional<std::string_view>>;

  BrokerRecognitionTest() {
    register_broker(1, "10.0.0.1");
    register_broker(2, "10.0.0.2");
    make(true);
  }
  void make(bool checks_address) {
    recognition_.emplace(BrokerRecognition::Settings{BrokerId(1), {"OLD", "test"}, checks_address},
                         BrokerRecognition::Ports{loop_, brokers_, session_, lookups_});
  }
  void register_broker(int id, const std::string& host) {
    znodes::Broker broker;
    broker.endpoints = {{"OLD", host, 9092, 0}, {"NEW", "10.1.0." + std::to_string(id), 9093, 0}};
    zookeeper_.put("/brokers/ids/" + std::to_string(id), znodes::encode(broker));
  }
  const std::optional<bool>& check(const std::string& listener, const std::string& address) {
    std::optional<bool>& verdict = verdicts_.emplace_back();
    recognition_->check(listener, address, [&verdict](bool is_broker) { verdict = is_broker; });
    loop_.run_ready();
    return verdict;
  }
  // Returns the verdict once there has been time for a new survey.
  std::optional<bool> verdict_of(const std::string& listener, const std::string& address) {
    const std::optional<bool>& verdict = check(listener, address);
    pause();
    return verdict;
  }
  void pause() { loop_.advance(BrokerRecognition::kSurveyPause); }
  void report(const Configs& configs, ErrorCode error = ErrorCode::NONE) {
    using Described = DescribeConfigsResponse::DescribeConfigsResult;
    brokers_.expect<DescribeConfigsRequest>();
    std::vector<Described::DescribeConfigsResourceResult> entries;
    for (const auto& [key, value] : configs) {
      entries.emplace_back().name = key;
      entries.back().value = value;
    }
    std::vector<Described> results(1);
    results[0].error_code = error;
    results[0].configs = entries;
    DescribeConfigsResponse response;
    response.results = results;
    brokers_.answer(response);
  }
  void report_new() { report({{"inter.broker.listener.name", "new"}}); }

  ManualLoop loop_;
  testing::ScriptedLeader brokers_{loop_};
  FakeZookeeper zookeeper_{loop_};
  FakeSession session_{zookeeper_, loop_};
  NameLookups lookups_{[](const std::string&) { return Result<Addresses>(invalid_config("")); }};
  std::deque<std::optional<bool>> verdicts_;
  std::optional<BrokerRecognition> recognition_;
};

TEST_F(BrokerRecognitionTest, ABrokersAddressIsNotEnoughOnAListenerThatItDoesNotUse) {
  const auto& verdict = check("NEW", "10.0.0.2");
  report({{"inter.broker.listener.name", "OLD"}, {"security.inter.broker.protocol", "PLAINTEXT"}});
  EXPECT_EQ(verdict, false);
  EXPECT_EQ(verdict_of("PLAINTEXT", "10.0.0.2"), false) << "the name overrides the protocol";
}

TEST_F(BrokerRecognitionTest, OnlyTheAddressesOfABrokerThatUsesTheListenerAreAccepted) {
  const auto& verdict = check("NEW", "10.0.0.2");
  report_new();
  EXPECT_EQ(verdict, true);
  EXPECT_EQ(verdict_of("NEW", "10.1.0.2"), true) << "its address on another network";
  for (const char* other : {"10.0.0.9", "10.0.0.1", "127.0.0.1"})
    EXPECT_EQ(verdict_of("NEW", other), false) << other;
  EXPECT_EQ(brokers_.connections(), 1u) << "a registration is asked once";
}

TEST_F(BrokerRecognitionTest, TheProtocolAndTheControlPlaneNameListenersToo) {
  const auto& verdict = check("PLAINTEXT", "10.0.0.2");
  report({{"inter.broker.listener.name", std::nullopt},
          {"security.inter.broker.protocol", "PLAINTEXT"},
          {"control.plane.listener.name", "CONTROL"}});
  EXPECT_EQ(verdict, true);
  EXPECT_EQ(verdict_of("CONTROL", "10.0.0.2"), true);
}

TEST_F(BrokerRecognitionTest, RecognitionEndsWithTheRegistration) {
  check("NEW", "10.0.0.2");
  report_new();
  zookeeper_.erase("/brokers/ids/2");
  pause();
  EXPECT_EQ(verdict_of("NEW", "10.0.0.2"), false);
  register_broker(2, "10.0.0.2");
  const auto& restarted = check("NEW", "10.0.0.2");
  pause();
  report({{"inter.broker.listener.name", "OLD"}});
  EXPECT_EQ(restarted, false);
}

TEST_F(BrokerRecognitionTest, ASilentBrokerDelaysOnlyRejections) {
  register_broker(3, "10.0.0.3");
  const auto& of_broker = check("NEW", "10.0.0.2");
  const auto& of_client = check("NEW", "10.0.0.9");
  report_new();
  EXPECT_EQ(of_broker, true);
  EXPECT_EQ(of_client, std::nullopt);
  loop_.advance((BrokerRecognition::kSurveyTimeout + BrokerRecognition::kSurveyPause) +
                BrokerRecognition::kSurveyTimeout);
  EXPECT_EQ(of_client, false);
}

TEST_F(BrokerRecognitionTest, ABrokerThatDoesNotReportItsConfigsIsRejectedAndAskedAgain) {
  const auto& first = check("NEW", "10.0.0.2");
  report({{"inter.broker.listener.name", "NEW"}}, ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  EXPECT_EQ(first, false);
  const auto& second = check("NEW", "10.0.0.2");
  EXPECT_EQ(brokers_.unanswered(), 0u) << "clients cannot make surveys run without a pause";
  pause();
  report_new();
  EXPECT_EQ(second, true);
}

TEST_F(BrokerRecognitionTest, ABrokerOnLoopbackConnectsFromTheFirstLoopbackAddress) {
  register_broker(2, "127.0.1.1");
  const auto& verdict = check("NEW", "127.0.0.1");
  report_new();
  EXPECT_EQ(verdict, true);
  EXPECT_EQ(verdict_of("NEW", "127.0.0.9"), false);
}

TEST_F(BrokerRecognitionTest, WithoutTheAddressCheckTheListenerMustStillBeInUse) {
  make(false);
  const auto& verdict = check("NEW", "192.0.2.1");
  report_new();
  EXPECT_EQ(verdict, true);
  EXPECT_EQ(verdict_of("CLIENTS", "10.0.0.2"), false);
}

TEST_F(BrokerRecognitionTest, WaitingChecksAreBoundedAndRejectedByTheShutdown) {
  for (size_t i = 0; i < BrokerRecognition::kWaitingMax; ++i) check("NEW", "10.0.0.2");
  EXPECT_EQ(check("NEW", "10.0.0.2"), false);
  EXPECT_EQ(verdicts_.front(), std::nullopt);
  recognition_->close();
  for (const auto& verdict : verdicts_) ASSERT_EQ(verdict, false);
}

}  // namespace
}  // namespace quokka
