// Tests the lines that a leader logs about its ISR.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/replica/testing/partition_for_test.h"
#include "protocol/base/testing/log_capture.h"

namespace quokka::testing::isr_change_test {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(IsrChange, IsLoggedWithItsFiguresOnceTheControllerHasStoredIt) {
  LogConfig config;
  config.min_insync_replicas = 2;
  ReplicasOnMemory broker(config);
  ASSERT_EQ(broker.become(kOne, 0, {kOne, kTwo}, true), ErrorCode::NONE);
  ASSERT_TRUE(broker.fetch_as(kTwo, 0).ok());
  ASSERT_TRUE(broker.produce(false).ok());
  broker.loop.advance(Duration::seconds(31));
  LogCapture log(LogLevel::info);
  broker.table->on_tick();
  ASSERT_EQ(broker.proposals.all.size(), 1u);
  broker.partition()->control().on_isr_written(broker.proposals.all[0], ProposalOutcome::failed,
                                               {});
  broker.loop.run_ready();
  EXPECT_THAT(log.drain(), ElementsAre());

  broker.grant();
  broker.loop.run_ready();
  EXPECT_THAT(
      log.drain(),
      ElementsAre(AllOf(
          HasSubstr(kPartition.str() +
                    ": Shrinking ISR from 1,2 to 1. Cause: broker 2 did not catch up within "
                    "replica.lag.time.max.ms=30000. Leader: (highWatermark: 0, endOffset: 1). Out "
                    "of sync replicas: (brokerId: 2, endOffset: 0, lastCaughtUpTimeMs: "),
          HasSubstr("caught up 31000 ms ago, fetched 31000 ms ago). ISR updated to 1 "
                    "(under-min-isr) and version updated to 1."))));

  ASSERT_TRUE(broker.fetch_as(kTwo, 1).ok());
  broker.grant();
  broker.loop.run_ready();
  EXPECT_THAT(log.drain(),
              ElementsAre(AllOf(HasSubstr("Expanding ISR from 1 to 1,2. Cause: broker 2 caught up"),
                                HasSubstr("ISR updated to 1,2 and version updated to 2."))));
}

}  // namespace
}  // namespace quokka::testing::isr_change_test
