#include "coord/causes/disk_causes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coord/causes/partition_causes.h"

#include <functional>

namespace quokka {
namespace {

class DiskCausesTest : public ::testing::Test {
 protected:
  static constexpr int64_t kMiB = 1 << 20, kGiB = 1 << 30;

  // Samples every five seconds, with `orders` at the size that the function gives for each second.
  DiskFacts after(int seconds, const std::function<int64_t(int64_t)>& orders) {
    DiskFacts facts{BrokerId(2), "/data", SpaceLevel::ample, false, 100 * kGiB, 11 * kGiB, kGiB};
    DiskTrend trend;
    for (int second = 0; second <= seconds; second += 5)
      facts.usage = trend.on_sample(MonoTime() + Duration::seconds(second),
                                    {{"archive", 80 * kGiB}, {"orders", orders(second)}});
    return facts;
  }
};

TEST_F(DiskCausesTest, SteadyGrowthGivesTheTimeUntilTheReserveAndTheTopic) {
  const DiskFacts facts = after(3600, [](int64_t second) { return second * kMiB; });
  EXPECT_EQ(seconds_until_full(facts), 10 * 1024);
  const Problem problem = explain(facts).value();
  EXPECT_EQ(problem.severity, Severity::warning);
  EXPECT_THAT(problem.cause, ::testing::HasSubstr("will be full in about 2 h"));
  EXPECT_THAT(problem.cause, ::testing::HasSubstr("grow fastest are orders (1024 KiB/s)."));
  EXPECT_THAT(problem.cause, ::testing::HasSubstr("largest topics are archive (80 GiB) and"));
}

TEST_F(DiskCausesTest, RetentionThatKeepsUpIsNoGrowth) {
  const auto sawtooth = [](int64_t second) { return second % 300 * 20 * kMiB; };
  EXPECT_EQ(explain(after(3595, sawtooth)), std::nullopt);
}

TEST_F(DiskCausesTest, AShortBurstIsNotExtrapolatedForHours) {
  EXPECT_EQ(explain(after(60, [](int64_t second) { return second * kMiB; })), std::nullopt);
}

TEST_F(DiskCausesTest, AFullDiskIsAnErrorAndNamesOtherFiles) {
  DiskFacts facts = after(0, [](int64_t) { return 0; });
  facts.level = SpaceLevel::low;
  facts.total_bytes = 1000 * kGiB;
  const Problem problem = explain(facts).value();
  EXPECT_EQ(problem.severity, Severity::error);
  EXPECT_THAT(problem.cause, ::testing::HasSubstr("909 GiB, is used by other files"));
  EXPECT_THAT(problem.advice, ::testing::StartsWith("Delete the other files first."));
}

TEST_F(DiskCausesTest, ALogThatFoundNoRoomIsNotBlamedOnAFailedDisk) {
  MissingReplica replica{BrokerId(2), true, true};
  replica.has_full_disk = true;
  const UnderReplicated facts{{"t", PartitionIndex(0)}, BrokerId(1), 1, 1, false, {}, {replica}};
  EXPECT_THAT(explain(facts).advice, ::testing::StartsWith("Free space on broker 2."));
}

}  // namespace
}  // namespace quokka
