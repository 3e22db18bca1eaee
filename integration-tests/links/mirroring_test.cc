// What a link copies while both clusters are healthy, and what clients can do with a mirror.
// In this folder, L1 to L16 mark the tests of failures that users of other mirroring systems had.
#include <fmt/core.h>
#include <gmock/gmock.h>

#include <chrono>
#include <filesystem>
#include <memory>

#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/faults/raw_transactions.h"
#include "integration-tests/links/site_pair.h"
#include "integration-tests/queues/share_client.h"

namespace quokka::link_tests::mirroring {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class MirroringTest : public SitePair {
 public:
  static void SetUpTestSuite() {
    east = std::make_unique<Site>(2);
    west = std::make_unique<Site>(2);
  }
};

TEST_F(MirroringTest, CreateShowsItsPlanAndStatusShowsTheMirrors) {
  east->create_topic("plan", 2);
  write_numbered(*east, "plan", "v", 3);
  const std::string plan = west->run(create_command("plan", east->bootstrap()));
  EXPECT_THAT(plan, HasSubstr("mirror plan of topic plan (partitions: 2, replication factor: 2)"));
  EXPECT_THAT(plan, HasSubstr("Nothing has been changed"));
  EXPECT_EQ(west->run("link status"), "This cluster has no links.\n");
  west->run_rejected("link status --check");
  EXPECT_FALSE(west->znodes().stat("/brokers/topics/plan"));

  west->link_from(*east, "plan");
  ASSERT_TRUE(reaches(*west, "plan", {0, 3}));
  EXPECT_THAT(west->run("link status --check"),
              testing::ContainsRegex("plan +mirroring +2 +0 +[0-9.]+ +yes "));
  const links::LinksReport json = report_in(west->run("link status --json --partitions"));
  EXPECT_EQ(mirror_in(json.links.at(0), "plan").partitions.at(0).high_watermark, 3);
}

TEST_F(MirroringTest, BatchesAreIdenticalWithCompressionAndTransactions) {
  east->create_topic("bytes");
  const auto send_compressed = [](const std::string& codec) {
    KafkaProducer producer(east->bootstrap(), {{"compression.type", codec}});
    for (int i = 0; i < 20; ++i)
      producer.send("bytes", {.timestamp_ms = 4'000'000'000'000 + i,
                              .key = std::to_string(i),
                              .value = codec + std::string(200, 'x'),
                              .headers = {{"codec", codec}}});
    producer.flush_all_delivered();
  };
  for (const char* codec : {"none", "gzip", "snappy"}) send_compressed(codec);
  west->link_from(*east, "bytes");
  for (const char* codec : {"lz4", "zstd"}) send_compressed(codec);
  TransactionalClient producer(east->bootstrap(), "bytes", {{"compression.type", "lz4"}});
  for (const std::string value : {"committed", "aborted", "last"}) {
    producer.begin();
    producer.send("bytes", 0, value);
    producer.flush();
    value == "aborted" ? producer.abort() : producer.commit();
  }
  ASSERT_TRUE(reaches(*east, "bytes", {0, 106}));

  ASSERT_TRUE(becomes_identical(*east, *west, "bytes"));
  const Texts records = consume(*west, "bytes", "read_committed");
  EXPECT_EQ(records, consume(*east, "bytes", "read_committed"));
  ASSERT_EQ(records.size(), 102U);
  EXPECT_THAT(Texts(records.begin() + 100, records.end()),
              ElementsAre("100:committed", "104:last"));
}

TEST_F(MirroringTest, AMirrorRejectsProduceDeleteRecordsAndCreatePartitions) {
  mirror_new_topic("fixed", 3);
  const Result<int64_t> written = try_write(*west, "fixed", {});
  ASSERT_FALSE(written);
  EXPECT_FALSE(is_retriable(written.code()));
  EXPECT_THAT(written.error().message, HasSubstr("read-only mirror of link fixed"));
  KafkaProducer producer(west->bootstrap());
  producer.send("fixed", 0, "record");
  const auto code = static_cast<RdKafka::ErrorCode>(written.code());
  EXPECT_EQ(producer.flush().at(0).error, code);
  EXPECT_THAT([] { west->admin().delete_records("fixed", 0, 2); },
              testing::ThrowsMessage<std::runtime_error>(HasSubstr(RdKafka::err2str(code))));
  EXPECT_THAT(west->run_rejected("kafka-topics --alter --topic fixed --partitions 2"),
              HasSubstr("read-only mirror of link fixed"));
  EXPECT_EQ(bounds_of(*west, "fixed"), Bounds(0, 3));
  EXPECT_THAT(west->znodes().children("/brokers/topics/fixed/partitions"), ElementsAre("0"));
}

TEST_F(MirroringTest, AnAbortedLocalTransactionAddsNoMarker) {
  mirror_new_topic("marker", 3);
  RawTransactions local(west->bootstrap(), "marker", "marker");
  local.init();
  local.add_partition();
  EXPECT_NE(local.produce("local", 0), ErrorCode::NONE);
  ASSERT_EQ(local.end(false), ErrorCode::NONE);
  ASSERT_TRUE(eventually_slowly(kWaitMs, [&] { return local.state() == "CompleteAbort"; }));
  EXPECT_EQ(bounds_of(*west, "marker"), Bounds(0, 3));
  write(*east, "marker");
  EXPECT_TRUE(becomes_identical(*east, *west, "marker"));
}

TEST_F(MirroringTest, AnOpenTransactionOfTheSourceDoesNotHangAndCannotBeAborted) {
  mirror_new_topic("foreign", 1);
  RawTransactions transaction(east->bootstrap(), "foreign", "foreign");
  transaction.init(600'000);
  transaction.add_partition();
  ASSERT_EQ(transaction.produce("open", 0), ErrorCode::NONE);
  ASSERT_TRUE(reaches(*west, "foreign", {0, 2}));
  const std::string findings = west->tool("explain --topic foreign").output;
  EXPECT_THAT(findings, HasSubstr("read-only mirror"));
  EXPECT_THAT(findings, Not(HasSubstr("kafka-transactions.sh")));
  EXPECT_THAT(
      west->run_rejected("kafka-transactions abort --topic foreign --partition 0 --start-offset 1"),
      HasSubstr("still open"));
}

TEST_F(MirroringTest, L3AnIdleMirrorFollowsTheLogStartUnlessItOptsOut) {
  mirror_new_topic("idle", 10);
  mirror_new_topic("archive", 10, "--follow-deletions false");
  for (const char* topic : {"archive", "idle"}) east->admin().delete_records(topic, 0, 6);
  EXPECT_TRUE(reaches(*west, "idle", {6, 10}));
  write(*east, "archive");
  ASSERT_TRUE(eventually(kWaitMs, [] { return bounds_of(*west, "archive").second == 11; }));
  west->await_syncs("archive");
  EXPECT_EQ(bounds_of(*west, "archive"), Bounds(0, 11));
}

// A link has no start time, so L4 concerns the two other ways to start at a wrong offset.
TEST_F(MirroringTest, L4ANewMirrorStartsAtTheLogStartOfItsSource) {
  east->create_topic("start", 2);
  for (const int32_t partition : {0, 1}) write_numbered(*east, "start", "v", 10, partition);
  east->admin().delete_records("start", 0, 8);
  east->admin().delete_records("start", 1, 10);
  west->link_from(*east, "start");
  EXPECT_TRUE(reaches(*west, "start", {8, 10}, 0));
  EXPECT_THAT(consume(*west, "start"), ElementsAre("8:v8", "9:v9"));
  EXPECT_TRUE(reaches(*west, "start", {10, 10}, 1));
  write(*east, "start", {.partition = 1});
  EXPECT_TRUE(reaches(*west, "start", {10, 11}, 1));
}

TEST_F(MirroringTest, ANewMirrorListsTheOffsetsOfItsSourceWithoutFollowingDeletions) {
  east->create_topic("listed");
  write_numbered(*east, "listed", "v", 10);
  east->admin().delete_records("listed", 0, 9);
  west->link_from(*east, "listed", "--follow-deletions false");
  EXPECT_TRUE(reaches(*west, "listed", {9, 10}));
  for (const std::string time : {"1", "max-timestamp"})
    EXPECT_EQ(west->run("kafka-get-offsets --topic listed --time " + time), "listed:0:9\n");
}

TEST_F(MirroringTest, L8OffsetsAreClampedToTheEndOfTheMirror) {
  east->create_topic("clamp", 2);
  write_numbered(*east, "clamp", "v", 5);
  commit(*east, "clamp", "clamp", {8}, 0);
  commit(*east, "clamp", "clamp", {3}, 1);
  west->link_from(*east, "clamp");
  EXPECT_TRUE(gets_offset(*west, "clamp", "clamp", {5}, 0));
  EXPECT_TRUE(gets_offset(*west, "clamp", "clamp", {0}, 1)) << "The partition is empty.";
  write_numbered(*east, "clamp", "later", 5);
  EXPECT_TRUE(gets_offset(*west, "clamp", "clamp", {8}, 0));
}

TEST_F(MirroringTest, L10OffsetZeroRewindsAndMetadataAreCopied) {
  mirror_new_topic("zero", 5, "--group 'zero.*'");
  commit(*east, "unselected", "zero", {2});
  commit(*east, "zero", "zero", {0});
  EXPECT_TRUE(gets_offset(*west, "zero", "zero", {0}));
  // The source's leader epoch means nothing in the destination.
  commit(*east, "zero", "zero", {4, "100% of it", 0});
  EXPECT_TRUE(gets_offset(*west, "zero", "zero", {4, "100% of it", -1}));
  commit(*east, "zero", "zero", {1});
  EXPECT_TRUE(gets_offset(*west, "zero", "zero", {1}));
  EXPECT_EQ(committed(*west, "unselected", "zero").offset, -1);
}

TEST_F(MirroringTest, AnActiveGroupKeepsItsOwnOffsets) {
  mirror_new_topic("active", 5);
  GroupMember member(west->bootstrap(), "active", "active");
  ASSERT_TRUE(gets_offset(*west, "active", "active", {5}));
  commit(*east, "active", "active", {2});
  commit(*east, "bystander", "active", {3});
  ASSERT_TRUE(gets_offset(*west, "bystander", "active", {3}));
  west->await_syncs("active");
  EXPECT_EQ(committed(*west, "active", "active").offset, 5);
  EXPECT_THAT(west->run("link promote --name active"),
              HasSubstr("in use in this cluster, so they keep their own offsets: active"));
}

TEST_F(MirroringTest, L12AMirrorHasTheEffectiveConfigsOfItsSource) {
  Site source(1, {{"log.cleanup.policy", "compact"}, {"log.retention.ms", "777000000"}});
  source.create_topic("configs", 1, {{"segment.ms", "888000"}, {"min.insync.replicas", "2"}});
  west->link_from(source, "configs");
  const auto configs = [] { return west->znodes().text("/config/topics/configs").value_or(""); };
  EXPECT_THAT(configs(), HasSubstr(R"("cleanup.policy":"compact")"));
  EXPECT_THAT(configs(), HasSubstr(R"("retention.ms":"777000000")"));
  EXPECT_THAT(configs(), HasSubstr(R"("segment.ms":"888000")"));
  EXPECT_THAT(configs(), Not(HasSubstr("min.insync.replicas")));

  source.run("kafka-configs --alter --topic configs --add-config retention.ms=999000000");
  EXPECT_TRUE(eventually_slowly(kWaitMs, [&] {
    return testing::Value(configs(), HasSubstr(R"("retention.ms":"999000000")"));
  })) << configs();
}

TEST_F(MirroringTest, L13NewPartitionsAndTopicsAreCopiedFromTheirStart) {
  mirror_new_topic("grow", 2, "--exclude-topic grow-excluded");
  // The pause puts records into the new partitions before the link sees them.
  west->run("link pause --name grow --execute");
  ASSERT_EQ(east->admin().add_partitions("grow", 2), RdKafka::ERR_NO_ERROR);
  write_numbered(*east, "grow", "v", 4, 1);
  for (const char* topic : {"grow-excluded", "unmatched-grow", "grow-new"})
    east->create_topic(topic);
  write_numbered(*east, "grow-new", "v", 3);
  west->run("link resume --name grow --execute");
  EXPECT_TRUE(becomes_identical(*east, *west, "grow", 1));
  EXPECT_TRUE(becomes_identical(*east, *west, "grow-new"));
  EXPECT_EQ(west->status("grow").mirrors.size(), 2U);
}

TEST_F(MirroringTest, L14RecordsThatTheSourceDeletedFirstAreReported) {
  mirror_new_topic("gap", 3);
  west->run("link pause --name gap --execute --wait");
  write_numbered(*east, "gap", "missed", 7);
  east->admin().delete_records("gap", 0, 8);
  EXPECT_THAT(west->run_rejected("link resume --name gap --execute --wait --timeout 60"),
              HasSubstr("has stopped"));
  EXPECT_THAT(west->await_state("gap", "gap", "stopped").problem,
              HasSubstr("deleted offsets 3 to 7"));
  EXPECT_EQ(bounds_of(*west, "gap"), Bounds(0, 3));
  EXPECT_THAT(west->run_rejected("link promote --name gap --execute"),
              HasSubstr("does not equal the source"));

  west->run("link resume --name gap --accept-differences --execute --wait --timeout 60");
  ASSERT_TRUE(reaches(*west, "gap", {8, 10}));
  EXPECT_THAT(consume(*west, "gap"), ElementsAre("8:missed5", "9:missed6"));
}

TEST_F(MirroringTest, AMirrorSkipsTheRecordsThatKafkaStreamsHasPurged) {
  const std::string topic = "shop-by-customer-repartition";
  east->create_topic(topic, 1, {{"retention.ms", "-1"}});
  write(*east, topic);
  west->link_from(*east, "shop");
  west->run("link pause --name shop --execute --wait");
  write_numbered(*east, topic, "v", 5);
  commit(*east, "shop", topic, {4});
  east->admin().delete_records(topic, 0, 4);
  west->run("link resume --name shop --execute --wait --timeout 60");
  ASSERT_TRUE(reaches(*west, topic, {4, 6}));
  EXPECT_THAT(consume(*west, topic), ElementsAre("4:v3", "5:v4"));
  EXPECT_TRUE(gets_offset(*west, "shop", topic, {4}));
  west->await_protection("shop");
}

TEST_F(MirroringTest, TopicsOfConnectAreMirroredDespiteTheirUnderscores) {
  const Texts topics{"__amazon_msk_connect_offsets_orders", "__debezium-heartbeat.orders"};
  for (const std::string& topic : topics) {
    east->create_topic(topic);
    write(*east, topic);
  }
  commit(*east, "connect", topics[0], {1});
  west->link_from(*east, "connect", "--topic '_.*'");
  ASSERT_EQ(west->status("connect").mirrors.size(), 2U) << "__consumer_offsets gets no mirror.";
  for (const std::string& topic : topics) EXPECT_TRUE(becomes_identical(*east, *west, topic));
}

TEST_F(MirroringTest, L16ARecordAboveEveryLimitIsCopied) {
  east->create_topic("large", 1, {{"max.message.bytes", "4000000"}});
  write(*east, "large", {.value = std::string(3'000'000, 'x')});
  write(*east, "large");
  east->run("kafka-configs --alter --topic large --add-config max.message.bytes=1000");
  west->link_from(*east, "large");
  EXPECT_TRUE(becomes_identical(*east, *west, "large"));
}

TEST_F(MirroringTest, APausedMirrorCopiesNothingAndStaysReadOnly) {
  east->create_topic("pause-not");
  mirror_new_topic("pause", 2);
  west->run("link pause --name pause --topic pause --execute --wait");
  west->await_state("pause", "pause", "paused");
  write_numbered(*east, "pause", "later", 3);
  write_numbered(*east, "pause-not", "v", 3);
  ASSERT_TRUE(becomes_identical(*east, *west, "pause-not"));
  EXPECT_EQ(bounds_of(*west, "pause"), Bounds(0, 2));
  EXPECT_FALSE(try_write(*west, "pause", {}));
  EXPECT_THAT(west->run_rejected("link status --check"), HasSubstr("Protected: no"));
  EXPECT_THAT(west->run_rejected("link promote --name pause --execute"), HasSubstr("is paused"));
  west->run("link resume --name pause --execute --wait");
  EXPECT_TRUE(becomes_identical(*east, *west, "pause"));
}

TEST_F(MirroringTest, TheThrottleLimitsTheRateUntilItIsRemoved) {
  constexpr int kBatchBytes = 40'000, kBatches = 100, kThrottle = 40'000;
  east->create_topic("slow");
  write_numbered(*east, "slow", std::string(kBatchBytes, 'x'), kBatches);
  const auto began = std::chrono::steady_clock::now();
  west->run_rejected(create_command("slow", east->bootstrap()) +
                     fmt::format(" --throttle {} --execute --wait --timeout 3", kThrottle));
  int64_t copied = 0;
  ASSERT_TRUE(
      eventually_slowly(kWaitMs, [&] { return (copied = bounds_of(*west, "slow").second) >= 3; }));
  const std::chrono::duration<double> elapsed = std::chrono::steady_clock::now() - began;
  // A link starts with the bytes of one second, and pays for a response after it has arrived.
  EXPECT_LE(static_cast<double>(copied * kBatchBytes), kThrottle * (elapsed.count() + 2));
  EXPECT_GT(west->status("slow").lag_records, 0);
  west->run("link alter --name slow --throttle 0 --execute --wait --timeout 60");
  EXPECT_TRUE(becomes_identical(*east, *west, "slow"));
}

TEST_F(MirroringTest, DeleteKeepsTheRecordsAndMakesTheTopicWritable) {
  mirror_new_topic("keep", 2);
  EXPECT_THAT(west->run("link delete --name keep --execute"), HasSubstr("Link keep is deleted"));
  EXPECT_EQ(west->run("link status"), "This cluster has no links.\n");
  write(*east, "keep", {.value = "east"});
  EXPECT_EQ(write(*west, "keep", {.value = "west"}), 2);
  EXPECT_THAT(consume(*west, "keep"), ElementsAre("0:v0", "1:v1", "2:west"));
  EXPECT_THAT(consume(*east, "keep"), ElementsAre("0:v0", "1:v1", "2:east"));
}

TEST_F(MirroringTest, PrefixesGatherTopicsOfOneName) {
  Site north;
  for (Site* source : {east.get(), &north}) source->create_topic("gather");
  write(*east, "gather", {.value = "from east"});
  write(north, "gather", {.value = "from north"});
  commit(north, "gather", "gather", {1});
  west->link_from(*east, "gather", "--prefix east.");
  west->link_from(north, "north", "--topic gather --prefix north.");
  EXPECT_TRUE(becomes_identical(*east, *west, "gather", 0, "east."));
  EXPECT_TRUE(becomes_identical(north, *west, "gather", 0, "north."));
  EXPECT_TRUE(gets_offset(*west, "gather", "north.gather", {1}));
  EXPECT_EQ(committed(*west, "gather", "east.gather").offset, -1);
}

TEST(LinkChainTest, RecordsNeverReturnToAClusterThatTheyHavePassed) {
  std::map<std::string, Site> sites;
  for (const char* name : {"ap", "eu", "us"}) sites.try_emplace(name);
  const auto for_each_link = [&](const auto& visit) {
    for (auto& [name, source] : sites)
      for (auto& [ignored, site] : sites)
        if (&site != &source) visit(site, name);
  };
  for_each_link([&](Site& site, const std::string& name) {
    site.run(create_command(name, sites[name].bootstrap()) + " --execute --topic '.*' --prefix " +
             name + ".");
  });
  sites["eu"].create_topic("orders");
  write(sites["eu"], "orders");
  ASSERT_TRUE(becomes_identical(sites["eu"], sites["ap"], "orders", 0, "us.eu."));
  ASSERT_TRUE(becomes_identical(sites["eu"], sites["us"], "orders", 0, "ap.eu."));
  for_each_link([](Site& site, const std::string& name) { site.await_syncs(name); });
  Texts copies;
  for (auto& [name, site] : sites)
    for (const std::string& topic : site.znodes().children("/brokers/topics"))
      if (topic.ends_with("orders")) copies.push_back(name + ":" + topic);
  EXPECT_THAT(copies, ElementsAre("ap:eu.orders", "ap:us.eu.orders", "eu:orders", "us:ap.eu.orders",
                                  "us:eu.orders"));
}

TEST_F(MirroringTest, TheEndOfAChainIsNotProtectedWhileItsMiddleIsPaused) {
  Site last;
  mirror_new_topic("chain", 2);
  last.link_from(*west, "chain");
  last.run("link status --check");
  west->run("link pause --name chain --execute --wait");
  write(*east, "chain");
  const links::LinkReport report =
      last.await("chain", "an incomplete mirror", [](const auto& link) {
        return mirror_in(link, "chain").protection.risk == links::Risk::incomplete;
      });
  EXPECT_EQ(report.lag_records, -1);
  EXPECT_THAT(last.run_rejected("link status --check"), HasSubstr("not protected there"));
  EXPECT_THAT(last.run_rejected("link promote --name chain --execute --timeout 3"),
              HasSubstr("a mirror in the source too"));
  west->run("link resume --name chain --execute");
  last.await_protection("chain");
  EXPECT_TRUE(becomes_identical(*east, last, "chain"));
}

TEST_F(MirroringTest, AShareGroupReadsAMirror) {
  mirror_new_topic("queue", 2);
  set_group_configs(west->servers(), "queue", {{"share.auto.offset.reset", "earliest"}});
  ShareClient member(west->bootstrap(), "queue", {"queue", PartitionIndex(0)});
  member.join();
  write(*east, "queue", {.value = "later"});
  Texts values;
  for (const ShareClient::Record& record : member.take(3)) {
    values.push_back(record.value);
    EXPECT_EQ(member.acknowledge(record.offset, QueueAck::accept), ErrorCode::NONE);
  }
  EXPECT_THAT(values, ElementsAre("v0", "v1", "later"));
  EXPECT_THAT(member.fetch().records, IsEmpty());
}

bool has_file_with(const std::string& directory, const std::string& text) {
  return shell(fmt::format("grep -r -q -F {} {}", text, directory)).status == 0;
}

TEST_F(MirroringTest, ATieredMirrorThatLosesItsLocalLogSkipsNoOffset) {
  Site tiered(1, tiering_keys(east->servers().directory() + "/resumed-store"));
  east->create_topic("resumed", 1, {{"segment.bytes", "1024"}});
  RawTransactions transaction(east->bootstrap(), "resumed", "resumed");
  transaction.init();
  transaction.add_partition();
  // The second batch begins the active segment, so the remote log ends inside the transaction.
  ASSERT_EQ(transaction.produce(std::string(800, 'x'), 0), ErrorCode::NONE);
  write(*east, "resumed", {.value = std::string(200, 'v')});
  ASSERT_EQ(transaction.end(false), ErrorCode::NONE);
  ASSERT_TRUE(reaches(*east, "resumed", {0, 3}));
  tiered.link_from(*east, "resumed");
  ASSERT_TRUE(reaches(tiered, "resumed", {0, 3}));
  tiered.run(
      "kafka-configs --alter --topic resumed "
      "--add-config remote.storage.enable=true,local.retention.bytes=1");
  ASSERT_TRUE(
      eventually_slowly(kWaitMs, [&] { return batches_of(tiered, 1, "resumed").size() == 2; }));

  tiered.run("link pause --name resumed --execute --wait");
  ASSERT_EQ(tiered.servers().stop_broker(1), 0);
  std::filesystem::remove_all(tiered.servers().data_directory(1) + "/resumed-0");
  tiered.start_broker(1);
  ASSERT_EQ(bounds_of(tiered, "resumed"), Bounds(0, 1));
  EXPECT_THAT(tiered.run("kafka-transactions describe-producers --topic resumed --partition 0"),
              testing::ContainsRegex("[[:space:]]0[[:space:]]*$"))
      << "The transaction at offset 0 must still be open.";
  tiered.run("link resume --name resumed --execute --wait --timeout 60");
  ASSERT_TRUE(reaches(tiered, "resumed", {0, 3}));
  EXPECT_THAT(consume(tiered, "resumed", "read_committed"),
              ElementsAre("1:" + std::string(200, 'v')));
}

TEST_F(MirroringTest, ATieredMirrorServesOldRecordsAndFollowsTheLogStart) {
  const std::string store = east->servers().directory() + "/store";
  Site tiered(1, tiering_keys(store));
  east->create_topic("tiered");
  tiered.link_from(*east, "tiered");
  tiered.run(
      "kafka-configs --alter --topic tiered "
      "--add-config remote.storage.enable=true,local.retention.ms=100");
  for (const int end : {3, 6}) {
    write_numbered(*east, "tiered", end == 3 ? "expired" : "v", 3);
    ASSERT_TRUE(reaches(tiered, "tiered", {0, end}));
    ASSERT_TRUE(eventually_slowly(kWaitMs, [&] { return batches_of(tiered, 1, "tiered").empty(); }))
        << tiered.servers().explanation();
  }
  EXPECT_EQ(consume(tiered, "tiered"), consume(*east, "tiered"));
  EXPECT_TRUE(has_file_with(store, "expired"));

  east->admin().delete_records("tiered", 0, 4);
  ASSERT_TRUE(reaches(tiered, "tiered", {4, 6}));
  EXPECT_THAT(consume(tiered, "tiered"), ElementsAre("4:v1", "5:v2"));
  EXPECT_TRUE(eventually_slowly(kWaitMs, [&] { return !has_file_with(store, "expired"); }));
}

TEST_F(MirroringTest, ATieredSourceIsReversedWithoutDownloadingItsLog) {
  const std::string store = east->servers().directory() + "/reversed-store";
  Site tiered(1, tiering_keys(store));
  tiered.create_topic("events", 1,
                      {{"remote.storage.enable", "true"}, {"local.retention.ms", "100"}});
  const auto upload = [&](const std::string& stem) {
    write_numbered(tiered, "events", stem, 3);
    return eventually_slowly(kWaitMs, [&] { return batches_of(tiered, 1, "events").empty(); });
  };
  ASSERT_TRUE(upload("shared"));
  ASSERT_TRUE(upload("last"));
  west->link_from(tiered, "events");
  west->run("link failover --name events --execute");
  ASSERT_TRUE(upload("only-tiered"));
  write_numbered(*west, "events", "only-west", 4);
  // From now on, every segment that is downloaded or copied again stays on the disk.
  tiered.run("kafka-configs --alter --topic events --delete-config local.retention.ms");

  tiered.run("link reverse --name events --execute --timeout 60 --source-bootstrap-server " +
             west->bootstrap());
  ASSERT_TRUE(reaches(tiered, "events", {0, 10}));
  EXPECT_EQ(consume(tiered, "events"), consume(*west, "events"));
  EXPECT_THAT(batches_of(tiered, 1, "events"), testing::Each(Not(HasSubstr("shared"))));
  EXPECT_THAT(tiered.logs(), HasSubstr("Removed offsets 6 to 8 from the remote log"));
  EXPECT_TRUE(has_file_with(store, "only-tiered"));
}

}  // namespace
}  // namespace quokka::link_tests::mirroring
