#include "coord/topics/placement.h"

#include <gtest/gtest.h>

#include <map>

namespace quokka {
namespace {

std::vector<BrokerRack> brokers_without_racks(int32_t count) {
  std::vector<BrokerRack> brokers;
  for (int32_t i = 0; i < count; ++i) brokers.push_back({BrokerId(i), std::nullopt});
  return brokers;
}

using Ids = std::vector<int32_t>;

znodes::ReplicaLists lists_of(const std::map<int32_t, Ids>& from) {
  znodes::ReplicaLists lists;
  for (const auto& [partition, ids] : from) {
    auto& list = lists[PartitionIndex(partition)];
    for (int32_t id : ids) list.emplace_back(id);
  }
  return lists;
}

TEST(Assignment, OfANewTopic) {
  EXPECT_TRUE(validate_new_assignment(lists_of({{0, {1, 2}}, {1, {2, 1}}})).ok());
  EXPECT_FALSE(validate_new_assignment({}).ok());
  EXPECT_FALSE(validate_new_assignment(lists_of({{1, {1}}})).ok());
  EXPECT_FALSE(validate_new_assignment(lists_of({{-1, {1}}, {0, {1}}})).ok());
  EXPECT_FALSE(validate_new_assignment(lists_of({{0, {1}}, {1, {1, 2}}})).ok());
  EXPECT_FALSE(validate_new_assignment(lists_of({{0, {1, 1}}})).ok());
  EXPECT_EQ(validate_new_assignment(lists_of({{0, {}}})).code(), ErrorCode::INVALID_REPLICA_ASSIGNMENT);
}

TEST(Assignment, OfAddedPartitions) {
  auto brokers = brokers_without_racks(3);
  EXPECT_TRUE(validate_added_assignment(lists_of({{2, {0, 1}}}), 2, 2, brokers).ok());
  EXPECT_FALSE(validate_added_assignment(lists_of({{3, {0, 1}}}), 2, 2, brokers).ok());
  EXPECT_FALSE(validate_added_assignment(lists_of({{2, {0}}}), 2, 2, brokers).ok());
  EXPECT_FALSE(validate_added_assignment(lists_of({{2, {0, 0}}}), 2, 2, brokers).ok());
  EXPECT_EQ(validate_added_assignment(lists_of({{2, {0, 7}}}), 2, 2, brokers).code(), ErrorCode::BROKER_NOT_AVAILABLE);
}

}  // namespace
}  // namespace quokka
