// Runs the alerts of tiered storage in promtool, because real outages would take too long to reach
// their thresholds. tiering/store_outage_test.cc checks that a broker serves these series.
#include "integration-tests/alerts/rule_test_fixture.h"

namespace quokka::tiering_alerts_test {
namespace {

class TieringAlertsTest : public RuleTestFixture {};

TEST_F(TieringAlertsTest, KafkaRemoteStoreUnavailableWhenItsChecksFail) {
  add(R"(kafka_log_remote_remotelogmanager_storeavailable{instance="b"})", 1, 0);
  expect_alert("severity: warning, instance: b",
               "b cannot use remote storage. `quokka explain` shows the cause");
}

TEST_F(TieringAlertsTest, KafkaRemoteStoreFullWhenItRejectsWrites) {
  add(R"(kafka_log_remote_remotelogmanager_storefull{instance="b"})", 0, 1);
  expect_alert("severity: warning, instance: b", "Remote storage has no room for the uploads of b");
}

TEST_F(TieringAlertsTest, KafkaRemoteUploadsBehindWhenASegmentWaitsLong) {
  add(R"(kafka_server_brokertopicmetrics_remotecopylagseconds{topic="t"})", 600, 1200);
  add("kafka_server_brokertopicmetrics_remotecopylagseconds", 600, 1200);
  expect_alert("severity: warning, topic: t", "The uploads of t are 20m 0s behind");
}

TEST_F(TieringAlertsTest, KafkaRemoteBacklogFillsDiskWhenHoursAreLeft) {
  add(R"(kafka_log_remote_remotelogmanager_secondsuntildiskfull{instance="b",logDirectory="/d"})",
      86'400, 7200);
  expect_alert("severity: critical, instance: b, logDirectory: /d",
               "Uploads are behind, and /d of b will be full in 2h 0m 0s");
}

TEST_F(TieringAlertsTest, KafkaRemotePartitionsFailWhenTheStoreIsNotTheCause) {
  add(R"(kafka_log_remote_remotelogmanager_failingpartitions{instance="b"})", 2, 2);
  add(R"(kafka_log_remote_remotelogmanager_storeavailable{instance="b"})", 0, 1);
  expect_alert("severity: warning, instance: b", "Partitions on b whose tiered storage fails: 2");
}

TEST_F(TieringAlertsTest, KafkaRemoteConflictWhenAPartitionHasOne) {
  add(R"(kafka_log_remote_remotelogmanager_conflictingpartitions{instance="b"})", 0, 3);
  expect_alert("severity: critical, instance: b",
               "Partitions on b whose tiering waits for an operator: 3");
}

TEST_F(TieringAlertsTest, KafkaRemoteRecordsSetAsideWhenALeaderHasSome) {
  add(R"(kafka_log_remote_remotelogmanager_partitionswithsetasiderecords{instance="b"})", 0, 1);
  expect_alert("severity: warning",
               "Partitions whose remote records have left the log without a request: 1");
}

TEST_F(TieringAlertsTest, KafkaRemoteTopicDeletionFailsWhenTheControllerSaysSo) {
  add(R"(kafka_log_remote_remotelogmanager_topicdeletionfails{instance="b"})", 0, 1);
  expect_alert("severity: warning, instance: b", "b cannot delete the objects of a deleted topic");
}

}  // namespace
}  // namespace quokka::tiering_alerts_test
