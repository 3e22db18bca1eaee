#include "coord/registration/registration_watch.h"

#include <gtest/gtest.h>

#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/paths.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka::registration_watch_test {
namespace {

constexpr int32_t kBrokers = 50;

class RegistrationWatchTest : public ::testing::Test {
 protected:
  RegistrationWatchTest() {
    for (int32_t id = 1; id <= kBrokers; ++id) put(id, true);
    loop_.run_ready();
    watch_.start();
    loop_.run_ready();
  }
  void put(int32_t id, bool is_quokka) {
    znodes::Broker broker;
    broker.is_quokka = is_quokka;
    server_.put(znodes::broker_path(BrokerId(id)), encode(broker));
  }
  void erase(int32_t id) { server_.erase(znodes::broker_path(BrokerId(id))); }
  size_t run_and_count_reads() {
    const size_t before = session_.calls();
    loop_.run_ready();
    return session_.calls() - before;
  }

  ManualLoop loop_;
  FakeZookeeper server_{loop_};
  FakeSession session_{server_, loop_, 6000};
  Registrations seen_;
  RegistrationWatch watch_{session_, [this](const Registrations& all) { seen_ = all; }};
};

TEST_F(RegistrationWatchTest, ARestartCostsThreeReadsWhateverTheSizeOfTheCluster) {
  erase(7);
  EXPECT_EQ(run_and_count_reads(), 1U);
  EXPECT_EQ(std::ssize(seen_), kBrokers - 1);
  put(7, false);
  EXPECT_EQ(run_and_count_reads(), 2U);
  EXPECT_EQ(std::ssize(seen_), kBrokers);
  EXPECT_FALSE(seen_.at("7")->is_quokka);
}

TEST_F(RegistrationWatchTest, AnIdThatChangesHandsBetweenTwoListsIsReadAgain) {
  erase(7);
  put(7, false);
  erase(8);
  loop_.run_ready();
  EXPECT_FALSE(seen_.at("7")->is_quokka);
  EXPECT_FALSE(seen_.contains("8"));
}

TEST_F(RegistrationWatchTest, ChangesDuringTheReadsAreNotMissed) {
  for (int32_t round = 1; round <= 8; ++round) {
    put(kBrokers + round, true);
    for (int32_t turn = 0; turn < round; ++turn) loop_.run_one();
    erase(round);
    put(round, false);
    loop_.run_ready();
    EXPECT_EQ(std::ssize(seen_), kBrokers + round);
    EXPECT_FALSE(seen_.at(std::to_string(round))->is_quokka);
  }
}

}  // namespace
}  // namespace quokka::registration_watch_test
