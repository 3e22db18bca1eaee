// Upgrades a cluster of the previous release under load, goes back, and upgrades it again. `make
// upgrade-test` builds that release and runs these tests.
#include <gtest/gtest.h>

#include <cstdlib>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/links/site_records.h"

namespace quokka {
namespace {

TEST(RollingUpgrade, KeepsEveryRecordAndNeedsNoConfirmation) {
  const char* previous = std::getenv("QUOKKA_PREVIOUS_BIN");
  if (previous == nullptr) GTEST_SKIP() << "make upgrade-test builds the previous release";
  const std::string current = built_programs_directory();
  setenv("QUOKKA_BIN", previous, 1);
  LocalCluster cluster({.keys = {{"min.insync.replicas", "2"}}});
  ClusterZnodes znodes(cluster.zookeeper_connect());
  KafkaAdmin(cluster.bootstrap()).create_topic_and_wait("orders", 1, 3);
  KafkaProducer producer(cluster.bootstrap(), {{"enable.idempotence", "true"}});
  size_t sent = 0;
  const auto send = [&] { producer.send("orders", 0, std::to_string(sent++)); };

  for (const std::string& release : {current, std::string(previous), current}) {
    setenv("QUOKKA_BIN", release.c_str(), 1);
    for (const int id : cluster.broker_ids()) {
      send();
      if (id == 2)
        cluster.kill_broker(id);
      else
        ASSERT_EQ(cluster.stop_broker(id), 0);
      send();
      producer.flush_all_delivered();
      cluster.start_broker(id);
      ASSERT_TRUE(eventually(client_timeout_ms, [&] {
        send();
        return cluster.is_ready(id) && znodes.partition_state("orders", 0)->isr.size() == 3;
      })) << cluster.broker(id).output();
    }
  }
  producer.flush_all_delivered();
  EXPECT_EQ(records_of(cluster.bootstrap(), "orders").size(), sent);
  EXPECT_EQ(std::ranges::count(znodes.children("/cluster"), "quokka_generation"), 0);
}

TEST(RollingUpgrade, ALinkGoesOnWithTheOffsetsThatItHasCopied) {
  const char* previous = std::getenv("QUOKKA_PREVIOUS_BIN");
  if (previous == nullptr) GTEST_SKIP() << "make upgrade-test builds the previous release";
  const std::string current = built_programs_directory();
  setenv("QUOKKA_BIN", previous, 1);
  link_tests::Site east, west(2);
  east.create_topic("orders");
  write_numbered(east, "orders", "v", 5);
  for (const char* group : {"busy", "idle", "moved"}) commit(east, group, "orders", {2});
  west.link_from(east, "orders");
  {
    // Release 0.4.0 keeps the commits of a group only if it has had a member.
    const client_tests::GroupMember member(west.bootstrap(), "moved", "orders");
    ASSERT_TRUE(gets_offset(west, "moved", "orders", {5}));
  }

  for (const std::string& release : {current, std::string(previous), current}) {
    setenv("QUOKKA_BIN", release.c_str(), 1);
    for (const int id : {1, 2}) {
      SCOPED_TRACE("Broker " + std::to_string(id) + " runs " + release);
      west.restart_broker(id);
      for (const char* topic : {"orders", "__consumer_offsets"}) west.await_in_sync(topic);
      const int64_t offset = write(east, "orders");
      commit(east, "busy", "orders", {offset});
      ASSERT_TRUE(becomes_identical(east, west, "orders"));
      ASSERT_TRUE(gets_offset(west, "busy", "orders", {offset}));
    }
  }
  commit(east, "idle", "orders", {1});
  EXPECT_TRUE(gets_offset(west, "idle", "orders", {1}));
  west.await_protection("orders");
  west.run("link promote --name orders --execute");
  EXPECT_EQ(committed(west, "moved", "orders").offset, 5);
  EXPECT_EQ(write(west, "orders"), bounds_of(east, "orders").second);
}

TEST(RollingUpgrade, EachReleaseRewindsItsGroupsWhenTheOtherTruncatesAMirror) {
  const char* previous = std::getenv("QUOKKA_PREVIOUS_BIN");
  if (previous == nullptr) GTEST_SKIP() << "make upgrade-test builds the previous release";
  const std::string current = built_programs_directory();
  // The broker that keeps running is the controller, which tells all brokers of a truncation.
  for (const auto& [controller, other] :
       {std::pair<std::string, std::string>(current, previous), {previous, current}}) {
    SCOPED_TRACE("The controller runs " + controller);
    setenv("QUOKKA_BIN", controller.c_str(), 1);
    link_tests::Site east(2, {{"offsets.topic.num.partitions", "2"}});
    setenv("QUOKKA_BIN", other.c_str(), 1);
    east.restart_broker(3 - east.znodes().controller());
    setenv("QUOKKA_BIN", current.c_str(), 1);
    link_tests::Site west;

    east.create_topic("orders", 2);
    for (const int32_t partition : {0, 1}) write_numbered(east, "orders", "v", 3, partition);
    west.link_from(east, "orders");
    for (const int32_t partition : {0, 1}) ASSERT_TRUE(reaches(west, "orders", {0, 3}, partition));
    west.run("link failover --name orders --execute --wait --timeout 60");
    for (const int32_t partition : {0, 1}) {
      write_numbered(east, "orders", "uncopied", 2, partition);
      write_numbered(west, "orders", "new", 4, partition);
      for (const char* group : {"a", "b"}) commit(east, group, "orders", {5}, partition);
    }
    // Groups "a" and "b" hash to different partitions, so each release coordinates one of them.
    for (const char* topic : {"orders", "__consumer_offsets"})
      ASSERT_NE(east.leader_of(topic, 0), east.leader_of(topic, 1));

    east.run(
        "link reverse --name orders --execute --wait --timeout 120 --source-bootstrap-server " +
        west.bootstrap());
    for (const int32_t partition : {0, 1})
      for (const char* group : {"a", "b"})
        EXPECT_TRUE(gets_offset(east, group, "orders", {3}, partition));
  }
}

}  // namespace
}  // namespace quokka
