#include "coord/causes/lag_causes.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

constexpr WallTime kLagNow{1'000'000};

// A partition with offsets 10 to 110 and a lag of 40 records, the oldest of which is 10 s old.
PartitionLag lag_of(const std::string& member) {
  PartitionLag lag;
  lag.member = member;
  lag.committed = Offset(70);
  lag.committed_at = WallTime{kLagNow.ms - 1000};
  lag.start = Offset(10);
  lag.end = Offset(110);
  lag.oldest_s = 10;
  return lag;
}

// Fails the test unless there is one problem, of this kind.
Problem the_cause(const PartitionLag& lag, const char* kind, bool has_members = true) {
  const Problems problems =
      explain_lag({"billing", has_members, false, {{{"orders", PartitionIndex(3)}, lag}}}, kLagNow);
  EXPECT_EQ(problems.size(), 1U);
  if (problems.empty()) return {};
  EXPECT_EQ(problems[0].kind, kind);
  EXPECT_EQ(problems[0].subject, "group billing");
  return problems[0];
}

TEST(LagCauses, NobodyReads) {
  EXPECT_EQ(the_cause(lag_of(""), "group-without-members", false).cause,
            "The group has no members, so nobody reads the 40 records left in orders-3. The oldest "
            "one is 10 s old.");
}

TEST(LagCauses, AMemberDoesNotCommit) {
  PartitionLag lag = lag_of("c-1 at /10.0.0.1");
  lag.committed_at = WallTime{kLagNow.ms - kCommitsExpected.to_millis() - 1000};
  EXPECT_EQ(the_cause(lag, "group-does-not-commit").cause,
            "Members do not commit offsets, though there are records to read: orders-3 (40 records "
            "left; c-1 at /10.0.0.1 committed last at "
            "1970-01-01T00:16:09Z).");
  lag.committed.reset();
  lag.committed_at.reset();
  EXPECT_NE(the_cause(lag, "group-does-not-commit")
                .cause.find("(100 records left; c-1 at /10.0.0.1 has committed no offset yet)"),
            std::string::npos);
}

TEST(LagCauses, ProducersAreFaster) {
  PartitionLag lag = lag_of("c-1");
  lag.read_per_second = 2.5;
  EXPECT_EQ(the_cause(lag, "group-reads-too-slowly").cause,
            "The group reads more slowly than producers write: orders-3 (40 records left; 2.5 a "
            "second are read, 4 were written).");
  lag.read_per_second = 50;
  EXPECT_EQ(the_cause(lag, "group-catches-up").severity, Severity::notice);
}

TEST(LagCauses, UnreadRecordsWereDeleted) {
  PartitionLag lag = lag_of("c-1");
  lag.committed = Offset(3);
  lag.end = lag.start;
  EXPECT_NE(the_cause(lag, "group-lost-unread-records")
                .cause.find("had read them: orders-3 from offset 3 to 9."),
            std::string::npos);
}

TEST(LagCauses, ATopicThatNoMemberReadsAnyMoreIsNamed) {
  EXPECT_NE(the_cause(lag_of(""), "group-does-not-read").cause.find("orders-3 (40 records left)"),
            std::string::npos);
}

TEST(LagCauses, NothingIsLeftOrNotKnownYet) {
  PartitionLag lag = lag_of("c-1");
  lag.committed = lag.end;
  const TopicPartition name{"orders", PartitionIndex(3)};
  EXPECT_TRUE(explain_lag({"billing", true, false, {{name, lag}}}, kLagNow).empty());
  EXPECT_TRUE(explain_lag({"billing", false, false, {{name, lag}}}, kLagNow).empty());
  EXPECT_TRUE(explain_lag({"billing", true, true, {{name, lag_of("")}}}, kLagNow).empty())
      << "the group is rebalancing";
}

TEST(LagCauses, APartitionWithoutEndOffsetIsNamed) {
  PartitionLag lag = lag_of("c-1");
  lag.start = lag.end = Offset(0);
  lag.is_incomplete = true;
  EXPECT_NE(the_cause(lag, "group-lag-incomplete").cause.find("end offset of orders-3"),
            std::string::npos);
}

TEST(LagCauses, LateGroupsAreNamed) {
  const auto group = [](const char* name, size_t members, std::optional<double> oldest_s) {
    return GroupLag{name, "Stable", "range", members, BrokerId(1), {{"orders", 40, oldest_s}}};
  };
  const Problems late =
      find_late_groups({group("new", 1, 200), group("late", 1, 400),
                        group("unknown", 1, std::nullopt), group("gone", 0, 7300)});
  ASSERT_EQ(late.size(), 2U);
  EXPECT_EQ(late[0].subject, "group gone");
  EXPECT_EQ(late[0].cause,
            "It has 40 records to read. The oldest one is 2 h old. The group has no members.");
  EXPECT_EQ(late[1].subject, "group late");
  EXPECT_EQ(late[1].cause, "It has 40 records to read. The oldest one is 6 min old.");
  EXPECT_EQ(find_late_groups(std::vector<GroupLag>(1000, group("late", 1, 400))).size(),
            kLateGroupsMax);
}

}  // namespace
}  // namespace quokka
