#include "broker/failover/hung_disks.h"

#include <gtest/gtest.h>

#include "broker/replica/testing/partition_for_test.h"

namespace quokka::testing {
namespace {

// Partition 0 is on the disk under test, and partition 1 on the other one.
class HungDiskMonitorTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const int32_t index : {0, 1})
      ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true, index), ErrorCode::NONE);
    monitor_.set_timing({Duration::millis(1500)});
    monitor_.start();
  }
  DirectoryHealth& health(int32_t index = 0) { return *broker_.partition(index)->log()->health(); }
  DiskActivity& activity() { return health().activity(); }
  // Lets time pass on a disk on which a probe takes `probe_ms`.
  void pass(int64_t ms, int64_t probe_ms = 0) {
    for (; ms > 0; ms -= 250) {
      broker_.loop.advance(Duration::millis(250));
      probing_ms_ = probes_.waiting() > 0 ? probing_ms_ + 250 : 0;
      if (probing_ms_ <= probe_ms) continue;
      run_all(probes_, broker_.loop);
      probing_ms_ = 0;
    }
  }
  // Returns for how long the report of a hang of six seconds outlasts it.
  int64_t hang_and_recover() {
    auto append = activity().simple.begin();
    pass(6000);
    append.reset();
    int64_t ms = 0;
    for (; monitor_.report() && ms < 600'000; ms += 250) pass(250);
    return ms;
  }

  static constexpr int64_t kForever = INT64_MAX;
  ReplicasOnMemory broker_{{}, {"/a", "/b"}};
  ManualPool probes_;
  int64_t probing_ms_ = 0;
  int recoveries_ = 0;
  HungDiskMonitor monitor_{{broker_.loop, probes_, broker_.disk, *broker_.directories},
                           [this](bool has_recovered) { recoveries_ += has_recovered ? 1 : 0; }};
};

TEST_F(HungDiskMonitorTest, ABlockedAppendIsReportedForItsDirectoryOnly) {
  const auto append = activity().simple.begin();
  pass(5000);
  EXPECT_FALSE(monitor_.report());
  EXPECT_EQ(activity().condition.load(), DiskCondition::slow);
  pass(250);
  ASSERT_TRUE(monitor_.report());
  EXPECT_EQ(monitor_.report()->disks, (HungDisks{{health().path()}, std::set{kPartition}}));
  EXPECT_TRUE(health().hangs());
  EXPECT_FALSE(health(1).hangs());
}

TEST_F(HungDiskMonitorTest, AReportKeepsItsAgeUntilItChanges) {
  const auto append = activity().simple.begin();
  pass(6000);
  ASSERT_TRUE(monitor_.report());
  const Duration age = monitor_.report()->age;
  ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true, 2), ErrorCode::NONE);
  pass(6000);
  EXPECT_EQ(monitor_.report()->age, age);
  const auto other = health(1).activity().simple.begin();
  pass(6000);
  EXPECT_GT(monitor_.report()->age, age);
  EXPECT_EQ(monitor_.report()->disks, (HungDisks{{"/a", "/b"}, std::nullopt}));
}

TEST_F(HungDiskMonitorTest, FsyncsOfTwoSecondsAreNoHangEvenIfAnOperationNeedsMany) {
  const auto creation = activity().compound.begin();
  PendingOperations::Operation overlapping;
  for (int i = 0; i < 30; ++i) {
    auto fsync = activity().simple.begin();
    pass(2000, 2000);
    overlapping = std::move(fsync);
    ASSERT_FALSE(monitor_.report());
  }
}

TEST_F(HungDiskMonitorTest, ABlockedBackgroundFlushIsAHangOnlyOnceAClientWaits) {
  const auto flush = activity().background.begin();
  pass(60'000, kForever);
  EXPECT_FALSE(monitor_.report());
  EXPECT_EQ(activity().condition.load(), DiskCondition::slow);
  const auto creation = activity().compound.begin();
  pass(6000, kForever);
  EXPECT_TRUE(monitor_.report());
}

TEST_F(HungDiskMonitorTest, ADiskOnWhichEveryWriteTakesTenSecondsStaysReported) {
  auto append = activity().simple.begin();
  pass(10'000, 10'000);
  append.reset();
  for (int i = 0; i < 120; ++i) {
    pass(1000, 10'000);
    ASSERT_TRUE(monitor_.report() && health().hangs());
  }
  pass(2000);
  EXPECT_EQ(recoveries_, 1);
  EXPECT_TRUE(monitor_.report()) << "followers resume before the report ends";
  pass(6000);
  EXPECT_FALSE(monitor_.report());
}

TEST_F(HungDiskMonitorTest, TheReportStandsLongerAfterARelapse) {
  const int64_t first_ms = hang_and_recover();
  EXPECT_GT(first_ms, 4000);
  EXPECT_LT(first_ms, 7000);
  EXPECT_GT(hang_and_recover(), first_ms + 4000);
}

TEST_F(HungDiskMonitorTest, NothingIsReportedWhileFailoverIsOff) {
  monitor_.set_timing({});
  const auto append = activity().simple.begin();
  pass(6000);
  EXPECT_TRUE(health().hangs());
  EXPECT_FALSE(monitor_.report());
}

}  // namespace
}  // namespace quokka::testing
