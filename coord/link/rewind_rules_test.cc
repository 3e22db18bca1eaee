#include "coord/link/rewind_rules.h"

#include <gmock/gmock.h>

#include <utility>
#include <vector>

namespace quokka::links::rewind_rules_test {
namespace {

using ::testing::HasSubstr;

OrderResults broker(std::vector<int32_t> partitions, std::vector<UnrewoundGroup> failures = {}) {
  return {.is_current = true, .rewind = {std::move(partitions), std::move(failures)}};
}

Status check_one(const std::vector<OrderResults>& brokers, int32_t partition_count) {
  return check_rewinds({{"t", 0, 5}}, brokers, partition_count).at(0);
}

TEST(RewindRules, L17EveryPartitionOfTheOffsetsTopicNeedsACoordinator) {
  EXPECT_TRUE(check_one({broker({0, 2}), broker({1})}, 3).ok());
  EXPECT_TRUE(check_one({broker({})}, 0).ok()) << "The cluster has no groups.";
  const Status moved = check_one({broker({0, 2}), broker({2})}, 3);
  ASSERT_FALSE(moved.ok());
  EXPECT_THAT(moved.error().message, HasSubstr("__consumer_offsets-1 "));
}

TEST(RewindRules, L17AGroupHoldsBackOnlyThePartitionOnWhichItIsNotRewound) {
  const auto code = static_cast<int32_t>(ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC);
  const std::vector<Status> statuses =
      check_rewinds({{"t", 0, 5}, {"t", 1, 7}}, {broker({0}, {{"t", 1, "billing", code}})}, 1);
  EXPECT_TRUE(statuses.at(0).ok());
  ASSERT_FALSE(statuses.at(1).ok());
  EXPECT_THAT(statuses.at(1).error().message, HasSubstr("billing must be rewound to offset 7"));
}

TEST(RewindRules, ABrokerOfRelease040DoesNotBlockTheCommand) {
  EXPECT_TRUE(check_one({broker({0}), OrderResults()}, 2).ok());
}

}  // namespace
}  // namespace quokka::links::rewind_rules_test
