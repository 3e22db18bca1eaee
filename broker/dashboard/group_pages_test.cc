#include "broker/dashboard/group_pages.h"

#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace quokka::group_pages_test {
namespace {

TEST(GroupPage, ListsIncompletePartitionsFirstAndThenThoseFurthestBehind) {
  MeasuredGroup group;
  group.snapshot.members.push_back({"m", "i", "c", "/h", {{"t", {PartitionIndex(1)}}}});
  for (int32_t i = 0; i < 3; ++i) {
    ReadPosition position{"g", {"t", PartitionIndex(i)}, Offset(10)};
    position.is_end_current = position.is_age_current = i < 2;
    if (i < 2) position.end = Offset(20 + i);
    group.positions.push_back(position);
  }
  boost::json::value page = boost::json::parse(group_page_json(group, 2));
  EXPECT_EQ(boost::json::serialize(page.at("partitions")),
            R"([{"topic":"t","partition":2,"member_id":null,"committed":10,"log_end":null,)"
            R"("lag":null,"lag_seconds":null,"is_incomplete":true},)"
            R"({"topic":"t","partition":1,"member_id":"m","committed":10,"log_end":21,)"
            R"("lag":11,"lag_seconds":null,"is_incomplete":false}])");
  EXPECT_EQ(page.at("partitions_total"), 3);
  EXPECT_EQ(page.at("lag"), 21);
  EXPECT_TRUE(page.at("rebalances").is_null());

  group.snapshot.rebalances = {{WallTime{1}, "old"}, {WallTime{2}, "new"}};
  page = boost::json::parse(group_page_json(group, 2));
  EXPECT_EQ(boost::json::serialize(page.at("rebalances")),
            R"([{"at_ms":2,"cause":"new"},{"at_ms":1,"cause":"old"}])");
}

TEST(GroupPage, AShareGroupHasNullWhereNoLeaderReported) {
  MeasuredGroup group;
  group.snapshot.share.emplace();
  const TopicPartition first{"t", PartitionIndex(0)}, second{"t", PartitionIndex(1)};
  for (const char* id : {"a", "b"})
    group.snapshot.members.push_back({id, {}, "c", "/h", {{"t", {first.partition}}}});
  group.positions = {{"g", first}, {"g", second}};
  const boost::json::value page = boost::json::parse(group_page_json(group, 2, {{first, {2, 7}}}));
  EXPECT_EQ(page.at("type"), "share");
  EXPECT_EQ(page.at_pointer("/partitions/0/members"), 2);
  EXPECT_EQ(page.at_pointer("/partitions/0/in_flight"), 7);
  EXPECT_TRUE(page.at_pointer("/partitions/1/in_flight").is_null());
}

}  // namespace
}  // namespace quokka::group_pages_test
