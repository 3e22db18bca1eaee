#include "tools/commands/reassignment_proposal.h"

#include <gtest/gtest.h>

namespace quokka {
namespace reassignment_proposal_test {
namespace {

const BrokerId kOne(1), kTwo(2), kThree(3);
const TopicPartition kFirst{"orders", PartitionIndex(0)}, kSecond{"orders", PartitionIndex(1)};
const ReplicaAssignments kCurrent{{kFirst, {kOne, kTwo}}, {kSecond, {kTwo, kOne}}};

TEST(ReassignmentProposalTest, ABalancedAssignmentStaysAsItIs) {
  EXPECT_EQ(*propose_assignments(kCurrent, {{kOne, {}}, {kTwo, {}}}, {}), kCurrent);
}

TEST(ReassignmentProposalTest, ReplacesBrokersThatAreNotListed) {
  const auto proposed = propose_assignments(kCurrent, {{kTwo, {}}, {kThree, {}}}, {{kFirst, 100}});
  ASSERT_EQ(proposed->size(), 2U);
  for (const auto& [partition, replicas] : *proposed)
    EXPECT_EQ(std::set(replicas.begin(), replicas.end()), (std::set{kTwo, kThree}));
}

TEST(ReassignmentProposalTest, RejectsTooFewBrokersAndIncompleteRacks) {
  EXPECT_EQ(propose_assignments(kCurrent, {{kOne, {}}}, {}).code(),
            ErrorCode::INVALID_REPLICATION_FACTOR);
  EXPECT_EQ(propose_assignments(kCurrent, {{kOne, "a"}, {kTwo, {}}}, {}).code(),
            ErrorCode::INVALID_REQUEST);
}

}  // namespace
}  // namespace reassignment_proposal_test
}  // namespace quokka
