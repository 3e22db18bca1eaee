// The deletion of a topic without its retired broker, through failovers and lost writes.
#include <gmock/gmock.h>

#include "coord/controller/runner/testing/runner_harness.h"
#include "coord/znodes/removed_replica.h"

namespace quokka::removal_records_test {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

const std::string kRecord = "/cluster/quokka_removed_replicas/3/t";

// Broker 1 is the controller, and the failed broker 3 has the topic's only replicas.
struct WithoutBroker : RunnerCluster {
  WithoutBroker() {
    for (const int32_t id : {1, 2, 3}) start(id).runner.set_retired({BrokerId(3)});
    create_topic("t", {{3}, {3}});
    kill(3);
    zookeeper.put("/admin/delete_topics/t", std::nullopt);
  }

  // Returns false if there was less work than that.
  bool run(int steps) {
    while (steps > 0 && loop.run_one()) --steps;
    return steps == 0;
  }
  void expect_cleanup_on_return() {
    loop.advance(Duration::seconds(5));
    EXPECT_FALSE(zookeeper.has("/brokers/topics/t"));
    ASSERT_TRUE(zookeeper.has(kRecord));
    EXPECT_EQ(znodes::parse_removal_record(kRecord, zookeeper.data(kRecord).value_or(""))->size(),
              2U);
    start(3);
    EXPECT_FALSE(zookeeper.has(znodes::removal_records_path(BrokerId(3))));
  }
};

TEST(RemovalRecords, TheRecordOutlivesTheTopicWheneverTheControllerFails) {
  bool was_busy = true;
  for (int steps = 0; was_busy; ++steps) {
    SCOPED_TRACE(steps);
    WithoutBroker cluster;
    was_busy = cluster.run(steps);
    cluster.kill(1);
    cluster.expect_cleanup_on_return();
  }
}

TEST(RemovalRecords, TheRecordIsStoredWhicheverWriteIsLost) {
  for (const bool is_performed : {false, true}) {
    bool was_busy = true;
    for (int steps = 0; was_busy; ++steps) {
      SCOPED_TRACE(steps);
      WithoutBroker cluster;
      was_busy = cluster.run(steps);
      cluster.nodes[1]->session->lose_writes(1, is_performed);
      cluster.expect_cleanup_on_return();
    }
  }
}

TEST(RemovalRecords, ADamagedRecordDeletesNothing) {
  for (const char* text : {"", R"({"version":2,"topic_ids":{"AAAAAAAAAAEAAAAAAAAAAQ":{"0":-2}}})",
                           R"({"version":1,"topic_ids":{"x":{"0":-2}}})",
                           R"({"version":1,"topic_ids":{"AAAAAAAAAAEAAAAAAAAAAQ":{"0":"-2"}}})"}) {
    WithoutBroker cluster;
    cluster.loop.run_ready();
    cluster.zookeeper.put(kRecord, text);
    cluster.kill(1);
    cluster.sent.clear();
    cluster.start(3);
    EXPECT_EQ(cluster.controller(), 2);
    EXPECT_THAT(cluster.sent, Not(Contains(HasSubstr("t-0")))) << text;
  }
}

}  // namespace
}  // namespace quokka::removal_records_test
