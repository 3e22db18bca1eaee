// Every kind of request between brokers, in a cluster whose brokers have only ClusterAction.
#include <gmock/gmock.h>

#include <filesystem>

#include "integration-tests/clients/cluster_fixture.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/faults/shell.h"
#include "integration-tests/queues/share_client.h"

namespace quokka::broker_acls_test {
namespace {

using testing::HasSubstr;
using testing::Not;

class BrokerAclsTest : public testing::Test {
 protected:
  BrokerAclsTest() {
    const std::string store = cluster_.directory() + "/store";
    std::filesystem::create_directory(store);
    for (const int id : {1, 2})
      cluster_.start_broker(id, {{"remote.log.storage.system.enable", "true"},
                                 {"quokka.remote.storage.url", "file://" + store},
                                 {"remote.log.manager.task.interval.ms", "100"},
                                 {"offsets.topic.num.partitions", "1"},
                                 {"transaction.state.log.num.partitions", "1"},
                                 {"share.coordinator.state.topic.num.partitions", "1"},
                                 {"group.share.assignment.interval.ms", "0"}});
    cluster_.start_all_brokers();
  }

  std::string tool(const std::string& words) const {
    return shell_or_throw("timeout 60 " + built_programs_directory() + "/quokka-tools " + words +
                          " --bootstrap-server " + cluster_.bootstrap());
  }
  bool comes_true(const std::function<bool()>& condition) const {
    return eventually_slowly(client_timeout_ms, condition);
  }
  bool comes_to_show(const std::string& path, const std::string& text) const {
    return comes_true([&] { return cluster_.page(2, path).contains(text); });
  }

  LocalCluster cluster_{{.brokers = 2, .start_brokers = false, .with_broker_acls = true}};
  ClusterZnodes znodes_{cluster_.zookeeper_connect()};
};

TEST_F(BrokerAclsTest, NoFeatureNeedsMoreThanClusterAction) {
  tool(
      "kafka-topics --create --topic jobs --replica-assignment 1 --config "
      "remote.storage.enable=true --config local.retention.ms=100");
  tool(
      "kafka-topics --create --topic dlq.jobs --replica-assignment 2 --config "
      "errors.deadletterqueue.group.enable=true");

  // One of the two partitions is not on the transaction's coordinator.
  TransactionalClient producer(cluster_.bootstrap(), "writer");
  producer.begin();
  for (const char* topic : {"jobs", "jobs", "dlq.jobs"}) producer.send(topic, 0, "record");
  producer.flush();
  EXPECT_TRUE(comes_to_show("/explain?topic=jobs", "writer"));
  producer.commit();

  set_group_configs(
      cluster_, "workers",
      {{"share.auto.offset.reset", "earliest"}, {"errors.deadletterqueue.topic.name", "dlq.jobs"}});
  ShareClient member(cluster_.bootstrap(), "workers", {"jobs", PartitionIndex(0)});
  member.join();
  ASSERT_EQ(member.take(2).size(), 2u);
  EXPECT_EQ(member.acknowledge(0, QueueAck::reject), ErrorCode::NONE);
  EXPECT_TRUE(comes_true([&] { return records_of(cluster_.bootstrap(), "dlq.jobs").size() == 2; }));
  EXPECT_THAT(tool("kafka-share-groups --describe --group workers"),
              testing::ContainsRegex("jobs +0 +[-0-9 ]* [12] *\n"));

  tool(
      "kafka-consumer-groups --reset-offsets --to-earliest --execute --group readers --topic jobs");
  EXPECT_TRUE(comes_to_show("/api/groups", "workers"));
  EXPECT_TRUE(comes_true([&] {
    const std::string metrics = cluster_.page(1, "/metrics") + cluster_.page(2, "/metrics");
    return metrics.contains(R"(kafka_consumergroup_lag_seconds{consumergroup="readers")");
  }));
  for (const char* path : {"/api/topic?topic=jobs", "/api/broker?broker=1", "/api/history"})
    EXPECT_THAT(cluster_.page(2, path),
                testing::AllOf(HasSubstr(" 200 "), Not(HasSubstr("lacks the permission"))));

  // The new replica starts after the remote records.
  const std::string first = cluster_.data_directory(1) + "/jobs-0/00000000000000000000.log";
  ASSERT_TRUE(comes_true([&] { return !std::filesystem::exists(first); }));
  tool("replication-factor --topic jobs --to 2 --execute");
  EXPECT_TRUE(comes_true([&] { return znodes_.partition_state("jobs", 0)->isr.size() == 2; }));
  EXPECT_EQ(cluster_.stop_broker(1), 0);
  EXPECT_EQ(znodes_.partition_state("jobs", 0)->leader, BrokerId(2));
  EXPECT_EQ(cluster_.denials_of_brokers(), "");
}

}  // namespace
}  // namespace quokka::broker_acls_test
