// Znodes that people and old tools have written, emptied or removed: each takes out its own topic or partition at most, and counts again when it is
// mended.
#include <gtest/gtest.h>

#include "coord/controller/runner/testing/runner_harness.h"
#include "coord/znodes/admin.h"

namespace quokka {
namespace {

std::vector<BrokerId> ids(std::initializer_list<int32_t> values) {
  std::vector<BrokerId> made;
  for (int32_t value : values) made.push_back(BrokerId(value));
  return made;
}

const std::vector<std::string> kDamaged = {"", std::string(40, '\0'), "{", "[]", "null", "0", "not JSON", "{\"version\":1}"};

struct DamagedZnodes : ::testing::Test, RunnerCluster {
  void SetUp() override {
    for (int32_t id : {1, 2, 3}) start(id);
    create_topic("t", {{1, 2, 3}, {2, 3, 1}});
    create_topic("other", {{2, 1}});
    ASSERT_EQ(controller(), 1);
    sent.clear();
  }
  znodes::Topic topic(const std::string& name) const {
    auto parsed = znodes::parse_topic(name, zookeeper.data(znodes::topic_path(name)).value_or(""));
    EXPECT_TRUE(parsed.ok()) << name;
    return parsed ? *parsed : znodes::Topic();
  }
  void move_controller() {
    zookeeper.expire(nodes.at(controller())->session->session_id());
    loop.run_ready();
    for (auto& [id, node] : nodes)
      if (!zookeeper.has(znodes::broker_path(BrokerId(id)))) enlist(id);
    ASSERT_NE(controller(), 0);
  }
  void restart_all() {
    for (int32_t id : {1, 2, 3}) kill(id);
    for (int32_t id : {1, 2, 3}) start(id);
  }
  size_t line_of(const std::string& line) const { return static_cast<size_t>(std::find(sent.begin(), sent.end(), line) - sent.begin()); }
};

TEST_F(DamagedZnodes, ATopicThatLosesItsIdKeepsIt_H28) {
  const TopicId id = topic("t").id;
  const std::string old_tools = R"({"version":1, "partitions":{"0":[1,2,3], "1":[2,3,1], "2":[3]}})";
  zookeeper.put("/brokers/topics/t", old_tools);
  loop.run_ready();
  EXPECT_EQ(topic("t").id, id);
  EXPECT_EQ(state("t", 2).leader, BrokerId(3)) << "what the tool came for";

  nodes[1]->session->hold();
  zookeeper.put("/brokers/topics/t", old_tools);
  move_controller();
  EXPECT_EQ(topic("t").id, id) << "the new controller was told it as a broker";
  nodes[1]->session->release();
  loop.run_ready();

  ids_in_logs["t"] = id;
  for (int32_t broker : {1, 2, 3}) kill(broker);
  zookeeper.put("/brokers/topics/t", old_tools);
  for (int32_t broker : {1, 2, 3}) start(broker);
  EXPECT_EQ(topic("t").id, id) << "nobody lives who was told it, but logs have it";
  EXPECT_EQ(nodes[3]->view.get()->topic("t")->id, id);
}

TEST_F(DamagedZnodes, ATopicRemovedByHandAndCreatedAgainIsAnother_H28) {
  zookeeper.erase("/brokers/topics/t");
  loop.run_ready();
  EXPECT_EQ(nodes[2]->view.get()->topic("t"), nullptr);
  EXPECT_NE(line_of("1->2 stop-replica t-0 t-1"), sent.size());
  create_topic("t", {{3, 2}});
  EXPECT_EQ(state("t", 0).leader, BrokerId(3));
  // Between two looks of the controller.
  nodes[1]->session->hold();
  zookeeper.erase("/brokers/topics/t");
  create_topic("t", {{2, 3}, {3, 2}});
  sent.clear();
  nodes[1]->session->release();
  loop.run_ready();
  EXPECT_EQ(state("t", 0).leader, BrokerId(2));
  EXPECT_LT(line_of("1->2 stop-replica t-0"), line_of("1->2 leader-and-isr t-0=2! t-1=3!"));
  EXPECT_NE(line_of("1->2 leader-and-isr t-0=2! t-1=3!"), sent.size());
  // And while there is none.
  for (int32_t broker : {1, 2}) nodes[broker]->session->hold();
  zookeeper.erase("/brokers/topics/t");
  move_controller();
  for (int32_t broker : {1, 2}) nodes[broker]->session->release();
  loop.run_ready();
  EXPECT_EQ(nodes[controller()]->view.get()->topic("t"), nullptr);
}

TEST_F(DamagedZnodes, OfATopic) {
  const std::string good = *zookeeper.data("/brokers/topics/t");
  std::vector<std::string> all = kDamaged;
  all.push_back(R"({"partitions":{"0":["1","2"]}})");
  all.push_back(R"({"partitions":{"first":[1,2]}})");
  all.push_back(R"({"partitions":{"0":[1,2]},"topic_id":"short"})");
  int32_t made = 0;
  for (const std::string& damaged : all) {
    SCOPED_TRACE(damaged);
    zookeeper.put("/brokers/topics/t", damaged);
    loop.run_ready();
    EXPECT_NE(nodes[2]->view.get()->topic("t"), nullptr) << "it goes on as it was";
    move_controller();
    const std::string name = "new" + std::to_string(made++);
    create_topic(name, {{1, 2}});
    EXPECT_TRUE(nodes.contains(state(name, 0).leader.value)) << "others do not suffer";
    EXPECT_EQ(*zookeeper.data("/brokers/topics/t"), damaged) << "nobody writes over what a person may mend";
    zookeeper.put("/brokers/topics/t", good);
    loop.run_ready();
    const BrokerId leader = state("t", 0).leader;
    kill(leader.value);
    EXPECT_NE(state("t", 0).leader, leader) << "mended, it counts again";
    start(leader.value);
  }
}

TEST_F(DamagedZnodes, OfATopicWithWhatOthersMayWrite) {
  // Unknown fields, blanks, a hole between partitions, a broker named twice, one that does not exist, no replicas at all.
  zookeeper.put("/brokers/topics/odd",
                "\n { \"version\" : 9, \"more\":{\"a\":[1]}, \"partitions\" : { \"0\":[2,2], \"7\":[99, 3], \"8\":[99], \"9\":[] } }\n");
  loop.run_ready();
  EXPECT_EQ(state("odd", 0).isr, ids({2})) << "one replica is not two";
  EXPECT_EQ(state("odd", 7).leader, BrokerId(3));
  EXPECT_FALSE(zookeeper.has("/brokers/topics/odd/partitions/8"));
  EXPECT_FALSE(topic("odd").id.is_zero());
  start(99);
  EXPECT_EQ(state("odd", 8).leader, BrokerId(99));
  restart_all();
  EXPECT_EQ(state("odd", 7).leader, BrokerId(3));
  create_topic("after", {{1}});
  EXPECT_EQ(state("after", 0).leader, BrokerId(1));
}

TEST_F(DamagedZnodes, OfAPartitionsState_A20) {
  const std::string path = "/brokers/topics/t/partitions/0/state";
  std::vector<std::string> all = kDamaged;
  all.push_back(R"({"controller_epoch":1,"leader":1,"version":1,"leader_epoch":2147483647,"isr":[1,2,3]})");
  all.push_back(R"({"controller_epoch":1,"leader":1,"version":1,"leader_epoch":-3,"isr":[1,2,3]})");
  all.push_back(R"({"controller_epoch":1,"leader":1,"version":1,"leader_epoch":3,"isr":[]})");
  for (const std::string& damaged : all) {
    SCOPED_TRACE(damaged);
    zookeeper.put(path, damaged);
    move_controller();
    EXPECT_EQ(*zookeeper.data(path), damaged);
    EXPECT_TRUE(nodes.contains(state("t", 1).leader.value)) << "its neighbour goes on";
    zookeeper.put(path, R"({"controller_epoch":1,"leader":9,"version":1,"leader_epoch":3,"isr":[9,2]})");
    loop.run_ready();
    EXPECT_EQ(state("t", 0).leader, BrokerId(2)) << "mended, it is decided at once";
  }
}

TEST_F(DamagedZnodes, OfAPartitionsStateWrittenByHand) {
  const std::string path = "/brokers/topics/t/partitions/0/state";
  const auto write = [&](const std::string& leader, const std::string& isr) {
    zookeeper.put(path, R"({"controller_epoch":1,"version":1,"leader_epoch":9,"leader":)" + leader + R"(,"isr":)" + isr + "}");
    move_controller();
  };
  write("-1", "[3,2]");
  EXPECT_EQ(state("t", 0).leader, BrokerId(2)) << "no leader, but replicas in sync";
  write("1", "[3]");
  EXPECT_EQ(state("t", 0).leader, BrokerId(3)) << "who is not in sync does not lead";
  EXPECT_EQ(state("t", 0).isr, ids({3}));
}

TEST_F(DamagedZnodes, StatesThatAreRemoved_A20) {
  kill(3);
  start(3);
  const znodes::PartitionState before = state("t", 0);
  ASSERT_EQ(before.isr, ids({1, 2}));
  zookeeper.erase("/brokers/topics/t/partitions");
  zookeeper.erase("/controller");
  loop.run_ready();
  EXPECT_EQ(state("t", 0).isr, before.isr) << "as the new controller was told it: 3 lacks records";
  EXPECT_GT(state("t", 0).leader_epoch, before.leader_epoch);
}

TEST_F(DamagedZnodes, OfTheController) {
  for (const std::string& damaged : kDamaged) {
    SCOPED_TRACE(damaged);
    zookeeper.put("/controller", damaged);
    loop.run_ready();
    EXPECT_NE(controller(), 0);
    EXPECT_NE(*zookeeper.data("/controller"), damaged);
  }
  // Created by hand, so that no session's end removes it.
  for (int32_t id : {1, 2, 3}) kill(id);
  zookeeper.put("/controller", "nothing");
  start(2);
  EXPECT_EQ(controller(), 2);
}

TEST_F(DamagedZnodes, OfTheControllersEpoch) {
  std::vector<std::optional<std::string>> all(kDamaged.begin(), kDamaged.end());
  all.push_back(std::nullopt);  // removed
  for (const std::optional<std::string>& damaged : all) {
    SCOPED_TRACE(damaged.value_or("removed"));
    const ControllerEpoch before = nodes.at(controller())->view.get()->controller_epoch();
    if (damaged)
      zookeeper.put("/controller_epoch", *damaged);
    else
      zookeeper.erase("/controller_epoch");
    zookeeper.erase("/controller");
    loop.run_ready();
    ASSERT_NE(controller(), 0);
    EXPECT_GT(nodes.at(controller())->view.get()->controller_epoch(), before) << "brokers refuse a lower one";
  }
}

TEST_F(DamagedZnodes, ParentsThatAreRemoved) {
  zookeeper.erase("/admin");
  zookeeper.erase("/log_dir_event_notification");
  zookeeper.erase("/brokers/topics");
  loop.run_ready();
  EXPECT_EQ(nodes[3]->view.get()->topic_count(), 0u);
  create_topic("after", {{3, 1}});
  EXPECT_EQ(state("after", 0).leader, BrokerId(3));
  zookeeper.put("/admin/delete_topics/after", std::nullopt);
  loop.run_ready();
  EXPECT_FALSE(zookeeper.has("/brokers/topics/after"));
}

TEST_F(DamagedZnodes, OfABroker) {
  const std::string good = *zookeeper.data("/brokers/ids/2");
  for (const std::string& damaged : kDamaged) {
    SCOPED_TRACE(damaged);
    zookeeper.put("/brokers/ids/2", damaged);
    loop.run_ready();
    EXPECT_EQ(state("t", 1).leader, BrokerId(2)) << "it lives and serves";
  }
  zookeeper.put("/brokers/ids/2", good);
  loop.run_ready();
  EXPECT_EQ(state("t", 1).leader_epoch, LeaderEpoch(0));
}

TEST_F(DamagedZnodes, OfRequests) {
  for (const std::string& damaged : kDamaged) {
    SCOPED_TRACE(damaged);
    zookeeper.put("/admin/preferred_replica_election", damaged);
    zookeeper.put("/admin/reassign_partitions", damaged);
    zookeeper.put("/log_dir_event_notification/log_dir_event_0000000000", damaged);
    loop.run_ready();
    EXPECT_TRUE(zookeeper.children("/log_dir_event_notification").empty());
    EXPECT_FALSE(zookeeper.has("/admin/preferred_replica_election"));
    move_controller();
    zookeeper.put("/admin/reassign_partitions", znodes::encode_reassignments({{{"other", PartitionIndex(0)}, ids({1, 2})}}));
    loop.run_ready();
    EXPECT_FALSE(zookeeper.has("/admin/reassign_partitions")) << "a good request takes its place";
    EXPECT_EQ(topic("other").partitions.at(PartitionIndex(0)), ids({1, 2}));
  }
}

}  // namespace
}  // namespace quokka
