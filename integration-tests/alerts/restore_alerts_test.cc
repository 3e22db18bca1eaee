// Runs the alert about a restored ZooKeeper in promtool.
#include "integration-tests/alerts/rule_test_fixture.h"

namespace quokka::restore_alerts_test {
namespace {

class RestoreAlertsTest : public RuleTestFixture {};

TEST_F(RestoreAlertsTest, KafkaRestoreUnconfirmedWhenSeveralBrokersHoldDeletions) {
  add(R"(kafka_server_kafkaserver_unconfirmedrestore{job="kafka",instance="a"})", 0, 1);
  add(R"(kafka_server_kafkaserver_unconfirmedrestore{job="kafka",instance="b"})", 0, 1);
  expect_alert("severity: critical, job: kafka",
               "ZooKeeper was restored, so nothing is deleted and the disks fill up until you run "
               "`quokka confirm-restore`");
}

}  // namespace
}  // namespace quokka::restore_alerts_test
