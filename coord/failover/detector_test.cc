#include "coord/failover/detector.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>

#include "coord/failover/probation.h"
#include "coord/failover/witness_ring.h"
#include "protocol/base/invariants.h"
#include "protocol/base/testing/schedules.h"

namespace quokka::detector_test {
namespace {

constexpr FailoverTiming kTiming{Duration::millis(1500)};

// Watches the brokers 2, 3 and 4, which respond on time unless they are `silent`.
class DetectorTest : public ::testing::Test {
 protected:
  DetectorTest() {
    watch(1);
    run_for(1000);
  }
  void watch(size_t late_max) { detector_.watch(subjects_, late_max, kTiming, now_); }
  void run_for(int64_t millis) {
    const MonoTime end = now_ + Duration::millis(millis);
    while (now_ < end) {
      now_ = std::min(*detector_.next_check(now_), end);
      for (const Incarnation& each : subjects_)
        if (!silent_.contains(each.id.value)) detector_.on_response(each.id, now_);
      detector_.on_check(now_, now_);
    }
  }
  void refuse(int32_t id) { detector_.on_failure(BrokerId(id), true, now_); }
  std::set<int32_t> lost() const {
    std::set<int32_t> ids;
    for (const Detector::Loss& loss : detector_.losses()) ids.insert(loss.subject.id.value);
    return ids;
  }

  std::vector<Incarnation> subjects_{{BrokerId(2), BrokerEpoch(20)},
                                     {BrokerId(3), BrokerEpoch(30)},
                                     {BrokerId(4), BrokerEpoch(40)}};
  std::set<int32_t> silent_;
  MonoTime now_{1'000'000};
  const InvariantChecks invariants_;
  Detector detector_;
};

TEST_F(DetectorTest, ASubjectIsLostWhenItsResponseIsLateByTheSilence) {
  silent_ = {3};
  run_for(1749);
  EXPECT_TRUE(lost().empty());
  run_for(1);
  EXPECT_EQ(
      detector_.losses(),
      (std::vector<Detector::Loss>{{subjects_[1], Evidence::silence, Duration::millis(1750)}}));
}

TEST_F(DetectorTest, TwoRefusalsInARowAreEnough) {
  refuse(2);
  detector_.on_failure(BrokerId(2), false, now_);
  refuse(2);
  EXPECT_TRUE(lost().empty());
  refuse(2);
  ASSERT_EQ(lost(), std::set{2});
  EXPECT_EQ(detector_.losses().front().evidence, Evidence::refused);
}

TEST_F(DetectorTest, TheRefusalsOfANewRegistrationCountOnlyAsSilence) {
  subjects_[0].epoch = BrokerEpoch(21);
  silent_ = {2};
  watch(1);
  refuse(2);
  refuse(2);
  run_for(2999);
  EXPECT_TRUE(lost().empty());
  run_for(1);
  EXPECT_EQ(lost(), std::set{2});
}

TEST_F(DetectorTest, ALossEndsAfterTwoResponses) {
  silent_ = {2};
  run_for(2000);
  detector_.on_response(BrokerId(2), now_);
  EXPECT_EQ(lost(), std::set{2});
  run_for(2000);
  detector_.on_response(BrokerId(2), now_);
  EXPECT_EQ(lost(), std::set{2}) << "the second response came too late";
  detector_.on_response(BrokerId(2), now_);
  EXPECT_TRUE(lost().empty());
}

TEST_F(DetectorTest, APauseOfTheWitnessIsNoSilenceOfItsSubjects) {
  const MonoTime planned = *detector_.next_check(now_);
  now_ = now_ + Duration::seconds(10);
  // Two responses are read before the timer runs, and the third after it.
  detector_.on_response(BrokerId(2), now_);
  detector_.on_response(BrokerId(3), now_);
  detector_.on_check(planned, now_);
  EXPECT_TRUE(lost().empty());
  silent_ = {4};
  run_for(1500);
  EXPECT_EQ(lost(), std::set{4});
}

TEST_F(DetectorTest, AWitnessThatLosesTooManySubjectsReportsNone) {
  silent_ = {2};
  run_for(300);
  silent_ = {2, 3};
  run_for(10'000);
  EXPECT_TRUE(lost().empty());
  watch(2);
  run_for(250);
  EXPECT_EQ(lost(), (std::set{2, 3})) << "a larger cluster tolerates two";
}

TEST_F(DetectorTest, AWitnessThatIsCutOffKeepsItsEarlierReportAndAddsNone) {
  watch(100);
  silent_ = {2};
  run_for(2000);
  silent_ = {2, 3, 4};
  run_for(10'000);
  EXPECT_EQ(lost(), std::set{2});
}

TEST_F(DetectorTest, ABrokerThatStopsOnPurposeIsLostOnlyIfThatTakesLong) {
  detector_.on_stopping(BrokerId(2), now_);
  silent_ = {2, 3};
  refuse(2);
  refuse(2);
  run_for(7499);
  EXPECT_EQ(lost(), std::set{3});
  run_for(1);
  EXPECT_EQ(lost(), (std::set{2, 3}));
}

TEST_F(DetectorTest, ARefusalAfterAControlledShutdownAnnouncesTheStop) {
  detector_.on_controlled_shutdown(BrokerId(2));
  run_for(10'000);
  silent_ = {2};
  refuse(2);
  run_for(1000);
  refuse(2);
  run_for(6499);
  EXPECT_TRUE(lost().empty());
  run_for(1);
  EXPECT_EQ(lost(), std::set{2});
}

TEST_F(DetectorTest, AFreezeDuringAControlledShutdownIsDetectedAfterTheUsualSilence) {
  detector_.on_controlled_shutdown(BrokerId(2));
  silent_ = {2};
  run_for(1750);
  EXPECT_EQ(lost(), std::set{2});
  detector_.on_controlled_shutdown(BrokerId(2));
  refuse(2);
  EXPECT_EQ(lost(), std::set{2});
}

TEST_F(DetectorTest, ABusyBrokerIsLostOnlyAfterTenTimesTheSilence) {
  silent_ = {2};
  const auto stay_busy = [this](int seconds) {
    for (int i = 0; i < seconds; ++i) {
      detector_.on_busy(BrokerId(2), now_);
      run_for(1000);
    }
  };
  stay_busy(15);
  EXPECT_TRUE(lost().empty());
  stay_busy(2);
  EXPECT_EQ(lost(), std::set{2});
}

TEST_F(DetectorTest, ABusyWitnessWaitsLongerByItsOwnLag) {
  silent_ = {2};
  detector_.set_own_lag(Duration::seconds(2));
  run_for(3749);
  EXPECT_TRUE(lost().empty());
  run_for(1);
  EXPECT_EQ(lost(), std::set{2});
}

TEST_F(DetectorTest, KeepsItsInvariantsAndRecoversAfterAnySchedule) {
  for (uint32_t seed = 1; seed <= testing::schedules(200); ++seed) {
    std::mt19937 random(seed);
    for (int step = 0; step < 100; ++step) {
      const MonoTime before = now_;
      now_ = now_ + Duration::millis(static_cast<int64_t>(random() % 500));
      Incarnation& subject = subjects_[random() % subjects_.size()];
      const auto event = random() % 20;
      if (event == 0) subject.epoch = subject.epoch.next();
      if (event <= 1) watch(1 + random() % 2);
      if (event == 2) detector_.on_stopping(subject.id, now_);
      if (event == 3) detector_.on_controlled_shutdown(subject.id);
      if (event == 4) detector_.on_busy(subject.id, now_);
      if (event >= 5 && event < 12) detector_.on_failure(subject.id, event > 6, now_);
      if (event >= 12) detector_.on_response(subject.id, now_);
      detector_.on_check(random() % 4 == 0 ? before : now_, now_);
    }
    run_for(2000);
    ASSERT_TRUE(lost().empty()) << "seed " << seed;
  }
}

TEST_F(DetectorTest, ALowerSilenceCountsFromTheChange) {
  silent_ = {2};
  detector_.watch(subjects_, 1, {Duration::millis(60'000)}, now_);
  run_for(9000);
  watch(1);
  run_for(2999);
  EXPECT_TRUE(lost().empty());
  run_for(1);
  EXPECT_EQ(lost(), std::set{2});
}

BrokerViews brokers_in_racks(int32_t count, int32_t racks) {
  BrokerViews brokers;
  for (int32_t id = 0; id < count; ++id)
    brokers.push_back(
        {BrokerId(id), {}, std::to_string(id * racks / count), BrokerEpoch(id), true});
  return brokers;
}

TEST(WitnessRingTest, EveryBrokerHasThreeWitnessesAndTwoOfThemInOtherRacks) {
  for (const int32_t count : {6, 30, 300}) {
    const BrokerViews brokers = brokers_in_racks(count, 3);
    std::map<BrokerId, size_t> witnesses, in_other_racks;
    for (const BrokerView& witness : brokers) {
      const std::vector<Incarnation> watched = watched_by(witness.id, brokers);
      EXPECT_EQ(watched.size(), kWitnesses);
      for (const Incarnation& subject : watched) {
        ++witnesses[subject.id];
        EXPECT_EQ(
            std::ranges::count(witnesses_of(subject.id, brokers), witness.id, &Incarnation::id), 1);
        if (brokers[static_cast<size_t>(subject.id.value)].rack != witness.rack)
          ++in_other_racks[subject.id];
      }
    }
    for (const BrokerView& broker : brokers) {
      EXPECT_EQ(witnesses[broker.id], kWitnesses) << count;
      EXPECT_EQ(in_other_racks[broker.id], kWitnessesNeeded) << count;
    }
  }
}

TEST(WitnessRingTest, BrokersWithoutHeartbeatsNeitherWatchNorAreWatched) {
  BrokerViews brokers = brokers_in_racks(4, 1);
  brokers[1].has_heartbeats = false;
  EXPECT_EQ(
      watched_by(BrokerId(0), brokers),
      (std::vector<Incarnation>{{BrokerId(2), BrokerEpoch(2)}, {BrokerId(3), BrokerEpoch(3)}}));
  EXPECT_TRUE(watched_by(BrokerId(1), brokers).empty());
  brokers[2].has_heartbeats = false;
  EXPECT_EQ(watched_by(BrokerId(0), brokers).size(), 1u);
}

TEST(ProbationTest, OnlyTheBrokersThatFlapMostWait) {
  Probation probation;
  const MonoTime now{1'000'000};
  for (const int32_t id : {1, 2, 3, 1, 2, 3, 2}) {
    probation.update({{BrokerId(id), {}}}, kTiming, now);
    probation.update({}, kTiming, now);
  }
  EXPECT_EQ(probation.terms(now).size(), 3u);
  EXPECT_EQ(probation.terms(now, 1).size(), 1u);
  EXPECT_TRUE(probation.terms(now, 1).contains(BrokerId(2)));
}

TEST(ProbationTest, TheWaitDoublesFromTheSecondSuspicionOnAndIsForgotten) {
  const InvariantChecks invariants;
  Probation probation;
  MonoTime now{1'000'000};
  const auto flap = [&] {
    probation.update({{BrokerId(2), {}}}, kTiming, now);
    EXPECT_TRUE(probation.terms(now).empty());
    now = now + Duration::seconds(2);
    probation.update({}, kTiming, now);
    const auto terms = probation.terms(now);
    return terms.empty() ? 0 : (terms.at(BrokerId(2)).until - now).to_millis() / 1000;
  };
  for (const int64_t seconds : {0, 15, 30, 60, 120, 240, 480, 600, 600}) EXPECT_EQ(flap(), seconds);
  EXPECT_TRUE(probation.terms(now + Duration::seconds(600)).empty());
  now = now + Duration::seconds(1800);
  probation.update({}, kTiming, now);
  EXPECT_EQ(flap(), 0);
}

}  // namespace
}  // namespace quokka::detector_test
