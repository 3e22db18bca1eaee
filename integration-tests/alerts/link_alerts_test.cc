// Runs the alerts of links in promtool, because real outages would take too long to reach their
// thresholds. alerts_test.cc checks that brokers serve these series.
#include "integration-tests/alerts/rule_test_fixture.h"

namespace quokka::link_alerts_test {
namespace {

class LinkAlertsTest : public RuleTestFixture {
 protected:
  void add_mirror(const std::string& topic, int lag_seconds, int paused, int stopped) {
    const std::string labels = fmt::format(R"({{link="east",topic="{}"}})", topic);
    add("kafka_server_link_lagseconds" + labels, 30, lag_seconds);
    add("kafka_server_link_paused" + labels, 0, paused);
    add("kafka_server_link_stoppedpartitions" + labels, 0, stopped);
  }
};

TEST_F(LinkAlertsTest, KafkaMirrorStoppedWhenSeveralTopicsStop) {
  add_mirror("a", 0, 0, 2);
  add_mirror("b", 0, 0, 1);
  expect_alert("severity: critical, link: east",
               "Partitions of link east that have stopped mirroring: 3. `quokka explain` shows the "
               "cause");
}

TEST_F(LinkAlertsTest, KafkaMirrorBehindWhenAMirrorLagsThatIsNeitherPausedNorStopped) {
  add_mirror("slow", 120, 0, 0);
  add_mirror("paused", 900, 1, 0);
  add_mirror("stopped", 900, 0, 1);
  expect_alert("severity: warning, link: east",
               "Link east is 2m 0s behind its source. `quokka link status` shows the topics");
}

TEST_F(LinkAlertsTest, KafkaLinkUnprotectedWhenItLastsAcrossAControllerFailover) {
  input_ = R"(
      {series: 'kafka_server_link_protected{link="east",instance="a"}', values: '1x10 0x6 stale'},
      {series: 'kafka_server_link_protected{link="east",instance="b"}', values: '_x18 0x8'},)";
  add(R"(kafka_server_link_protected{link="north"})", 1, 1);
  expect_alert("severity: warning, link: east",
               "Link east is not protected, so a failover may be incomplete. `quokka link status` "
               "shows the cause");
}

TEST_F(LinkAlertsTest, KafkaLinkSplitWhenTheSourceTakesWritesAfterAFailover) {
  add(R"(kafka_server_link_splittopics{link="east"})", 0, 2);
  add(R"(kafka_server_link_splittopics{link="north"})", 0, 0);
  expect_alert("severity: critical, link: east",
               "Promoted topics of link east whose source still takes writes: 2. `quokka explain` "
               "shows how to stop them");
}

TEST_F(LinkAlertsTest, KafkaLinkSyncFailsWhenItsAgeStaysHigh) {
  add(R"(kafka_server_link_syncageseconds{link="east",sync="offsets"})", 5, 600);
  add(R"(kafka_server_link_syncageseconds{link="east",sync="topics"})", 5, 5);
  expect_alert("severity: warning, link: east, sync: offsets",
               "Link east has not copied offsets for 10m 0s. `quokka link status` shows the cause");
}

}  // namespace
}  // namespace quokka::link_alerts_test
