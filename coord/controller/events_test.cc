#include "coord/controller/events.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

TEST(ControllerEvent, IsDescribedByItsNameAndMainFields) {
  const LiveBroker one{BrokerView{BrokerId(1), {}, std::nullopt}, BrokerEpoch(101)};
  const LiveBroker two{BrokerView{BrokerId(2), {}, std::nullopt}, BrokerEpoch(102)};
  EXPECT_EQ(describe(BrokersChanged{{one, two}}), "BrokersChanged: 1@101, 2@102");
  const TopicPartition tp{"t", PartitionIndex(0)};
  EXPECT_EQ(describe(ReassignmentsRequested{
                {{tp, Replicas{BrokerId(3), BrokerId(4)}}, {tp, std::nullopt}}}),
            "ReassignmentsRequested: t-0 to 3,4, t-0 cancelled");
}

TEST(ControllerEvent, LongListsAreCut) {
  TopicDeletionsRequested event;
  for (char name = 'a'; name < 'm'; ++name) event.topics[std::string(1, name)] = 1;
  EXPECT_EQ(describe(event), "TopicDeletionsRequested: a, b, c, d, e, f, g, h, i, j and 2 more");
}

}  // namespace
}  // namespace quokka
