// Stops two queues, and checks what the alerts, the metrics, the dashboard's JSON and the tools say
// about them. The suite has its own cluster, because __share_group_state would change the numbers
// of partitions that alerts_test.cc expects.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <regex>

#include "integration-tests/alerts/prometheus.h"
#include "integration-tests/clients/cluster_fixture.h"
#include "integration-tests/promises/stored_cluster.h"
#include "integration-tests/queues/share_client.h"

namespace quokka::queue_alerts_test {
namespace {

using testing::HasSubstr;

constexpr int kTimeoutMs = 90'000;

// The topic jobs has two partitions with different leaders, and one record in each. The group
// "idle" has released them and left. The group "rejecting" has rejected them, but its dead-letter
// topic does not exist.
class QueueAlertsTest : public ClusterFixture<QueueAlertsTest> {
 public:
  static ClusterOptions options() {
    ClusterOptions wanted;
    wanted.brokers = 2;
    wanted.keys = {{"offsets.topic.num.partitions", "1"},
                   {"offsets.topic.replication.factor", "1"},
                   {"share.coordinator.state.topic.num.partitions", "1"},
                   {"share.coordinator.state.topic.replication.factor", "1"},
                   {"share.coordinator.state.topic.min.isr", "1"}};
    return wanted;
  }
  static void SetUpTestSuite() {
    ClusterFixture::SetUpTestSuite();
    KafkaAdmin(bootstrap()).create_topic_and_wait("jobs", 2, 1);
    KafkaProducer producer(bootstrap());
    for (const int partition : {0, 1}) producer.send("jobs", partition, "job");
    producer.flush_all_delivered();
    consume("idle", "", "--release");
    consume("rejecting", ",errors.deadletterqueue.topic.name=dlq.jobs", "--reject");
    if (!Prometheus::programs_directory().empty())
      prometheus = std::make_unique<Prometheus>(
          std::vector{cluster().admin_address(1), cluster().admin_address(2)});
  }
  static void TearDownTestSuite() {
    prometheus.reset();
    ClusterFixture::TearDownTestSuite();
  }

 protected:
  // Returns the output of a tool, and ignores its exit status.
  static std::string run(std::vector<std::string> command) {
    command.insert(command.begin(), built_programs_directory() + "/quokka-tools");
    command.insert(command.end(), {"--bootstrap-server", bootstrap()});
    const std::string log = cluster().directory() + "/tool-" + std::to_string(++runs) + ".log";
    Child tool;
    tool.start(command, log);
    tool.wait(kTimeoutMs);
    return text_of_file(log);
  }
  static void consume(const std::string& group, const std::string& configs,
                      const std::string& outcome) {
    EXPECT_THAT(run({"kafka-configs", "--alter", "--entity-type", "groups", "--entity-name", group,
                     "--add-config", "share.auto.offset.reset=earliest" + configs}),
                HasSubstr("Completed updating"));
    // This repeats the change, and waits until every broker has applied it.
    set_group_configs(cluster(), group, {{"share.auto.offset.reset", "earliest"}});
    run({"kafka-console-share-consumer", "--topic", "jobs", "--group", group, "--max-messages", "2",
         outcome});
  }
  static bool explains(const std::string& group, const std::string& kind) {
    return eventually_slowly(kTimeoutMs,
                             [&] { return run({"explain", "--group", group}).contains(kind); });
  }
  static bool fires(const std::string& alert, const std::string& summary) {
    return eventually_slowly(kTimeoutMs, [&] {
      return std::ranges::any_of(prometheus->alerts(), [&](const PrometheusAlert& each) {
        return each.is_firing && each.name == alert && each.summary.contains(summary);
      });
    });
  }

  static inline std::unique_ptr<Prometheus> prometheus;
  static inline int runs = 0;
};

TEST_F(QueueAlertsTest, KafkaShareGroupStalledWhenItsConsumersHaveLeft) {
  EXPECT_TRUE(explains("idle", "queue-without-members"));
  if (!prometheus) GTEST_SKIP() << "Prometheus is missing";
  EXPECT_TRUE(fires("KafkaShareGroupStalled", "idle makes no progress in jobs"))
      << prometheus->state();
}

TEST_F(QueueAlertsTest, KafkaDeadLettersFailWhenTheirTopicIsMissing) {
  EXPECT_TRUE(explains("rejecting", "queue-dead-letters-fail"));
  if (!prometheus) GTEST_SKIP() << "Prometheus is missing";
  EXPECT_TRUE(fires("KafkaDeadLettersFail", "rejecting that cannot be written: 2"))
      << prometheus->state();
}

TEST_F(QueueAlertsTest, ThePageOfAGroupHasTheFiguresOfAllLeaders) {
  // A leader that responds late on a busy machine is missing from one page.
  const std::regex both(R"("type":"share".*"rejected":1,.*"rejected":1,)");
  std::string page;
  EXPECT_TRUE(eventually_slowly(kTimeoutMs, [&] {
    page = page_body(cluster().page(1, "/api/group?group=rejecting"));
    return std::regex_search(page, both);
  })) << page;
}

TEST_F(QueueAlertsTest, TheStepsOfTheWayBackRemoveTheFindingsOfAGroup) {
  consume("leaving", "", "--release");
  const std::string before = run({"preflight", "--back", "--json"});
  for (const char* kind : {"share-group", "group-config", "share-state", "group leaving"})
    EXPECT_THAT(before, HasSubstr(kind));
  run({"kafka-share-groups", "--delete", "--group", "leaving"});
  run({"kafka-configs", "--alter", "--entity-type", "groups", "--entity-name", "leaving",
       "--delete-config", "share.auto.offset.reset"});
  EXPECT_TRUE(eventually_slowly(kTimeoutMs, [] {
    return run({"preflight", "--back", "--json"}).find("group leaving") == std::string::npos;
  }));
}

}  // namespace
}  // namespace quokka::queue_alerts_test
