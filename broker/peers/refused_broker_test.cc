#include "broker/peers/refused_broker.h"

#include <gtest/gtest.h>

#include "protocol/base/testing/log_capture.h"

namespace quokka {
namespace {

TEST(RefusedBroker, LearnsWhatItsUserLacks) {
  LogCapture log(LogLevel::info);
  report_refusal(ErrorCode::NOT_CONTROLLER, BrokerId(2), ApiKey::ALTER_PARTITION, "User:broker");
  EXPECT_TRUE(log.lines().empty());
  report_refusal(ErrorCode::CLUSTER_AUTHORIZATION_FAILED, BrokerId(2), ApiKey::ALTER_PARTITION,
                 "User:broker");
  EXPECT_TRUE(
      log.contains("Broker 2 refuses AlterPartition from this broker: User:broker lacks the "
                   "operation ClusterAction"));
  report_refusal(ErrorCode::CLUSTER_AUTHORIZATION_FAILED, BrokerId(2), ApiKey::ALTER_PARTITION,
                 "User:broker");
  EXPECT_EQ(log.lines().size(), 1u) << "once a minute";
}

}  // namespace
}  // namespace quokka
