// Kills a broker that stays registered, and checks how the tools and pages explain its failover.
#include <gmock/gmock.h>

#include "integration-tests/explanations/explained_cluster.h"
#include "integration-tests/faults/shell.h"

namespace quokka::failover_explanations_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class FailoverExplanationsTest : public ClusterFixture<FailoverExplanationsTest> {
 public:
  static ClusterOptions options() {
    ClusterOptions wanted;
    // Only the suspicion changes leaders and ISRs during the test.
    wanted.session_timeout_ms = 60'000;
    wanted.keys = {{"quokka.failover.silence.ms", "3000"}, {"replica.lag.time.max.ms", "60000"}};
    return wanted;
  }

 protected:
  static ShellResult tool(const std::string& words, int broker) {
    return shell("timeout 60 '" + built_programs_directory() + "/quokka-tools' " + words +
                 " --bootstrap-server " + cluster().address(broker));
  }
  static double failover_metric(int broker, const std::string& labels) {
    return cluster().metric(broker, "kafka_server_Failover_Value{" + labels + "}").value_or(-1);
  }
};

TEST_F(FailoverExplanationsTest, AKilledBrokerThatIsStillRegistered) {
  KafkaAdmin admin(bootstrap());
  admin.create_topic_and_wait("kept", 3, 3, {{"min.insync.replicas", "2"}});
  admin.create_topic_and_wait("strict", 3, 3, {{"min.insync.replicas", "3"}});
  admin.create_topic_and_wait("alone", 3, 1);
  const int controller = znodes().controller(), killed = controller % 3 + 1, other = killed % 3 + 1;
  const std::string id = std::to_string(killed), subject = "broker " + id;
  const std::string suspicion = "Broker " + id + " is suspected to have failed: it ";
  ASSERT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    return failover_metric(other, R"(name="WatchedBrokerCount")") == 2;
  }));
  cluster().kill_broker(killed);

  EXPECT_TRUE(await_problem(cluster(), other, "broker-suspected", subject, suspicion).since);
  await_problem(cluster(), other, "recent-failover", subject, "were unavailable for up to");
  await_problem(cluster(), other, "under-replicated", "kept-0", suspicion);
  await_problem(cluster(), other, "follower-suspected", "strict-0", "below min.insync.replicas");
  EXPECT_FALSE(problem_told_by(cluster(), other, "broker-silent", subject));
  EXPECT_THAT(tool("explain --topic alone", other).output,
              HasSubstr("No other in-sync replica can take over"));

  const ShellResult doctor = tool("doctor", other);
  EXPECT_EQ(doctor.status, 1) << "two topics depend on the suspect";
  EXPECT_THAT(doctor.output, HasSubstr("(broker-suspected)"));
  EXPECT_THAT(doctor.output, Not(HasSubstr("(unreachable)")));
  EXPECT_THAT(tool("balance --status", other).output, HasSubstr("Broker " + id + " is suspected"));

  const std::string unsafe = cluster().page(other, "/health/safe-to-stop");
  EXPECT_THAT(unsafe, HasSubstr("strict-0: 1 in-sync replicas would be left"));
  EXPECT_THAT(unsafe, HasSubstr(suspicion));
  EXPECT_EQ(failover_metric(other, R"(name="SuspectedBrokerCount")"), 1);

  // The series of a report ends with the report.
  const auto has_report = [&] {
    return cluster().page(other, "/metrics").contains("suspect=\"" + id + "\"");
  };
  EXPECT_TRUE(has_report());
  znodes().remove("/brokers/ids/" + id);
  EXPECT_TRUE(eventually_slowly(client_timeout_ms, [&] { return !has_report(); }));
  await_problem(cluster(), other, "under-replicated", "kept-0", "is not registered in ZooKeeper");
}

}  // namespace
}  // namespace quokka::failover_explanations_test
