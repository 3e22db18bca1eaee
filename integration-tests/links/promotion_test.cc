// How mirrors become writable, and how a former source becomes the mirror.
#include <fmt/core.h>
#include <gmock/gmock.h>

#include <atomic>
#include <filesystem>
#include <future>

#include "coord/link/link_znode.h"
#include "integration-tests/clients/group_member.h"
#include "integration-tests/faults/raw_transactions.h"
#include "integration-tests/links/site_records.h"

namespace quokka::link_tests::promotion {
namespace {

using testing::ContainsRegex;
using testing::ElementsAre;
using testing::HasSubstr;

// The first batch of a producer that has the same id in both clusters.
WrittenBatch first_batch_of_producer(const std::string& value, int32_t partition = 0) {
  return {value,
          value,
          partition,
          {.producer_id = ProducerId(0), .producer_epoch = ProducerEpoch(0), .base_sequence = 0}};
}

TEST(LinkPromotionTest, L9AGroupMovesWithoutSkippingOrRepeatingARecord) {
  Site east, west;
  east.create_topic("orders");
  write_numbered(east, "orders", "v", 5);
  west.link_from(east, "orders");
  // With this interval, the group's offset depends on the last sync of `promote`.
  west.run("link alter --name orders --sync-interval-ms 3600000 --execute --wait");
  write_numbered(east, "orders", "w", 2);
  commit(east, "billing", "orders", {4});

  EXPECT_THAT(west.run("link promote --name orders --execute --wait --timeout 60"),
              ContainsRegex("orders +0 +7"));
  // Some clients would deliver a control record as a message, or wait for its offset.
  EXPECT_EQ(batches_of(west, 1, "orders"), batches_of(east, 1, "orders"));
  EXPECT_EQ(write(west, "orders", {.value = "west"}), 7);
  const GroupMember member(west.bootstrap(), "billing", "orders");
  ASSERT_TRUE(gets_offset(west, "billing", "orders", {8}));
  EXPECT_THAT(member.values()[0], ElementsAre("v4", "w0", "w1", "west"));
}

TEST(LinkPromotionTest, PromoteRefusesWhileTheSourceIsWrittenToOrUnreachable) {
  Site east, west;
  east.create_topic("orders");
  west.link_from(east, "orders");
  const std::string promote = "link promote --name orders --execute --timeout 60";
  std::atomic<bool> is_done = false;
  std::future<void> writer = std::async(std::launch::async, [&] {
    eventually_slowly(kWaitMs, [&] {
      write(east, "orders");
      return is_done.load();
    });
  });
  const ShellResult while_written = west.tool(promote);
  is_done = true;
  writer.get();
  EXPECT_EQ(while_written.status, 1);
  EXPECT_THAT(while_written.output, HasSubstr("The source is still written to"));

  RawTransactions transaction(east.bootstrap(), "open", "orders");
  transaction.init();
  transaction.add_partition();
  ASSERT_EQ(transaction.produce("open", 0), ErrorCode::NONE);
  EXPECT_THAT(west.run_rejected(promote), HasSubstr("has an open transaction"));
  ASSERT_TRUE(becomes_identical(east, west, "orders"));

  east.servers().kill_broker(1);
  EXPECT_THAT(west.run_rejected(promote), HasSubstr("use `quokka link failover`"));
  EXPECT_FALSE(try_write(west, "orders", {}));
}

TEST(LinkPromotionTest, PromoteRefusesWhileAMatchingTopicHasNoMirror) {
  Site east, west;
  east.create_topic("orders");
  west.link_from(east, "orders");
  for (const Site* site : {&west, &east}) site->create_topic("orders-new");
  write(east, "orders-new");
  const std::string promote = "link promote --name orders --execute --timeout 60";
  EXPECT_THAT(west.run_rejected(promote), HasSubstr("Topic orders-new cannot be mirrored"));
  EXPECT_THAT(west.run("link failover --name orders"), HasSubstr("Warning: Topic orders-new"));
  west.run("link alter --name orders --exclude-topic orders-new --execute");
  west.run(promote);
  EXPECT_TRUE(try_write(west, "orders", {}));
}

TEST(LinkPromotionTest, NoPromotionIsSilentAboutATopicThatWasNotCreated) {
  Site east, west(2);
  west.run(create_command("orders", east.bootstrap()) + " --execute");
  west.run("link pause --name orders --execute");
  east.create_topic("orders");
  EXPECT_THAT(west.run_rejected("link promote --name orders --execute"), HasSubstr("is paused"));
  // One broker is too few for the mirror's replication factor.
  ASSERT_EQ(west.servers().stop_broker(2), 0);
  west.run("link resume --name orders --execute");
  west.await("orders", "a mirror", [](const auto& link) { return !link.mirrors.empty(); });
  EXPECT_THAT(west.run_rejected("link failover --name orders --execute"),
              HasSubstr("nothing to fail over to"));
  EXPECT_THAT(west.run("link delete --name orders --execute"),
              HasSubstr("all their records are missing: orders."));
}

TEST(LinkPromotionTest, ATopicThatIsDeletedAfterADrillIsReportedAndCopiedAgainOnRequest) {
  Site east, west;
  east.create_topic("orders");
  write(east, "orders");
  west.link_from(east, "orders");
  const std::string failover = "link failover --name orders --topic orders --execute";
  west.run(failover);
  west.run("kafka-topics --delete --topic orders");
  const links::LinkReport report =
      west.await("orders", "a warning", [](const auto& link) { return !link.warnings.empty(); });
  EXPECT_THAT(report.warnings[0], HasSubstr("promoted and then deleted"));
  EXPECT_THAT(west.run_rejected(failover), HasSubstr("deleted after their promotion"));
  EXPECT_THAT(west.run_rejected("link failover --name orders --execute"),
              HasSubstr("deleted after"));
  west.run("link resume --name orders --topic orders --execute --wait --timeout 60");
  EXPECT_TRUE(becomes_identical(east, west, "orders"));
  EXPECT_FALSE(try_write(west, "orders", {}));
}

TEST(LinkPromotionTest, FailoverWithoutASourceReportsEndsLagAndAbortedTransactions) {
  Site east, west;
  east.create_topic("orders");
  RawTransactions transaction(east.bootstrap(), "open", "orders");
  transaction.init(600'000);
  transaction.add_partition();
  // The throttle lets this batch pass, and then nothing for several minutes.
  ASSERT_EQ(transaction.produce(std::string(500'000, 'x'), 0), ErrorCode::NONE);
  write_numbered(east, "orders", "lost", 9);
  west.run(create_command("orders", east.bootstrap()) + " --throttle 1024 --execute");
  ASSERT_TRUE(reaches(west, "orders", {0, 1}));
  west.await("orders", "a lag of 9", [](const auto& link) { return link.lag_records == 9; });
  west.await_syncs("orders");
  east.servers().kill_broker(1);

  const std::string output = west.run("link failover --name orders --execute --wait --timeout 60");
  EXPECT_THAT(output, ContainsRegex("END-OFFSET\n *orders +0 +1 *\n"));
  EXPECT_THAT(output, HasSubstr("The last known lag of orders was 9 records"));
  EXPECT_THAT(output, HasSubstr("The group offsets were copied at"));
  EXPECT_THAT(output, ContainsRegex("FIRST-OFFSET\n *orders +0 +[0-9]+ +0 *\n"));
  // The abort marker precedes this record.
  write(west, "orders", {.value = "west"});
  EXPECT_THAT(consume(west, "orders", "read_committed"), ElementsAre("2:west"));
  const links::MirrorReport mirror =
      mirror_in(report_in(west.run("link status --json")).links.at(0), "orders");
  EXPECT_THAT(mirror.end_offsets, ElementsAre(1));
  EXPECT_EQ(mirror.promotion.value().aborted_count, 1);
}

TEST(LinkPromotionTest, L1AReusedProducerIdIsNoDuplicateOnAnyReplica) {
  Site east, west(2);
  east.create_topic("orders", 3);
  for (const int32_t partition : {0, 1, 2})
    write(east, "orders", first_batch_of_producer("east", partition));
  west.link_from(east, "orders");
  west.run("link failover --name orders --execute");
  // Each round writes to one more partition. The batches of the earlier rounds are duplicates.
  const auto write_up_to = [&](int32_t last) {
    for (int32_t partition = 0; partition <= last; ++partition) {
      Result<int64_t> offset = 0;
      ASSERT_TRUE(eventually_slowly(kWaitMs, [&] {
        return (offset = try_write(west, "orders", first_batch_of_producer("west", partition)))
            .ok();
      })) << offset.error().message;
      EXPECT_EQ(*offset, 1) << "Partition " << partition << " in round " << last;
    }
  };
  write_up_to(0);
  write_up_to(0);
  const int leader = west.leader_of("orders", 1);
  ASSERT_EQ(west.servers().stop_broker(leader), 0);
  write_up_to(1);
  // The link is not needed to tell the two producers apart.
  west.delete_links();
  west.restart_broker(3 - leader);
  write_up_to(2);
  west.start_broker(leader);
  west.await_in_sync("orders");
  ASSERT_EQ(west.servers().stop_broker(3 - leader), 0);
  write_up_to(2);
  EXPECT_THAT(consume(west, "orders"), ElementsAre("0:east", "1:west"));
}

TEST(LinkPromotionTest, AMirrorIsCompactedAndItsProducerResetSurvivesThat) {
  // The source never compacts, so the mirror must do it itself.
  Site east(1, {{"log.cleaner.backoff.ms", "3600000"}});
  Site west(1, {{"log.cleaner.backoff.ms", "100"}});
  east.create_topic("table", 1,
                    {{"cleanup.policy", "compact"},
                     {"segment.bytes", "1024"},
                     {"delete.retention.ms", "0"},
                     {"min.cleanable.dirty.ratio", "0.01"}});
  write(east, "table", first_batch_of_producer("east"));
  west.link_from(east, "table");
  // The values share one key, and fill several segments.
  const auto overwrite_until_compacted = [&](Site& site, const std::string& stem) {
    write_numbered(site, "table", stem + std::string(600, 'x'), 6);
    return reaches(west, "table", bounds_of(site, "table")) && eventually_slowly(kWaitMs, [&] {
             return std::ranges::count_if(batches_of(west, 1, "table"), [&](const auto& batch) {
                      return batch.contains(stem);
                    }) <= 2;
           });
  };
  ASSERT_TRUE(overwrite_until_compacted(east, "mirrored"));
  EXPECT_EQ(batches_of(east, 1, "table").size(), 7U);
  west.run("link failover --name table --execute");
  for (const char* stem : {"first", "second"}) ASSERT_TRUE(overwrite_until_compacted(west, stem));

  // After a crash without snapshots, the broker derives the producers from the compacted log.
  west.servers().kill_broker(1);
  for (const auto& entry :
       std::filesystem::directory_iterator(west.servers().data_directory(1) + "/table-0"))
    if (entry.path().extension() == ".snapshot") std::filesystem::remove(entry.path());
  west.start_broker(1);
  const int64_t end = bounds_of(west, "table").second;
  EXPECT_EQ(write(west, "table", first_batch_of_producer("west")), end);
  EXPECT_EQ(consume(west, "table").at(0), "0:east");
}

TEST(LinkPromotionTest, L5AFailoverOfManyTopicsNeedsFewWritesToZookeeper) {
  constexpr int kTopics = 60, kPartitions = 5;
  Site east, west;
  const auto topic = [](int number) { return fmt::format("many-{}", number); };
  KafkaAdmin admin = east.admin();
  for (int i = 0; i < kTopics; ++i) {
    ASSERT_EQ(admin.create_topic(topic(i), kPartitions, 1), RdKafka::ERR_NO_ERROR);
    write(east, topic(i), {.partition = i % kPartitions});
  }
  west.link_from(east, "many");
  east.servers().kill_broker(1);

  const auto version = [&] { return west.znodes().stat(links::link_path("many")).value().version; };
  const int32_t before = version();
  const links::LinksReport report =
      report_in(west.run("link failover --name many --execute --json"));
  EXPECT_LE(version() - before, 10);
  for (int i = 0; i < kTopics; ++i) {
    const int32_t partition = i % kPartitions;
    std::vector<int64_t> ends(kPartitions);
    ends[static_cast<size_t>(partition)] = 1;
    EXPECT_EQ(mirror_in(report.links.at(0), topic(i)).end_offsets, ends) << topic(i);
    EXPECT_EQ(write(west, topic(i), {.partition = partition}), 1);
  }
}

TEST(LinkPromotionTest, L7FailoverSucceedsOnlyOnceTheTopicsTakeWrites) {
  Site east, west(2, {{"min.insync.replicas", "2"}});
  east.create_topic("orders", 2);
  write(east, "orders");
  west.link_from(east, "orders");
  ASSERT_TRUE(becomes_identical(east, west, "orders"));
  ASSERT_EQ(west.servers().stop_broker(2), 0);
  EXPECT_THAT(west.run_rejected("link failover --name orders --execute --timeout 4"),
              HasSubstr("min.insync.replicas"));
  EXPECT_FALSE(try_write(west, "orders", {}));

  west.servers().start_broker(2);
  west.run("link failover --name orders --execute");
  EXPECT_EQ(write(west, "orders"), 1);
  EXPECT_EQ(write(west, "orders", {.partition = 1}), 0);
}

TEST(LinkPromotionTest, PromoteIgnoresATopicThatWasPromotedAndReversedBefore) {
  Site east, west;
  for (const char* topic : {"orders", "orders-first"}) east.create_topic(topic);
  west.link_from(east, "orders");
  west.run("link promote --name orders --topic orders-first --execute");
  east.run("link reverse --name orders --execute --source-bootstrap-server " + west.bootstrap());
  EXPECT_THAT(west.run("link promote --name orders --execute"), HasSubstr("take writes"));
}

TEST(LinkPromotionTest, ReverseSavesTheExtraRecordsAndCopiesOnlyTheDifference) {
  constexpr int kSharedBatchBytes = 50'000;
  Site east(2), west;
  east.create_topic("orders");
  write_numbered(east, "orders", std::string(kSharedBatchBytes, 'x'), 10);
  west.link_from(east, "orders");
  ASSERT_TRUE(becomes_identical(east, west, "orders"));
  const std::string reverse = "link reverse --name orders --execute --timeout 60 " +
                              ("--source-bootstrap-server " + west.bootstrap());
  EXPECT_THAT(east.run_rejected(reverse), HasSubstr("has promoted none"));
  west.run("link failover --name orders --execute");
  write_numbered(east, "orders", "only-east", 3);
  write_numbered(west, "orders", "only-west", 5);
  commit(west, "billing", "orders", {13});
  commit(east, "only-in-east", "orders", {12});
  const int leader = east.leader_of("orders");
  const Texts before = batches_of(east, leader, "orders");

  {
    const GroupMember forgotten(east.bootstrap(), "forgotten", "orders");
    ASSERT_TRUE(gets_offset(east, "forgotten", "orders", {13}));
    EXPECT_THAT(east.run_rejected(reverse), HasSubstr("forgotten (topic orders)"));
  }
  ASSERT_TRUE(eventually_slowly(kWaitMs, [&] {
    return east.run("kafka-consumer-groups --describe --group forgotten --state").contains("Empty");
  }));
  EXPECT_THAT(east.run(reverse), HasSubstr("Set aside offsets 10 to 12 of orders-0."));
  ASSERT_TRUE(becomes_identical(west, east, "orders"));
  EXPECT_EQ(stray_batches(east, leader, "orders"), Texts(before.begin() + 10, before.end()));
  double fetched_bytes = 0;
  for (const int id : {1, 2})
    fetched_bytes +=
        east.servers()
            .metric(id, R"(kafka_server_Link_Count{name="BytesInPerSec",link="orders"})")
            .value_or(0);
  EXPECT_GT(fetched_bytes, 0);
  EXPECT_LT(fetched_bytes, kSharedBatchBytes);
  EXPECT_TRUE(gets_offset(east, "billing", "orders", {13}));
  EXPECT_TRUE(gets_offset(east, "only-in-east", "orders", {10})) << "it would skip new records";
  EXPECT_FALSE(try_write(east, "orders", {}));

  east.run("link promote --name orders --execute");
  EXPECT_EQ(write(east, "orders"), 15);
  // West's link still says that west was promoted.
  EXPECT_THAT(west.run_rejected("link promote --name orders --execute"),
              HasSubstr("must name the other cluster"));
  EXPECT_THAT(west.run_rejected("link failover --name orders --execute"),
              HasSubstr("must name the other cluster"));
}

}  // namespace
}  // namespace quokka::link_tests::promotion
