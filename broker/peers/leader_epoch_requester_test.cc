#include "broker/peers/leader_epoch_requester.h"

#include <gtest/gtest.h>

#include "broker/peers/testing/scripted_leader.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/records/producer_era.h"

namespace quokka {
namespace {

TEST(LeaderEpochRequester, AControllerThatDoesNotKnowTheRequestFencesItAndTheLogSaysWhatToDo) {
  LogCapture log;
  ManualLoop loop;
  testing::ScriptedLeader controller(loop);
  ViewHolder view;
  ClusterUpdate update;
  update.controller = BrokerId(3);
  update.brokers = {{BrokerId(3), {{"PLAINTEXT", "controller", 9092, 0}}, {}}};
  view.apply(update);
  const std::atomic<int64_t> broker_epoch{41};
  ControllerChannel channel(loop, controller, view, {"PLAINTEXT", "test"});
  LeaderEpochRequester requester(BrokerId(1), broker_epoch, loop, channel);

  for (const int32_t index : {0, 1, 2, 1})
    requester.request({"orders", PartitionIndex(index)}, LeaderEpoch(5), LeaderEpoch(40));
  loop.run_ready();
  const auto request = controller.expect<AlterPartitionRequest>();
  EXPECT_EQ(request.topics[0].partitions.size(), 3u);
  const auto& asked = request.topics[0].partitions[0];
  EXPECT_EQ(asked.leader_epoch, LeaderEpoch(-1)) << "Kafka would otherwise store the empty ISR";
  EXPECT_EQ(asked.current_leader_epoch, LeaderEpoch(5));
  EXPECT_EQ(asked.leader_epoch_above, LeaderEpoch(40));

  const LeaderEpoch later(5 + kEpochsPerEra);
  requester.request_era({"orders", PartitionIndex(1)}, LeaderEpoch(5));
  requester.request({"orders", PartitionIndex(2)}, LeaderEpoch(5), later);
  loop.run_ready();
  std::vector<AlterPartitionResponse::TopicData::PartitionData> partitions(1);
  partitions[0].partition_index = PartitionIndex(0);
  partitions[0].error_code = ErrorCode::FENCED_LEADER_EPOCH;
  const std::vector<AlterPartitionResponse::TopicData> topics{{"orders", {}, partitions}};
  controller.answer(AlterPartitionResponse{0, ErrorCode::NONE, topics});
  EXPECT_TRUE(log.contains("The controller runs Apache Kafka or an earlier release"));
  const auto next = controller.expect<AlterPartitionRequest>();
  ASSERT_EQ(next.topics[0].partitions.size(), 2u);
  EXPECT_EQ(next.topics[0].partitions[0].leader_epoch_above, later);
  EXPECT_GT(next.topics[0].partitions[1].leader_epoch_above, later)
      << "it is no request for an era";
}

}  // namespace
}  // namespace quokka
