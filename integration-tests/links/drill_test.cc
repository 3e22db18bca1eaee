// How an operator gets a standby back: after a drill, a round trip or the deletion of its link.
#include <gmock/gmock.h>

#include <fstream>

#include "integration-tests/faults/raw_transactions.h"
#include "integration-tests/links/site_pair.h"

namespace quokka::link_tests::drill {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

using LinkDrillTest = SitePair;

std::string executed(const std::string& words, const std::string& link) {
  return "link " + words + " --execute --wait --timeout 60 --name " + link;
}

TEST_F(LinkDrillTest, OnlyRevertBringsTheStandbyBackAndItLeavesProductionAlone) {
  mirror_new_topic("drill", 3);
  west->run(executed("failover", "drill"));
  write_numbered(*west, "drill", "trial", 2);
  commit(*west, "drill", "drill", {5, "", 0});
  write_numbered(*east, "drill", "real", 4);
  commit(*east, "drill", "drill", {2});
  const Texts production = batches_of(*east, 1, "drill");
  for (const std::string& words :
       {executed("resume", "drill"), create_command("drill", east->bootstrap()) + " --execute"})
    EXPECT_THAT(west->run_rejected(words), HasSubstr("`quokka link revert`"));
  EXPECT_EQ(west->status("drill").lag_records, -1);
  west->run_rejected("link status --check");

  west->run(executed("revert", "drill"));
  EXPECT_FALSE(try_write(*west, "drill", {}));
  EXPECT_TRUE(becomes_identical(*east, *west, "drill"));
  EXPECT_THAT(stray_batches(*west, 1, "drill"),
              ElementsAre(HasSubstr("trial0"), HasSubstr("trial1")));
  EXPECT_TRUE(gets_offset(*west, "drill", "drill", {2}));
  EXPECT_EQ(batches_of(*east, 1, "drill"), production);
  east->create_topic("drill-later");
  west->await_state("drill", "drill-later", "mirroring");
  west->await_protection("drill");
}

TEST_F(LinkDrillTest, RevertCopiesAPartitionAgainThatDeleteRecordsHasEmptied) {
  mirror_new_topic("emptied", 3);
  west->run(executed("failover", "emptied"));
  commit(*west, "only-west", "emptied", {3, "", 0});
  const std::string file = west->servers().directory() + "/offsets.json";
  std::ofstream(file) << R"({"partitions":[{"topic":"emptied","partition":0,"offset":3}]})";
  west->run("kafka-delete-records --offset-json-file " + file);
  ASSERT_TRUE(reaches(*west, "emptied", {3, 3}));

  west->run(executed("revert", "emptied"));
  EXPECT_TRUE(reaches(*west, "emptied", {0, 3}));
  west->await_protection("emptied");
  EXPECT_EQ(committed(*west, "only-west", "emptied").offset, 0)
      << "The source may have replaced the records that the group has read.";
}

TEST_F(LinkDrillTest, WritesToBothSidesAreReportedAndAFenceStopsThem) {
  mirror_new_topic("split", 1);
  east->create_topic("unfenced");
  west->run(executed("failover", "split"));
  write(*east, "split");
  west->await_gap("split", "link-diverged");
  write(*east, "split");
  EXPECT_EQ(west->await_gap("split", "link-split").topic, "split");
  EXPECT_THAT(west->tool("explain").output, HasSubstr("link-split"));

  east->run(executed("fence --topic split", "split"));
  EXPECT_FALSE(try_write(*east, "split", {}));
  east->restart_broker(1);
  const Result<int64_t> written = try_write(*east, "split", {});
  ASSERT_FALSE(written);
  EXPECT_THAT(written.error().message, HasSubstr("fenced for link split"));
  EXPECT_EQ(write(*east, "unfenced"), 0);
  east->run(executed("unfence", "split"));
  EXPECT_EQ(write(*east, "split"), 3);
  EXPECT_EQ(east->run("link status"), "This cluster has no links.\n");
}

TEST_F(LinkDrillTest, ARoundTripBehindAFenceLosesNothingAndLeavesNoConfigs) {
  mirror_new_topic("trip", 1);
  const std::string describe = "kafka-configs --describe --topic trip";
  const std::string configs = east->run(describe);
  RawTransactions transaction(east->bootstrap(), "trip", "trip");
  transaction.init();
  transaction.add_partition();
  ASSERT_EQ(transaction.produce("open", 0), ErrorCode::NONE);
  east->run(executed("fence --topic trip", "trip"));
  EXPECT_NE(transaction.produce("late", 1), ErrorCode::NONE);
  ASSERT_EQ(transaction.end(true), ErrorCode::NONE);
  ASSERT_TRUE(reaches(*east, "trip", {0, 3}));

  west->run(executed("promote", "trip"));
  write(*west, "trip", {"west"});
  east->run(executed("reverse --source-bootstrap-server " + west->bootstrap(), "trip"));
  east->await_protection("trip");
  west->run_rejected(executed("revert", "trip"));
  west->run(executed("fence --topic trip", "trip"));
  east->run(executed("promote", "trip"));
  write(*east, "trip", {"east"});
  west->run(executed("reverse", "trip"));
  ASSERT_TRUE(becomes_identical(*east, *west, "trip"));
  EXPECT_THAT(consume(*west, "trip", "read_committed"),
              ElementsAre("0:v0", "1:open", "3:west", "4:east"));
  EXPECT_EQ(east->run(describe), configs);

  // Both clusters have the link now.
  EXPECT_THAT(east->run_rejected(executed("failover", "trip")), HasSubstr("not the standby"));
  west->run(executed("failover", "trip"));
  EXPECT_THAT(west->run(executed("failover", "trip")), HasSubstr("already promoted"));
  EXPECT_EQ(write(*west, "trip"), 5);
}

TEST_F(LinkDrillTest, AdoptContinuesAnEqualTopicAndKeepsAnUnrelatedOne) {
  mirror_new_topic("copy", 3);
  west->delete_links();
  write(*east, "copy");
  EXPECT_THAT(west->run_rejected(create_command("copy", east->bootstrap())), HasSubstr("--adopt"));
  west->link_from(*east, "copy", "--adopt");
  EXPECT_TRUE(becomes_identical(*east, *west, "copy"));
  EXPECT_THAT(stray_batches(*west, 1, "copy"), IsEmpty());
  EXPECT_FALSE(try_write(*west, "copy", {}));

  // Only the record in the middle differs.
  for (const Site* site : {west.get(), east.get()}) {
    site->create_topic("copy-not");
    KafkaProducer producer(site->bootstrap(), {{"enable.idempotence", "false"}});
    for (const std::string& value : Texts{"first", site->bootstrap(), "last"})
      producer.send("copy-not", {.timestamp_ms = 4'000'000'000'000, .value = value});
    producer.flush_all_delivered();
  }
  const Texts own = batches_of(*west, 1, "copy-not");
  west->await_gap("copy", "link-incomplete");
  EXPECT_THAT(west->run_rejected(executed("alter --adopt", "copy")),
              HasSubstr("does not have the source's records from offset 1 on"));
  west->run_rejected("link status --check");
  west->run(executed("failover --topic copy-not", "copy"));
  EXPECT_EQ(batches_of(*west, 1, "copy-not"), own);
  EXPECT_EQ(write(*west, "copy-not"), 3);
}

}  // namespace
}  // namespace quokka::link_tests::drill
