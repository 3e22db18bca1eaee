// A follower whose large fetch session does not report its idle partitions for a minute.
#include <gtest/gtest.h>

#include "broker/replica/leader.h"

namespace quokka::quiet_follower_test {
namespace {

constexpr BrokerId kSelf{1}, kFollower{2};

MonoTime at_second(int64_t second) { return MonoTime{0} + Duration::seconds(second); }

// The lag time is 30 seconds, and the follower has had all records since second 0.
Leader leader_with_append_at(int64_t second) {
  const std::vector<BrokerId> replicas{kSelf, kFollower};
  Leader leader(
      {kSelf, {LeaderEpoch(3), PartitionEpoch(7), replicas}, replicas, Offset(10), Offset(10)},
      {Duration::seconds(30), 1}, at_second(0));
  leader.on_follower_fetch(
      {kFollower, BrokerEpoch(5), Offset(10), Offset(0), true, Duration::seconds(60)},
      at_second(0));
  leader.on_appended(Offset(11), at_second(second));
  return leader;
}

TEST(QuietFollower, HasTheWholeLagTimeForTheFirstRecord) {
  Leader leader = leader_with_append_at(50);
  leader.on_appended(Offset(12), at_second(55));
  EXPECT_FALSE(leader.on_tick(at_second(80)).propose);
  EXPECT_TRUE(leader.on_tick(at_second(81)).propose) << "the second record gives it no more time";
}

TEST(QuietFollower, HasNoTimeIfItsSessionShouldHaveReportedLongAgo) {
  EXPECT_TRUE(leader_with_append_at(100).on_tick(at_second(100)).propose);
}

}  // namespace
}  // namespace quokka::quiet_follower_test
