// Replicas come back after the others have gone on without them, or have failed.
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/replica_files.h"
#include "protocol/records/record_batch.h"

namespace quokka {
namespace {

class ReturningReplicasTest : public ::testing::Test {
 protected:
  // Runs a tool against one broker, and returns its output.
  std::string tool(int broker, std::vector<std::string> words) {
    words.insert(words.begin(), built_programs_directory() + "/quokka-tools");
    words.insert(words.end(), {"--bootstrap-server", cluster_.address(broker)});
    Child child;
    child.start(words, cluster_.directory() + "/tool-" + std::to_string(++tools_));
    EXPECT_EQ(child.wait(client_timeout_ms), 0) << child.output();
    return child.output();
  }
  void create(const std::vector<std::string>& configs) {
    std::vector<std::string> words{"kafka-topics",         "--create", "--topic", "t",
                                   "--replica-assignment", "1:2:3"};
    for (const std::string& config : configs) words.insert(words.end(), {"--config", config});
    tool(1, words);
  }
  void produce(int count) {
    KafkaProducer producer(cluster_.address(1),
                           {{"enable.idempotence", "true"}, {"batch.num.messages", "10"}});
    for (int i = 0; i < count; ++i) producer.send("t", 0, "record");
    producer.flush_all_delivered();
  }
  void start(std::initializer_list<int> brokers) {
    for (const int id : brokers) cluster_.start_broker(id);
    for (const int id : brokers) cluster_.wait_until_ready(id);
  }
  bool has_leader_and_in_sync(size_t replicas) {
    return eventually(client_timeout_ms, [&] {
      const auto state = znodes_.partition_state("t", 0);
      return state && state->leader.value > 0 && state->isr.size() == replicas;
    });
  }
  bool explains(const std::string& words) {
    return eventually_slowly(client_timeout_ms,
                             [&] { return cluster_.explanation().contains(words); });
  }
  // Broker 1 is killed as the last in-sync replica. Broker 3 is eligible.
  void lose_last_in_sync() {
    create({"min.insync.replicas=2"});
    produce(100);
    cluster_.stop_broker(2);
    cluster_.stop_broker(3);
    ASSERT_TRUE(eventually_slowly(client_timeout_ms, [&] {
      const auto state = znodes_.partition_state("t", 0);
      return state->isr.size() == 1 &&
             tool(1, {"kafka-topics", "--describe", "--topic", "t"}).contains("Isr: 1\tElr: 3\t");
    }));
    cluster_.kill_broker(1);
  }
  // True if the broker's log has a record with an offset in [first, end).
  bool stores_any(int broker, int64_t first, int64_t end) {
    for (const StoredSegments& stored : read_segments(cluster_.data_directory(broker), "t")) {
      for (const std::string& segment : stored.segments) {
        BatchCursor cursor(bytes_of(segment));
        while (const auto batch = cursor.next())
          if (batch->records_count() > 0 && batch->base_offset().value >= first &&
              batch->base_offset().value < end)
            return true;
      }
    }
    return false;
  }

  LocalCluster cluster_{{.keys = {{"log.cleaner.backoff.ms", "100"},
                                  {"quokka.log.sync.interval.ms", "100"},
                                  {"transaction.state.log.num.partitions", "1"}}}};
  ClusterZnodes znodes_{cluster_.zookeeper_connect()};
  int tools_ = 0;
};

TEST_F(ReturningReplicasTest, FollowersTakeOverFromALastInSyncReplicaThatHasLostItsDisk) {
  ASSERT_NO_FATAL_FAILURE(lose_last_in_sync());
  start({2, 3});
  ASSERT_TRUE(has_leader_and_in_sync(2)) << cluster_.explanation();
  std::filesystem::remove_all(cluster_.data_directory(1));
  start({1});
  ASSERT_TRUE(has_leader_and_in_sync(3));
  EXPECT_EQ(records_of(cluster_.bootstrap(), "t").size(), 100u);
}

TEST_F(ReturningReplicasTest, ALastInSyncReplicaWithoutItsTailWaitsForTheOthers) {
  ASSERT_NO_FATAL_FAILURE(lose_last_in_sync());
  const std::string segment = cluster_.data_directory(1) + "/t-0/00000000000000000000.log";
  std::filesystem::resize_file(segment, std::filesystem::file_size(segment) / 2);
  start({1});
  ASSERT_TRUE(explains("may have lost its tail")) << cluster_.explanation();
  start({2, 3});
  ASSERT_TRUE(has_leader_and_in_sync(3));
  EXPECT_EQ(records_of(cluster_.bootstrap(), "t").size(), 100u);
}

TEST_F(ReturningReplicasTest, ALowerMinIsrDoesNotEndangerEarlierRecords) {
  create({"min.insync.replicas=2"});
  produce(100);
  for (const int id : {2, 3}) cluster_.stop_broker(id);
  tool(1, {"kafka-configs", "--alter", "--topic", "t", "--add-config", "min.insync.replicas=1"});
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    return znodes_.partition_state("t", 0)->eligibility.eligible.empty();
  }));
  cluster_.kill_broker(1);
  const std::string segment = cluster_.data_directory(1) + "/t-0/00000000000000000000.log";
  std::filesystem::resize_file(segment, std::filesystem::file_size(segment) / 2);
  start({1});
  ASSERT_TRUE(explains("may have lost its tail")) << cluster_.explanation();
  start({2, 3});
  ASSERT_TRUE(has_leader_and_in_sync(3));
  EXPECT_EQ(records_of(cluster_.bootstrap(), "t").size(), 100u);
}

TEST_F(ReturningReplicasTest, AFrozenReplicaIsRemovedAlthoughTheControllerDies) {
  create({});
  produce(10);
  const int controller = znodes_.controller(), frozen = controller % 3 + 1;
  cluster_.broker(frozen).pause();
  znodes_.write("/admin/reassign_partitions",
                R"({"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[)" +
                    std::to_string(controller) + "]}]}");
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    return !std::ranges::contains(znodes_.children("/admin"), "reassign_partitions");
  }));
  for (const int id : {controller, frozen}) cluster_.kill_broker(id);
  start({controller, frozen});
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    return !std::filesystem::exists(cluster_.data_directory(frozen) + "/t-0");
  }));
}

TEST_F(ReturningReplicasTest, AnUncleanElectionCostsWhatExplainHasAnnounced) {
  create({"min.insync.replicas=1"});
  for (const int id : {2, 3, 1}) {
    produce(10);
    cluster_.stop_broker(id);
  }
  start({2, 3});
  ASSERT_TRUE(explains("The log of broker 2 ends at offset 10")) << cluster_.explanation();
  ASSERT_TRUE(explains("elects broker 3, and any records from offset 20 on are lost"));
  tool(2,
       {"kafka-leader-election", "--election-type", "unclean", "--topic", "t", "--partition", "0"});
  EXPECT_EQ(records_of(cluster_.address(3), "t").size(), 20u);
  EXPECT_THAT(cluster_.broker(znodes_.controller()).output(),
              ::testing::HasSubstr("Records from offset 20 on may be lost"));
}

TEST_F(ReturningReplicasTest, AFollowerThatMissedATombstoneAndAMarkerServesTheSameKeys) {
  create({"cleanup.policy=compact", "delete.retention.ms=1", "segment.ms=100",
          "min.cleanable.dirty.ratio=0.01"});
  KafkaProducer plain(cluster_.address(1));
  const auto put = [&](const std::string& key, const std::optional<std::string>& value) {
    plain.send("t", KafkaRecord{0, -1, 0, key, value, {}});
    plain.flush_all_delivered();
  };
  put("deleted", "value");
  TransactionalClient writer(cluster_.address(1), "writer");
  writer.begin();
  writer.send("t", 0, "value", "aborted");
  writer.flush();
  cluster_.stop_broker(2);
  put("deleted", std::nullopt);
  writer.abort();
  writer.begin();
  writer.send("t", 0, "value", "committed");
  writer.commit();
  ASSERT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    put("filler", "value");
    try {
      return !stores_any(1, 0, 4) && stores_any(1, 4, 5);
    } catch (const std::exception&) {
      return false;  // the cleaner has just replaced a segment
    }
  }));
  start({2});
  ASSERT_TRUE(has_leader_and_in_sync(3));
  cluster_.stop_broker(1);
  ASSERT_EQ(znodes_.partition_state("t", 0)->leader, BrokerId(2));
  std::set<std::string> keys;
  for (const KafkaRecord& record :
       records_of(cluster_.address(2), "t", 1, RdKafka::Topic::OFFSET_BEGINNING,
                  {{"isolation.level", "read_committed"}})) {
    keys.insert(*record.key);
    if (!record.value) keys.erase(*record.key);
  }
  EXPECT_THAT(keys, ::testing::ElementsAre("committed", "filler"));
}

}  // namespace
}  // namespace quokka
