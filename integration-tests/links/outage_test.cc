// A mirror may be the only copy, so it keeps its records whatever happens to the source.
#include <gmock/gmock.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <optional>

#include "coord/link/link_znode.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/links/site_records.h"

namespace quokka::link_tests::outage {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr const char* kAccept =
    "link resume --name orders --accept-differences --execute --wait --timeout 60";

void await_stop(const Site& site, const std::string& reason) {
  site.await("orders", "a stop because of: " + reason, [&](const links::LinkReport& link) {
    const links::MirrorReport mirror = mirror_in(link, "orders");
    return mirror.state == "stopped" && mirror.problem.contains(reason);
  });
}

links::Link stored_link(Site& site) {
  return links::decode_link("orders", site.znodes().text(links::link_path("orders")).value())
      .value();
}

// A crash leaves an older epoch, or none, if it comes before the controller's next poll.
void store_source_epoch(Site& site, int32_t epoch) {
  links::Link link = stored_link(site);
  link.mirrors.at("orders").source_epochs = {epoch};
  link.mirrors.at("orders").source_epoch_ends.clear();
  site.znodes().write(links::link_path("orders"), links::encode_link(link, false).value());
}

bool stores_source_epoch_end(Site& site, int64_t end) {
  return eventually_slowly(kWaitMs, [&] {
    return stored_link(site).mirrors.at("orders").source_epoch_ends == std::vector{end};
  });
}

TEST(LinkOutageTest, L2NewLeadersOnBothSidesGoOnAndKeepTheLogStart) {
  Site east(2), west(2);
  east.create_topic("orders");
  write_numbered(east, "orders", "v", 5);
  west.link_from(east, "orders");
  for (Site* site : {&west, &east}) {
    ASSERT_TRUE(becomes_identical(east, west, "orders"));
    const int leader = site->leader_of("orders");
    ASSERT_EQ(site->servers().stop_broker(leader), 0);
    write_numbered(east, "orders", "later", 2);
    ASSERT_TRUE(reaches(west, "orders", bounds_of(east, "orders")));
    site->start_broker(leader);
    site->await_in_sync("orders");
  }
  EXPECT_TRUE(becomes_identical(east, west, "orders"));
  EXPECT_EQ(bounds_of(west, "orders"), Bounds(0, 9));
}

TEST(LinkOutageTest, L11OffsetsAreCopiedAgainAfterAnOutageOnEitherSide) {
  Site east, west;
  east.create_topic("orders");
  write_numbered(east, "orders", "v", 5);
  commit(east, "billing", "orders", {1});
  west.link_from(east, "orders");
  ASSERT_EQ(committed(west, "billing", "orders").offset, 1) << "--wait includes the offsets.";

  ASSERT_EQ(east.servers().stop_broker(1), 0);
  west.await("orders", "an error of the offset sync", [](const links::LinkReport& link) {
    const auto sync = std::ranges::find(link.syncs, "offsets", &links::SyncReport::name);
    return sync != link.syncs.end() && !sync->error.empty();
  });
  const std::string age =
      R"(kafka_server_Link_Value{name="SyncAgeSeconds",link="orders",sync="offsets"})";
  EXPECT_TRUE(eventually_slowly(kWaitMs, [&] { return west.servers().metric(1, age) > 1.0; }))
      << "The metric does not show the age of the sync.";
  east.start_broker(1);
  commit(east, "billing", "orders", {2});
  EXPECT_TRUE(gets_offset(west, "billing", "orders", {2}));

  ASSERT_EQ(west.servers().stop_broker(1), 0);
  commit(east, "billing", "orders", {3});
  west.start_broker(1);
  EXPECT_TRUE(gets_offset(west, "billing", "orders", {3}));
}

TEST(LinkOutageTest, AnUncleanElectionInTheSourceStopsTheMirror) {
  Site east(2), west(2);
  east.create_topic("orders", 1, {{"unclean.leader.election.enable", "true"}});
  write_numbered(east, "orders", "v", 2);
  west.link_from(east, "orders");
  const int leader = east.leader_of("orders"), follower = 3 - leader;
  ASSERT_EQ(east.servers().stop_broker(follower), 0);
  write_numbered(east, "orders", "lost", 2);
  ASSERT_TRUE(becomes_identical(east, west, "orders"));
  const Texts mirrored = batches_of(west, 1, "orders");

  // During the pause, the source grows beyond the mirror, so that its end reveals nothing.
  west.run("link pause --name orders --execute --wait");
  ASSERT_EQ(east.servers().stop_broker(leader), 0);
  east.start_broker(follower);
  write_numbered(east, "orders", "other", 3);
  const std::string resume = "link resume --name orders --execute --wait --timeout 60";
  EXPECT_THAT(west.run_rejected(resume), HasSubstr("other records than the mirror"));
  await_stop(west, "other records than the mirror");
  EXPECT_THAT(consume(west, "orders"), ElementsAre("0:v0", "1:v1", "2:lost0", "3:lost1"));
  EXPECT_THAT(west.run_rejected(resume), HasSubstr("has stopped"));

  const int mirror_leader = west.leader_of("orders");
  west.run(kAccept);
  EXPECT_TRUE(becomes_identical(east, west, "orders"));
  EXPECT_EQ(stray_batches(west, mirror_leader, "orders"),
            Texts(mirrored.begin() + 2, mirrored.end()));
}

TEST(LinkOutageTest, ASourceWithAnOlderDataDirectoryStopsTheMirror) {
  Site east, west;
  east.create_topic("orders");
  write_numbered(east, "orders", "v", 2);
  const std::string directory = east.servers().data_directory(1), backup = directory + "-backup";
  ASSERT_EQ(east.servers().stop_broker(1), 0);
  std::filesystem::copy(directory, backup, std::filesystem::copy_options::recursive);
  east.start_broker(1);
  write_numbered(east, "orders", "lost", 2);
  west.link_from(east, "orders");
  ASSERT_TRUE(becomes_identical(east, west, "orders"));
  const Texts mirrored = batches_of(west, 1, "orders");

  ASSERT_EQ(east.servers().stop_broker(1), 0);
  std::filesystem::remove_all(directory);
  std::filesystem::rename(backup, directory);
  east.start_broker(1);
  await_stop(west, "The source's log ends at offset 2, but the mirror's ends at 4");
  EXPECT_EQ(batches_of(west, 1, "orders"), mirrored);

  west.run(kAccept);
  write(east, "orders");
  EXPECT_TRUE(becomes_identical(east, west, "orders"));
  EXPECT_EQ(stray_batches(west, 1, "orders"), Texts(mirrored.begin() + 2, mirrored.end()));
}

TEST(LinkOutageTest, L15ARecreatedTopicIsNotAppendedToItsPredecessor) {
  Site east, west;
  east.create_topic("orders");
  write_numbered(east, "orders", "old", 2);
  west.link_from(east, "orders");
  ASSERT_TRUE(becomes_identical(east, west, "orders"));
  ASSERT_EQ(east.admin().delete_topic("orders"), RdKafka::ERR_NO_ERROR);
  await_stop(west, "no longer has topic orders");
  ASSERT_TRUE(eventually(kWaitMs, [&] { return !east.znodes().stat("/brokers/topics/orders"); }));
  east.create_topic("orders");
  write_numbered(east, "orders", "new", 5);
  await_stop(west, "was deleted and created again");
  EXPECT_THAT(consume(west, "orders"), ElementsAre("0:old0", "1:old1"));

  // The operator gives up the old records by deleting the mirror.
  west.run("kafka-topics --delete --topic orders");
  EXPECT_TRUE(becomes_identical(east, west, "orders"));
}

TEST(LinkOutageTest, AnotherClusterAtTheAddressOfTheSourceStopsTheMirror) {
  Site east, west;
  east.create_topic("orders");
  write_numbered(east, "orders", "old", 2);
  west.link_from(east, "orders");
  ASSERT_TRUE(becomes_identical(east, west, "orders"));
  ASSERT_EQ(east.servers().stop_broker(1), 0);
  std::filesystem::remove_all(east.servers().data_directory(1));
  east.start_broker(1, {{"zookeeper.connect", new_zookeeper_connect()}});
  for (const char* topic : {"orders", "orders-new"}) east.create_topic(topic);
  write_numbered(east, "orders", "new", 5);

  await_stop(west, "belongs to cluster");
  EXPECT_EQ(west.status("orders").mirrors.size(), 1U);
  EXPECT_THAT(west.run_rejected("link promote --name orders --execute"),
              HasSubstr("belongs to cluster"));
  west.run("link failover --name orders --execute");
  write(west, "orders", {.value = "west"});
  EXPECT_THAT(consume(west, "orders"), ElementsAre("0:old0", "1:old1", "2:west"));
}

TEST(LinkOutageTest, CompactionDoesNotHideThatTheSourceWasTruncated) {
  Site east(1, {{"log.cleaner.backoff.ms", "100"}}), west;
  east.create_topic("orders", 1,
                    {{"cleanup.policy", "compact"},
                     {"segment.bytes", "1024"},
                     {"min.cleanable.dirty.ratio", "0.01"}});
  write(east, "orders", {"kept", "kept"});
  const std::string directory = east.servers().data_directory(1), backup = directory + "-backup";
  ASSERT_EQ(east.servers().stop_broker(1), 0);
  std::filesystem::copy(directory, backup, std::filesystem::copy_options::recursive);
  east.start_broker(1);
  for (const char* key : {"lost-a", "lost-b"}) write(east, "orders", {key, key});
  west.link_from(east, "orders");
  for (Site* site : {&west, &east}) ASSERT_EQ(site->servers().stop_broker(1), 0);

  std::filesystem::remove_all(directory);
  std::filesystem::rename(backup, directory);
  east.start_broker(1);
  write(east, "orders", {"new", "new"});
  ASSERT_EQ(write(east, "orders", {"overwritten"}), 2) << "This is the mirror's last offset.";
  write_numbered(east, "orders", std::string(600, 'x'), 2);
  ASSERT_TRUE(
      eventually_slowly(kWaitMs, [&] { return consume(east, "orders").at(2) != "2:overwritten"; }));
  west.start_broker(1);
  await_stop(west, "other records than the mirror");
  EXPECT_THAT(west.run_rejected("link promote --name orders --execute"),
              HasSubstr("does not equal the source"));
  west.run(kAccept);
  ASSERT_TRUE(reaches(west, "orders", {0, 5}));
  EXPECT_EQ(consume(west, "orders"), consume(east, "orders"));
}

TEST(LinkOutageTest, CompactionAndAStaleSourceEpochDoNotStopAnEqualMirror) {
  Site east(1, {{"log.cleaner.backoff.ms", "100"}}), west;
  east.create_topic("orders", 1,
                    {{"cleanup.policy", "compact"},
                     {"segment.bytes", "1024"},
                     {"min.cleanable.dirty.ratio", "0.01"}});
  write(east, "orders", {"kept", "kept"});
  const int32_t stale_epoch = east.znodes().partition_state("orders", 0).value().leader_epoch.value;
  east.restart_broker(1);
  ASSERT_EQ(write(east, "orders", {"overwritten"}), 1);
  west.link_from(east, "orders");
  ASSERT_EQ(west.servers().stop_broker(1), 0);
  store_source_epoch(west, stale_epoch);

  write_numbered(east, "orders", std::string(600, 'x'), 3);
  ASSERT_TRUE(
      eventually_slowly(kWaitMs, [&] { return consume(east, "orders").at(1) != "1:overwritten"; }));
  west.start_broker(1);
  ASSERT_TRUE(reaches(west, "orders", {0, 5}));
  EXPECT_EQ(consume(west, "orders").back(), consume(east, "orders").back());
  west.run("link promote --name orders --execute");
}

TEST(LinkOutageTest, CompactionDuringAPauseNeedsNoComparisonByKey) {
  Site east(1, {{"log.cleaner.backoff.ms", "100"}}), west;
  east.create_topic("orders", 1,
                    {{"cleanup.policy", "compact"},
                     {"segment.bytes", "1024"},
                     {"min.cleanable.dirty.ratio", "0.01"}});
  write(east, "orders", {"kept", "kept"});
  write(east, "orders", {"overwritten"});
  west.link_from(east, "orders");
  west.run("link pause --name orders --execute --wait");
  ASSERT_TRUE(stores_source_epoch_end(west, 2));

  east.restart_broker(1);
  write_numbered(east, "orders", std::string(600, 'x'), 3);
  ASSERT_TRUE(
      eventually_slowly(kWaitMs, [&] { return consume(east, "orders").at(1) != "1:overwritten"; }));
  west.restart_broker(1);
  west.run("link resume --name orders --execute --wait --timeout 60");
  ASSERT_TRUE(reaches(west, "orders", {0, 5}));
  EXPECT_THAT(west.logs(), testing::Not(HasSubstr("has compacted the last records")));
}

TEST(LinkOutageTest, APauseStoresWhereTheSourceEpochEnds) {
  Site east, west;
  east.create_topic("orders");
  write_numbered(east, "orders", "v", 2);
  west.link_from(east, "orders");
  west.run("link pause --name orders --execute --wait");
  EXPECT_TRUE(stores_source_epoch_end(west, 2)) << "Retention may empty the log during an outage.";
}

struct Timestamps {
  std::optional<int64_t> before_loss{}, after_loss{};
};

// The source loses offsets 1 and 2 and writes three new records, while the destination is down and
// has stored no epoch. `hide_last_record` runs before that.
void truncate_source_unseen(Site& east, Site& west, const std::function<void()>& hide_last_record,
                            const Timestamps& timestamps = {}) {
  east.create_topic("orders");
  write(east, "orders", {.value = "kept", .timestamp_ms = timestamps.before_loss});
  const std::string directory = east.servers().data_directory(1), backup = directory + "-backup";
  ASSERT_EQ(east.servers().stop_broker(1), 0);
  std::filesystem::copy(directory, backup, std::filesystem::copy_options::recursive);
  east.start_broker(1);
  for (const char* value : {"lost0", "lost1"})
    write(east, "orders", {.value = value, .timestamp_ms = timestamps.before_loss});
  west.link_from(east, "orders");
  hide_last_record();
  for (Site* site : {&west, &east}) ASSERT_EQ(site->servers().stop_broker(1), 0);
  store_source_epoch(west, -1);

  std::filesystem::remove_all(directory);
  std::filesystem::rename(backup, directory);
  east.start_broker(1);
  for (const char* value : {"new0", "new1", "new2"})
    write(east, "orders", {.value = value, .timestamp_ms = timestamps.after_loss});
  west.start_broker(1);
}

void expect_repair(Site& west, const std::string& reason) {
  await_stop(west, reason);
  west.run(kAccept);
  ASSERT_TRUE(reaches(west, "orders", {0, 4}));
  EXPECT_THAT(consume(west, "orders"), ElementsAre("0:kept", "1:new0", "2:new1", "3:new2"));
}

TEST(LinkOutageTest, TieringDoesNotHideThatTheSourceWasTruncated) {
  Site east, west(1, tiering_keys(east.servers().directory() + "/store"));
  truncate_source_unseen(east, west, [&] {
    west.run(
        "kafka-configs --alter --topic orders "
        "--add-config remote.storage.enable=true,local.retention.ms=100");
    EXPECT_TRUE(stores_source_epoch_end(west, 3)) << "This happens once the local log is empty.";
  });
  expect_repair(west, "other records than the mirror");
}

// The mirror's records are an hour old, and a retention of five minutes empties it. The source
// keeps its records, because its retention never runs.
class LinkExpiryTest : public testing::Test {
 protected:
  void truncate_source(bool follows_deletions, std::optional<int64_t> new_timestamp = {}) {
    const auto expire = [&] {
      if (!follows_deletions)
        west.run("link alter --name orders --follow-deletions false --execute");
      (follows_deletions ? east : west)
          .run("kafka-configs --alter --topic orders --add-config retention.ms=300000");
      EXPECT_TRUE(reaches(west, "orders", {3, 3}));
    };
    const int64_t an_hour_ago = client_of(east).wall_now().ms - 3'600'000;
    truncate_source_unseen(east, west, expire, {an_hour_ago, new_timestamp});
  }

  Site east{1, {{"log.initial.task.delay.ms", "3600000"}}};
  Site west{1, {{"log.retention.check.interval.ms", "100"}, {"log.initial.task.delay.ms", "0"}}};
};

TEST_F(LinkExpiryTest, TheMirrorsOwnRetentionDoesNotHideThatTheSourceWasTruncated) {
  truncate_source(false);
  expect_repair(west, "offsets 1 to 2 have not expired");
}

TEST_F(LinkExpiryTest, TheSourcesRetentionDoesNotHideThatItWasTruncated) {
  truncate_source(true);
  expect_repair(west, "offsets 1 to 2 have not expired");
}

TEST_F(LinkExpiryTest, RecordsWithoutTimestampsDoNotPassForExpired) {
  truncate_source(false, -1);
  await_stop(west, "has no timestamp");
}

TEST(LinkOutageTest, TransactionsGoOnAfterAFailoverFromAFrozenSourceWithOneBrokerDown) {
  Site east, west(3, {{"min.insync.replicas", "2"}});
  const auto transact = [](const Site& site, const std::string& value) {
    TransactionalClient producer(site.bootstrap(), "billing");
    producer.begin();
    producer.send("orders", 0, value);
    producer.commit();
  };
  east.create_topic("orders");
  transact(east, "east");
  ASSERT_TRUE(reaches(east, "orders", {0, 2}));
  west.link_from(east, "orders");
  ASSERT_EQ(west.servers().stop_broker(3), 0);
  west.await_protection("orders");

  east.servers().broker(1).pause();
  const auto began = std::chrono::steady_clock::now();
  EXPECT_THAT(west.run_rejected("link promote --name orders --execute --timeout 1"),
              HasSubstr("not complete after"));
  west.run("link failover --name orders --execute");
  EXPECT_LT(std::chrono::steady_clock::now() - began, std::chrono::seconds(12))
      << "A command has waited for the source.";
  transact(west, "west");
  EXPECT_THAT(await_committed_values(west.bootstrap(), "orders", 1, 2),
              ElementsAre("east", "west"));
}

TEST(LinkOutageTest, CreateContinuesTheMirrorsThatZookeeperHasLost) {
  Site east, west;
  east.create_topic("orders");
  write_numbered(east, "orders", "v", 3);
  west.link_from(east, "orders");
  ASSERT_EQ(west.servers().stop_broker(1), 0);
  const std::string file = west.servers().properties_file(1);
  std::ofstream(file, std::ios::app) << "zookeeper.connect=" << new_zookeeper_connect() << "\n";
  EXPECT_THAT(shell_or_throw("'" + built_programs_directory() +
                             "/quokka-tools' recover-metadata --execute --config " + file),
              HasSubstr("mirrors of link orders: orders."));
  west.servers().start_in_place(1, false);
  west.servers().wait_until_ready(1);
  ASSERT_EQ(bounds_of(west, "orders"), Bounds(0, 3));
  EXPECT_TRUE(eventually_slowly(kWaitMs, [&] {
    return testing::Value(west.tool("explain").output, HasSubstr("quokka link create"));
  }));

  write(east, "orders");
  west.link_from(east, "orders");
  EXPECT_TRUE(becomes_identical(east, west, "orders"));
  EXPECT_THAT(stray_batches(west, 1, "orders"), testing::IsEmpty());
  EXPECT_FALSE(try_write(west, "orders", {}));
}

}  // namespace
}  // namespace quokka::link_tests::outage
