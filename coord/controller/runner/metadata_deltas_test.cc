#include "coord/controller/runner/metadata_deltas.h"

#include <gtest/gtest.h>

#include "coord/view/digest.h"

namespace quokka::metadata_deltas_test {
namespace {

constexpr BrokerId kBroker{1};

PartitionView partition_led_by(int32_t index, int32_t leader) {
  PartitionView partition;
  partition.index = PartitionIndex(index);
  partition.leader = BrokerId(leader);
  return partition;
}

// The controller and its one receiver both start with the view that update_ gives.
class MetadataDeltasTest : public ::testing::Test {
 protected:
  MetadataDeltasTest() {
    register_broker(10);
    update_.topics = {{"t", TopicId{1, 1}, {}}};
    for (const int32_t index : {0, 1, 2})
      update_.topics[0].partitions.push_back(partition_led_by(index, 1));
    receiver_.apply(update_);
    deltas_.emplace(receiver_.get());
  }

  void register_broker(int64_t epoch, bool is_quokka = true) {
    update_.brokers = {{kBroker, {}, std::nullopt, BrokerEpoch(epoch)}};
    picture_.put_broker({update_.brokers[0], BrokerEpoch(epoch), is_quokka, is_quokka});
  }
  MetadataDeltas::Part queue(bool begins_term = false) {
    const MetadataSend send{.to = {{kBroker, picture_.broker(kBroker)->epoch}},
                            .update = std::make_shared<const ClusterUpdate>(update_),
                            .begins_term = begins_term};
    return deltas_->split(send, picture_).at(0);
  }
  // Returns true if the broker then counts as outdated.
  bool deliver(const MetadataDeltas::Part& part) {
    ClusterUpdate update = *part.send.update;
    update.keeps_brokers = part.send.omits_brokers;
    receiver_.apply(update);
    ControlAnswer answer;
    answer.brokers_digest = receiver_.get()->brokers_digest();
    if (part.send.omits_partitions) answer.partitions_digest = partitions_digest(*receiver_.get());
    return respond(part, answer);
  }
  bool respond(const MetadataDeltas::Part& part, const ControlAnswer& answer) {
    deltas_->on_response(kBroker, part.expected, answer);
    return deltas_->take_outdated().contains(kBroker);
  }

  Picture picture_;
  ClusterUpdate update_;
  ViewHolder receiver_;
  std::optional<MetadataDeltas> deltas_;
};

TEST_F(MetadataDeltasTest, TheBrokersAreOmittedOnlyWhileTheReceiverHasThem) {
  const MetadataDeltas::Part first = queue();
  EXPECT_FALSE(queue().send.omits_brokers) << "the receiver may be Kafka";
  EXPECT_FALSE(deliver(first));
  EXPECT_TRUE(queue().send.omits_brokers);
  update_.brokers[0].is_suspected = true;
  EXPECT_FALSE(queue().send.omits_brokers);
  update_.brokers[0].is_suspected = false;
  EXPECT_FALSE(queue().send.omits_brokers) << "the request before has another list";
  EXPECT_TRUE(queue().send.omits_brokers);
  register_broker(11);
  queue();
  EXPECT_FALSE(queue().send.omits_brokers) << "it may have restarted as Kafka";
}

TEST_F(MetadataDeltasTest, AResponseWithoutDigestsKeepsRequestsComplete) {
  EXPECT_FALSE(respond(queue(), {}));
  EXPECT_FALSE(queue().send.omits_brokers);
}

TEST_F(MetadataDeltasTest, AReceiverThatHasLostTheListGetsItAgain) {
  deliver(queue());
  receiver_.apply(ClusterUpdate());
  EXPECT_TRUE(deliver(queue()));
  EXPECT_FALSE(deliver(queue()));
  EXPECT_TRUE(receiver_.get()->is_live(kBroker));
}

TEST_F(MetadataDeltasTest, ANewControllerSendsWhatDiffersFromItsOwnView) {
  update_.topics[0].partitions.edit(1).isr = {kBroker};
  update_.topics[0].partitions.edit(2).leader = kLeaderDuringDelete;
  const MetadataDeltas::Part part = queue(true);
  EXPECT_EQ(part.send.update->topics.at(0).partitions.size(), 2U);
  EXPECT_FALSE(deliver(part));
}

TEST_F(MetadataDeltasTest, AReceiverThatHasMissedAnUpdateIsOutdated) {
  ClusterUpdate older = update_;
  older.topics[0].partitions.edit(0).leader = BrokerId(2);
  receiver_.apply(older);
  EXPECT_TRUE(deliver(queue(true)));
}

TEST_F(MetadataDeltasTest, AReceiverWithoutDigestsIsOutdatedUnlessItRejectsTheController) {
  const MetadataDeltas::Part part = queue(true);
  EXPECT_TRUE(respond(part, {}));
  EXPECT_FALSE(respond(part, {ErrorCode::STALE_CONTROLLER_EPOCH, {}, {}}));
}

TEST_F(MetadataDeltasTest, KafkaAndRestartedBrokersGetAllPartitionsAtOnce) {
  for (const auto& [epoch, is_quokka] : {std::pair(10, false), std::pair(11, true)}) {
    deltas_.emplace(receiver_.get());
    register_broker(epoch, is_quokka);
    EXPECT_EQ(queue(true).send.update->topics.at(0).partitions.size(), 3U) << epoch;
  }
}

}  // namespace
}  // namespace quokka::metadata_deltas_test
