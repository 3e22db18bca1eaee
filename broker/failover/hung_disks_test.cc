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
  void pass(int64_t ms, bool is_pool_full = false) {
    for (; ms > 0; ms -= 250) {
      broker_.loop.advance(Duration::millis(250));
      if (!is_pool_full) run_all(probes_, broker_.loop);
    }
  }
  // Each call of the probes that begin in the next two seconds takes `ms`.
  void probe_slowly(int64_t ms) {
    broker_.disk.set_fault([this, ms](const MemoryDisk::Operation&) {
      pass(ms, true);
      return false;
    });
    pass(2000);
    broker_.disk.set_fault([](const MemoryDisk::Operation&) { return false; });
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

  ReplicasOnMemory broker_{{}, {"/a", "/b"}};
  ManualPool probes_;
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

TEST_F(HungDiskMonitorTest, LeadersSeeThatTheReportOutlastsTheHang) {
  auto append = activity().simple.begin();
  pass(6000);
  append.reset();
  pass(2000);
  EXPECT_FALSE(health().hangs());
  EXPECT_TRUE(activity().is_reported);
  EXPECT_FALSE(health(1).activity().is_reported);
  pass(10'000);
  EXPECT_FALSE(activity().is_reported);
}

TEST_F(HungDiskMonitorTest, ALowerSilenceAppliesAtOnce) {
  monitor_.set_timing({Duration::seconds(3600)});
  pass(1000);
  monitor_.set_timing({Duration::millis(1500)});
  const auto append = activity().simple.begin();
  pass(6000);
  EXPECT_TRUE(monitor_.report());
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

TEST_F(HungDiskMonitorTest, CallsOfThreeSecondsAreNoHangEvenIfAnOperationNeedsMany) {
  const auto truncation = activity().compound.begin();
  probe_slowly(3000);
  PendingOperations::Operation fsync;
  for (int i = 0; i < 10; ++i) {
    ASSERT_FALSE(monitor_.report());
    fsync = activity().simple.begin();
    pass(3000);
  }
  EXPECT_EQ(recoveries_, 0);
}

TEST_F(HungDiskMonitorTest, AProbeThatGetsNoThreadProvesNothing) {
  const auto truncation = activity().compound.begin();
  pass(60'000, true);
  EXPECT_EQ(probes_.waiting(), 1U);
  EXPECT_FALSE(monitor_.report());
  EXPECT_EQ(activity().condition.load(), DiskCondition::responsive);
}

TEST_F(HungDiskMonitorTest, QuickProbesEndAHangEvenIfACompoundOperationGoesOn) {
  const auto truncation = activity().compound.begin();
  probe_slowly(6000);
  EXPECT_TRUE(monitor_.report() && health().hangs());
  pass(2000);
  EXPECT_EQ(recoveries_, 1);
  EXPECT_TRUE(monitor_.report()) << "followers resume before the report ends";
  pass(6000);
  EXPECT_FALSE(monitor_.report());
}

TEST_F(HungDiskMonitorTest, ADiskOnWhichEveryWriteTakesTenSecondsStaysReportedButInUse) {
  auto append = activity().simple.begin();
  pass(10'000);
  append.reset();
  for (int i = 0; i < 3; ++i) probe_slowly(10'000);
  EXPECT_TRUE(monitor_.report());
  EXPECT_FALSE(health().hangs());
  EXPECT_EQ(recoveries_, 1);
}

TEST_F(HungDiskMonitorTest, ALongCreationIsProbedButNoHangByItself) {
  int fsyncs = 0;
  broker_.disk.set_fault([&](const MemoryDisk::Operation& each) {
    if (each.name.starts_with("sync") && ++fsyncs == 1) pass(6000, true);
    return false;
  });
  ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true, 2), ErrorCode::NONE);
  broker_.disk.set_fault([](const MemoryDisk::Operation&) { return false; });
  EXPECT_EQ(probes_.waiting(), 1U);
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
