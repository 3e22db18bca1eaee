// A group that the link does not copy goes back to the point where a mirror is truncated.
#include <gmock/gmock.h>

#include <future>
#include <memory>
#include <string>

#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/faults/hanging_writes.h"
#include "integration-tests/faults/preload_path.h"
#include "integration-tests/links/site_records.h"
#include "integration-tests/queues/share_client.h"

namespace quokka::link_tests::rewind {
namespace {

constexpr const char* kRevert = "link revert --name orders --execute --wait --timeout 120";

// Both clusters get other records from offset 3 on.
void diverge(const Site& east, const Site& west) {
  east.create_topic("orders");
  write_numbered(east, "orders", "v", 3);
  west.link_from(east, "orders");
  ASSERT_TRUE(reaches(west, "orders", {0, 3}));
  west.run("link failover --name orders --execute --wait --timeout 60");
  write_numbered(west, "orders", "trial", 2);
  write_numbered(east, "orders", "real", 4);
}

void await_problem(const Site& site, const std::string& text) {
  site.await("orders", "a problem with: " + text, [&](const links::LinkReport& link) {
    return mirror_in(link, "orders").problem.contains(text);
  });
}

TEST(LinkRewindTest, ACrashRightAfterTheTruncationLeavesNoGroupBeyondIt) {
  Site east, west;
  ASSERT_NO_FATAL_FAILURE(diverge(east, west));
  commit(west, "ahead", "orders", {5});
  commit(west, "behind", "orders", {2});
  auto interrupted = std::async(std::launch::async, [&] { return west.tool(kRevert); });
  ASSERT_TRUE(eventually(kWaitMs, [&] { return west.logs().contains("Truncated the mirror"); }));
  west.servers().kill_broker(1);
  west.start_broker(1);
  if (interrupted.get().status != 0) west.run(kRevert);

  EXPECT_TRUE(becomes_identical(east, west, "orders"));
  EXPECT_EQ(committed(west, "ahead", "orders").offset, 3);
  EXPECT_EQ(committed(west, "behind", "orders").offset, 2);
}

TEST(LinkRewindTest, TheRewindIsFsyncedBeforeTheTruncation) {
  // A background fsync must not stand in for the one that the rewind asks for.
  Site east, west(1, {{"quokka.log.sync.interval.ms", "300000"}});
  ASSERT_NO_FATAL_FAILURE(diverge(east, west));
  commit(west, "ahead", "orders", {5});
  // The broker kills itself at the next fsync of a segment that has group offsets.
  west.restart_broker(1, {{"LD_PRELOAD", preload_path("failing_calls")},
                          {"FAULT_CALLS", "kill sync __consumer_offsets-0/0 1"}});
  auto interrupted = std::async(std::launch::async, [&] { return west.tool(kRevert); });
  ASSERT_TRUE(eventually(kWaitMs, [&] { return west.logs().contains("fault: sync"); }));
  EXPECT_EQ(batches_of(west, 1, "orders").size(), 5U);
  EXPECT_THAT(west.logs(), testing::Not(testing::HasSubstr("Truncated the mirror")));

  west.servers().kill_broker(1);
  west.start_broker(1);
  if (interrupted.get().status != 0) west.run(kRevert);
  EXPECT_TRUE(becomes_identical(east, west, "orders"));
  EXPECT_EQ(committed(west, "ahead", "orders").offset, 3);
}

// `link revert` runs, and is blocked while it copies the records that it will truncate.
class LinkRewindDuringCopyTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(diverge(east_, west_));
    commit(west_, "late", "orders", {2});
    west_.restart_broker(1, copy_.variables());
    copy_.begin("-delete/");  // The copy's directory has this suffix until it is complete.
    reverted_ = std::async(std::launch::async, [this] { return west_.tool(kRevert); });
    ASSERT_TRUE(eventually(kWaitMs, [&] { return copy_.has_blocked(); }));
  }
  void TearDown() override { copy_.end(); }

  void expect_revert_to_rewind_the_group() {
    const ShellResult result = reverted_.get();
    EXPECT_EQ(result.status, 0) << result.output;
    EXPECT_EQ(committed(west_, "late", "orders").offset, 3);
  }

  Site east_, west_;
  const HangingWrites copy_{west_.servers().directory()};
  std::future<ShellResult> reverted_;
};

TEST_F(LinkRewindDuringCopyTest, AGroupThatCommitsIsRewoundToo) {
  commit(west_, "late", "orders", {5});
  copy_.end();
  expect_revert_to_rewind_the_group();
}

TEST_F(LinkRewindDuringCopyTest, AConsumerThatJoinsDelaysTheTruncationAndLeavesNoSecondCopy) {
  {
    const GroupMember member(west_.bootstrap(), "late", "orders");
    ASSERT_TRUE(gets_offset(west_, "late", "orders", {5}));
    copy_.end();
    await_problem(west_, "Group late must be rewound to offset 3");
    EXPECT_EQ(bounds_of(west_, "orders"), Bounds(0, 5));
  }
  expect_revert_to_rewind_the_group();
  EXPECT_EQ(stray_batches(west_, 1, "orders").size(), 2U) << "One copy has two batches.";
}

// The coordinator shows the lower offset before its follower has it. An attempt that trusted it
// would find nothing to rewind, and a failover would then bring the old offset back.
TEST(LinkRewindTest, TheTruncationWaitsUntilTheRewindIsReplicated) {
  Site east, west(2, {{"replica.lag.time.max.ms", "600000"},
                      {"quokka.failover.silence.ms", "-1"},
                      {"offsets.commit.timeout.ms", "1000"}});
  ASSERT_NO_FATAL_FAILURE(diverge(east, west));
  commit(west, "ahead", "orders", {5});
  const int follower = 3 - west.leader_of("__consumer_offsets");
  const HangingWrites replication(west.servers().directory());
  west.restart_broker(follower, replication.variables());
  for (const char* topic : {"orders", "__consumer_offsets"}) west.await_in_sync(topic);
  replication.begin("__consumer_offsets-0/0");
  auto reverted = std::async(std::launch::async, [&] { return west.tool(kRevert); });
  EXPECT_NO_THROW(await_problem(west, "cannot replicate its records"));
  EXPECT_EQ(bounds_of(west, "orders"), Bounds(0, 5));
  replication.end();

  const ShellResult result = reverted.get();
  EXPECT_EQ(result.status, 0) << result.output;
  EXPECT_EQ(committed(west, "ahead", "orders").offset, 3);
}

TEST(LinkRewindTest, TheTruncationWaitsForAnOfflineCoordinatorAndForAConsumerThatJoinsLate) {
  Site east, west(2, {{"default.replication.factor", "1"},
                      {"offsets.topic.replication.factor", "1"},
                      {"offsets.topic.num.partitions", "2"}});
  ASSERT_NO_FATAL_FAILURE(diverge(east, west));
  // The coordinator of group "b" is that of partition 0, and of "a" that of partition 1.
  for (const char* group : {"a", "b"}) commit(west, group, "orders", {5});
  const int leader = west.leader_of("orders"), other = 3 - leader;
  const bool has_b = west.leader_of("__consumer_offsets", 0) == leader;
  const std::string online = has_b ? "b" : "a";
  ASSERT_EQ(west.servers().stop_broker(other), 0);

  auto reverted = std::async(std::launch::async, [&] { return west.tool(kRevert); });
  await_problem(west, has_b ? "__consumer_offsets-1" : "__consumer_offsets-0");
  {
    const GroupMember member(west.bootstrap(), online, "orders");
    await_problem(west, "Group " + online + " must be rewound to offset 3");
    west.start_broker(other);
    EXPECT_TRUE(gets_offset(west, has_b ? "a" : "b", "orders", {3}));
    EXPECT_EQ(bounds_of(west, "orders"), Bounds(0, 5));
  }
  const ShellResult result = reverted.get();
  EXPECT_EQ(result.status, 0) << result.output;
  EXPECT_TRUE(reaches(west, "orders", {0, 7}));
  for (const char* group : {"a", "b"}) EXPECT_EQ(committed(west, group, "orders").offset, 3);
  EXPECT_EQ(stray_batches(west, leader, "orders").size(), 2U)
      << "Waiting must not repeat the copy.";
}

TEST(LinkRewindTest, TheTruncationWaitsForATransactionThatWouldCommitAnOffsetBeyondIt) {
  Site east, west;
  ASSERT_NO_FATAL_FAILURE(diverge(east, west));
  const auto consumer = make_committed_consumer(west.bootstrap(), "billing", "orders");
  ASSERT_TRUE(eventually(kWaitMs, [&] {
    return std::unique_ptr<RdKafka::Message>(consumer->consume(100))->offset() == 4;
  }));
  TransactionalClient producer(west.bootstrap(), "billing");
  producer.begin();
  producer.send_offsets(*consumer);
  consumer->close();

  auto reverted = std::async(std::launch::async, [&] { return west.tool(kRevert); });
  await_problem(west, "open transaction");
  producer.commit();
  const ShellResult result = reverted.get();
  EXPECT_EQ(result.status, 0) << result.output;
  EXPECT_EQ(committed(west, "billing", "orders").offset, 3);
}

TEST(LinkRewindTest, AnIdleShareGroupShowsItsRewoundStartOffsetToLinksAndTools) {
  Site east, west;
  ASSERT_NO_FATAL_FAILURE(diverge(east, west));
  const std::string group = "kafka-share-groups --group workers ";
  west.run(group + "--reset-offsets --topic orders --to-latest --execute");
  const auto starts_at = [](const std::string& offset) {
    return testing::ContainsRegex("orders +0 +" + offset + " ");
  };
  ASSERT_THAT(west.run(group + "--describe"), starts_at("5"));
  west.run(kRevert);
  EXPECT_THAT(west.run(group + "--describe"), starts_at("3"));
}

TEST(LinkRewindTest, AShareGroupGetsTheRecordsThatReplaceAcknowledgedOnesAboveItsStartOffset) {
  Site east, west;
  ASSERT_NO_FATAL_FAILURE(diverge(east, west));
  set_group_configs(west.servers(), "workers", {{"share.auto.offset.reset", "earliest"}});
  {
    ShareClient member(west.bootstrap(), "workers", {"orders", PartitionIndex(0)});
    member.join();
    for (const ShareClient::Record& record : member.take(5)) {
      const QueueAck ack = record.value == "v1" ? QueueAck::release : QueueAck::accept;
      ASSERT_EQ(member.acknowledge(record.offset, ack), ErrorCode::NONE);
    }
    member.leave();
  }
  west.run(kRevert);
  ShareClient member(west.bootstrap(), "workers", {"orders", PartitionIndex(0)});
  member.join();
  Texts values;
  for (const ShareClient::Record& record : member.take(5)) values.push_back(record.value);
  EXPECT_THAT(values, testing::ElementsAre("v1", "real0", "real1", "real2", "real3"));
}

}  // namespace
}  // namespace quokka::link_tests::rewind
