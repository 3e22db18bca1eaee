// Which offsets of consumer groups and share groups a link replaces, and which it keeps.
#include <gmock/gmock.h>

#include <chrono>

#include "coord/link/link_znode.h"
#include "integration-tests/clients/group_member.h"
#include "integration-tests/links/site_pair.h"
#include "integration-tests/queues/share_client.h"

namespace quokka::link_tests::groups {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

using LinkGroupsTest = SitePair;

TEST_F(LinkGroupsTest, ConsumersThatMoveFirstAreNeverSetBack) {
  mirror_new_topic("moved", 6);
  const std::map<std::string, int64_t> own{{"assigned", 5}, {"member", 6}, {"with-epoch", 4}};
  for (const auto& [group, offset] : own) commit(*east, group, "moved", {1});
  for (const auto& [group, offset] : own) ASSERT_TRUE(gets_offset(*west, group, "moved", {1}));
  commit(*west, "assigned", "moved", {5});
  commit(*west, "with-epoch", "moved", {4, "", 0});
  {
    const GroupMember member(west->bootstrap(), "member", "moved");
    ASSERT_TRUE(gets_offset(*west, "member", "moved", {6}));
  }
  west->await_syncs("moved");
  west->restart_broker(1);
  west->await("moved", "three moved groups, and no gap",
              [](const auto& link) { return link.moved_groups.size() == 3 && link.is_protected; });
  EXPECT_THAT(west->run("link promote --name moved --execute"),
              HasSubstr("keep their own offsets: assigned"));
  for (const auto& [group, offset] : own)
    EXPECT_EQ(committed(*west, group, "moved").offset, offset) << group;
}

TEST_F(LinkGroupsTest, AGroupInBothClustersIsReportedUntilItIsDeletedInTheStandby) {
  mirror_new_topic("stray", 9);
  commit(*east, "billing", "stray", {1});
  ASSERT_TRUE(gets_offset(*west, "billing", "stray", {1}));
  commit(*west, "billing", "stray", {2});
  commit(*east, "billing", "stray", {8});
  west->await_gap("stray", "link-offsets");
  EXPECT_THAT(west->run_rejected("link status --check"), HasSubstr("Group billing"));
  EXPECT_THAT(west->run("link failover --name stray"), HasSubstr("skip records: billing"));
  EXPECT_EQ(committed(*west, "billing", "stray").offset, 2);
  west->run("kafka-consumer-groups --delete --group billing");
  EXPECT_TRUE(gets_offset(*west, "billing", "stray", {8}));
  west->await_protection("stray");
}

// Release 0.4.0 wrote ordinary commits without a leader epoch. RollingUpgrade runs that release.
TEST_F(LinkGroupsTest, OffsetsThatWereCopiedWithoutAMarkFollowTheSourceAfterAnUpgrade) {
  mirror_new_topic("upgrade", 9);
  commit(*west, "copied", "upgrade", {3});
  commit(*west, "ahead", "upgrade", {8});
  ASSERT_EQ(west->servers().stop_broker(1), 0);
  const std::string path = links::link_path("upgrade");
  links::Link link = links::decode_link("upgrade", west->znodes().text(path).value()).value();
  link.marks_offsets_since_ms = 0;
  west->znodes().write(path, links::encode_link(link, false).value());
  for (const char* group : {"copied", "ahead"}) commit(*east, group, "upgrade", {5});
  west->start_broker(1);
  EXPECT_TRUE(gets_offset(*west, "copied", "upgrade", {5}));
  commit(*east, "copied", "upgrade", {1});
  EXPECT_TRUE(gets_offset(*west, "copied", "upgrade", {1}));
  EXPECT_EQ(committed(*west, "ahead", "upgrade").offset, 8);
}

TEST_F(LinkGroupsTest, ALaggingMirrorDelaysOnlyTheStreamsApplicationThatOwnsIt) {
  const std::string changelog = "lag-counts-changelog";
  east->create_topic(changelog);
  mirror_new_topic("lag", 5, "--throttle 20000");
  write_numbered(*east, changelog, std::string(20'000, 'x'), 150);
  for (const char* group : {"lag", "other"}) commit(*east, group, "lag", {1});
  // The link waits a few seconds for a mirror that has only just fallen behind.
  ASSERT_TRUE(gets_offset(*west, "other", "lag", {1}));
  const auto began = std::chrono::steady_clock::now();
  for (const int64_t offset : {2, 3, 4}) {
    commit(*east, "other", "lag", {offset});
    ASSERT_TRUE(gets_offset(*west, "other", "lag", {offset}));
  }
  EXPECT_LT(std::chrono::steady_clock::now() - began, std::chrono::seconds(14));
  EXPECT_EQ(committed(*west, "lag", "lag").offset, -1);
  west->run("link alter --name lag --throttle 0 --execute");
  EXPECT_TRUE(gets_offset(*west, "lag", "lag", {1}));
}

TEST_F(LinkGroupsTest, AShareGroupKeepsItsWaitingRecordsAndItsConfigs) {
  const auto work = [](const Site& site, size_t count) {
    ShareClient member(site.bootstrap(), "workers", {"jobs", PartitionIndex(0)});
    member.join();
    Texts values;
    for (const ShareClient::Record& record : member.take(count)) {
      values.push_back(record.value);
      EXPECT_EQ(member.acknowledge(record.offset, QueueAck::accept), ErrorCode::NONE);
    }
    member.leave();
    return values;
  };
  mirror_new_topic("jobs", 2);
  set_group_configs(
      east->servers(), "workers",
      {{"share.auto.offset.reset", "earliest"}, {"share.record.lock.duration.ms", "45000"}});
  ASSERT_THAT(work(*east, 2), ElementsAre("v0", "v1"));
  write_numbered(*east, "jobs", "waiting", 3);
  west->run("link promote --name jobs --execute --timeout 60");
  EXPECT_THAT(west->run("kafka-configs --describe --entity-type groups --entity-name workers"),
              HasSubstr("share.record.lock.duration.ms=45000"));
  EXPECT_THAT(work(*west, 3), ElementsAre("waiting0", "waiting1", "waiting2"));
}

}  // namespace
}  // namespace quokka::link_tests::groups
