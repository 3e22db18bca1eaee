// Checks that the lag of a group and the charts' history outlast the loss of a broker.
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "integration-tests/clients/cluster_fixture.h"
#include "integration-tests/clients/group_member.h"

namespace quokka::outage_figures_test {
namespace {

namespace json = boost::json;

constexpr int kTimeoutMs = 60'000;

class OutageFiguresTest : public ::testing::Test {
 protected:
  static ClusterOptions options() {
    ClusterOptions wanted = coordinator_options({{"offsets.topic.num.partitions", "1"},
                                                 {"replica.lag.time.max.ms", "60000"},
                                                 {"quokka.failover.silence.ms", "-1"}});
    // Without fast failover, a paused broker stays registered and in sync for this long.
    wanted.session_timeout_ms = 60'000;
    return wanted;
  }
  // null if the response is not JSON.
  json::value page(int broker, const std::string& path) const {
    boost::system::error_code ignored;
    return json::parse(page_body(cluster_.page(broker, path)), ignored);
  }
  std::optional<double> series(int broker, const std::string& name) const {
    return cluster_.metric(
        broker, "kafka_consumergroup_" + name + R"({consumergroup="billing",topic="orders"})");
  }
  // The oldest sample of `owner` that `broker` serves, or "".
  std::string first_sample(int broker, int owner) const {
    const json::value history = page(broker, "/api/history");
    if (history.is_null()) return "";
    for (const json::value& each : history.at("brokers").as_array())
      if (each.at("broker") == owner && !each.at("samples").as_array().empty())
        return json::serialize(each.at("samples").at(0));
    return "";
  }
  // Leaves the group with a lag of 10 records in each of three partitions.
  void fall_behind(int replication_factor) {
    KafkaAdmin(cluster_.bootstrap()).create_topic_and_wait("orders", 3, replication_factor);
    KafkaProducer producer(cluster_.bootstrap(), {{"acks", "all"}});
    const auto produce = [&](int each) {
      for (int i = 0; i < 3 * each; ++i) producer.send("orders", i % 3, "x");
      producer.flush_all_delivered();
    };
    produce(1);
    GroupMember member(cluster_.bootstrap(), "billing", "orders");
    ASSERT_TRUE(eventually(kTimeoutMs, [&] { return member.committed().size() == 3; }));
    json::value group;
    ASSERT_TRUE(eventually(kTimeoutMs, [&] {
      group = page(2, "/api/group?group=billing");
      return !group.is_null() && group.at("state") == "Stable" && group.at("lag") == 0;
    })) << group;
    EXPECT_EQ(json::serialize(group.at("members").at(0).at("assignment")),
              R"([{"topic":"orders","partitions":[0,1,2]}])");
    EXPECT_FALSE(group.at("rebalances").as_array().empty());
    member.leave();
    produce(10);
  }

  LocalCluster cluster_{options()};
};

TEST_F(OutageFiguresTest, AReplicaStandsInForALeaderThatHangs) {
  ASSERT_NO_FATAL_FAILURE(fall_behind(3));
  ClusterZnodes znodes(cluster_.zookeeper_connect());
  const int coordinator = znodes.partition_state("__consumer_offsets", 0)->leader.value;
  // No broker has measured the lag since the last records were produced.
  cluster_.broker(coordinator % 3 + 1).pause();
  json::value group;
  EXPECT_TRUE(eventually(kTimeoutMs, [&] {
    group = page(coordinator, "/api/group?group=billing");
    return !group.is_null() && group.at("lag") == 30 && group.at("is_incomplete") == true;
  })) << group;

  // A commit now waits for the paused follower, and OffsetFetch waits for the commit.
  const auto consumer = make_group_consumer(cluster_.address(coordinator), "billing", {});
  const std::unique_ptr<RdKafka::TopicPartition> offset(
      RdKafka::TopicPartition::create("orders", 0, 1));
  EXPECT_TRUE(eventually_slowly(kTimeoutMs, [&] {
    consumer->commitAsync({offset.get()});
    return cluster_.page(coordinator, "/api/group?group=billing")
        .contains("Commits may be waiting for a replica");
  })) << "the coordinator must not be called silent";
  cluster_.broker(coordinator % 3 + 1).resume();
}

TEST_F(OutageFiguresTest, LagAndHistoryOutlastTheCoordinator) {
  ASSERT_NO_FATAL_FAILURE(fall_behind(1));
  ClusterZnodes znodes(cluster_.zookeeper_connect());
  const int lost = znodes.partition_state("__consumer_offsets", 0)->leader.value;
  const int second = lost % 3 + 1, third = second % 3 + 1;
  ASSERT_TRUE(eventually(kTimeoutMs, [&] {
    for (const int each : {second, third}) {
      const json::value group = page(each, "/api/group?group=billing");
      if (series(each, "lag") || group.is_null() || group.at("lag") != 30) return false;
    }
    return series(lost, "lag") == 30 && series(lost, "lag_incomplete") == 0;
  }));

  // A request for /api/history makes no copies. The neighbours copy each sample within seconds, so
  // the first one is safe once there is a second.
  ASSERT_TRUE(eventually(kTimeoutMs, [&] {
    const json::value history = page(lost, "/api/history");
    if (history.is_null()) return false;
    for (const json::value& each : history.at("brokers").as_array())
      if (each.at("broker") == lost) return each.at("samples").as_array().size() >= 2;
    return false;
  }));
  const std::string sample = first_sample(lost, lost);
  ASSERT_NE(sample, "");

  // The coordinator is also the only replica of one partition of the topic.
  ASSERT_EQ(cluster_.stop_broker(lost), 0);
  const auto reports = [&](int broker) {
    return series(broker, "lag_incomplete") == 1 && series(broker, "lag") == 30 &&
           series(broker, "lag_seconds") > 0;
  };
  ASSERT_TRUE(eventually(kTimeoutMs, [&] {
    return (reports(second) && !series(third, "lag")) || (reports(third) && !series(second, "lag"));
  }));
  json::array rows;
  EXPECT_TRUE(eventually(kTimeoutMs, [&] {
    rows = page(third, "/api/groups").at("groups").as_array();
    return !rows.empty() && rows[0].at("lag") == 30 && rows[0].at("is_incomplete") == true;
  })) << rows;
  EXPECT_TRUE(eventually(kTimeoutMs, [&] {
    const std::string told = cluster_.page(second, "/explain?group=billing");
    return told.contains("the 30 records left") &&
           told.contains("No leader reports the end offset");
  }));
  EXPECT_TRUE(eventually(kTimeoutMs, [&] { return first_sample(second, lost) == sample; }));

  cluster_.start_broker(lost);
  cluster_.wait_until_ready(lost);
  EXPECT_TRUE(eventually(kTimeoutMs, [&] { return first_sample(lost, lost) == sample; }));
}

}  // namespace
}  // namespace quokka::outage_figures_test
