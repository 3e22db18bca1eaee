// Tests the explanations of partitions that a suspect has left, or that still depend on one.
#include "coord/causes/suspect_causes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coord/causes/partition_causes.h"
#include "coord/causes/stop_safety.h"

namespace quokka::suspect_causes_test {
namespace {

using ::testing::HasSubstr;

class SuspectCauses : public ::testing::Test {
 protected:
  static PartitionView led_by(int32_t leader, const std::vector<int32_t>& isr) {
    PartitionView made;
    made.index = PartitionIndex(0);
    made.leader = BrokerId(leader);
    for (const int32_t id : isr) made.isr.emplace_back(id);
    made.replicas = {BrokerId(1), BrokerId(2), BrokerId(3)};
    return made;
  }
  Problem explained(int32_t leader, const std::vector<int32_t>& isr) const {
    return explain_suspect_in_sync(orders_, led_by(leader, isr), accused_).value_or(Problem());
  }
  // All three brokers are in sync, and min.insync.replicas is 2.
  bool may_stop_broker_1() const {
    ClusterUpdate update;
    for (const int32_t id : {1, 2, 3}) update.brokers.push_back({BrokerId(id), {}, {}});
    update.brokers.back().is_suspected = is_suspected_in_view_;
    update.topics.push_back({"orders", {}, {led_by(1, {1, 2, 3})}});
    ViewChanges changes;
    const auto two = [](const std::string&) { return 2; };
    return endangered_by_stop(*ClusterView().after(update, changes), BrokerId(1), two, accused_)
        .empty();
  }
  void hang_disk_with(const TopicPartition& partition) {
    accused_.suspects[BrokerId(3)] = {BrokerEpoch(7), "reports that writes hang", false,
                                      std::set{partition}};
  }

  const TopicPartition orders_{"orders", PartitionIndex(0)};
  const Suspect unreachable_{BrokerEpoch(7), "does not respond to brokers 1 and 2"};
  AccusedBrokers accused_;
  bool is_suspected_in_view_ = false;
};

TEST_F(SuspectCauses, APartitionThatDependsOnASuspectSaysWhyItStillDoes) {
  accused_.suspects[BrokerId(3)] = unreachable_;
  EXPECT_EQ(explained(1, {1, 2}).kind, "");
  const Problem alone = explained(3, {3});
  EXPECT_EQ(alone.kind, "leader-suspected");
  EXPECT_EQ(alone.severity, Severity::error);
  EXPECT_THAT(alone.cause, HasSubstr("it does not respond to brokers 1 and 2. No other in-sync"));
  EXPECT_THAT(explained(3, {1, 3}).cause, HasSubstr("has not moved the leadership yet"));
  EXPECT_EQ(explained(1, {1, 3}).kind, "follower-suspected");
  EXPECT_THAT(explained(1, {1, 3}).cause, HasSubstr("below min.insync.replicas"));
  accused_.are_too_many = true;
  EXPECT_THAT(explained(1, {1, 3}).cause, HasSubstr("too many brokers are suspected"));
}

TEST_F(SuspectCauses, AHungDiskConcernsOnlyItsReplicas) {
  hang_disk_with({"clicks", PartitionIndex(0)});
  EXPECT_EQ(explained(3, {3}).kind, "");
  EXPECT_TRUE(may_stop_broker_1());
  hang_disk_with(orders_);
  EXPECT_THAT(explained(3, {3}).advice, HasSubstr("Check that disk of broker 3"));
  EXPECT_FALSE(may_stop_broker_1());
}

TEST_F(SuspectCauses, AReplicaOfASuspectIsNotCalledSlowOrCopying) {
  MissingReplica replica{BrokerId(3), true, false, Duration::seconds(1), 5};
  replica.suspect = &unreachable_;
  const Problem problem = explain(UnderReplicated{orders_, BrokerId(1), 2, 1, true, {}, {replica}});
  EXPECT_EQ(problem.kind, "under-replicated");
  EXPECT_EQ(problem.cause,
            "Broker 3 is suspected to have failed: it does not respond to brokers 1 and 2.");
}

TEST_F(SuspectCauses, ACutExplainsAMissingReplica) {
  MissingReplica replica{BrokerId(3), true, false, Duration::seconds(1), 5};
  replica.is_cut = true;
  EXPECT_EQ(explain(UnderReplicated{orders_, BrokerId(1), 2, 1, true, {}, {replica}}).cause,
            "Broker 3 cannot reach the leader, broker 1, over the network.");
}

TEST_F(SuspectCauses, AStopCountsOnNoBrokerThatIsReportedAsFailed) {
  EXPECT_TRUE(may_stop_broker_1());
  accused_ = {.unconfirmed = {BrokerId(3)}};
  EXPECT_FALSE(may_stop_broker_1());
  accused_ = {.suspects = {{BrokerId(3), unreachable_}}, .are_too_many = true};
  EXPECT_FALSE(may_stop_broker_1());
  accused_ = {};
  is_suspected_in_view_ = true;
  EXPECT_FALSE(may_stop_broker_1()) << "the controller may know more than this broker";
}

}  // namespace
}  // namespace quokka::suspect_causes_test
