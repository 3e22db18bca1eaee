#include "broker/queues/groups/share_assignor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace quokka::share_assignor_test {
namespace {

AssignablePartitions partitions_of(int topics, int each) {
  AssignablePartitions partitions;
  for (int topic = 0; topic < topics; ++topic) {
    for (int index = 0; index < each; ++index)
      partitions.emplace_back(TopicId{1, static_cast<uint64_t>(topic)}, PartitionIndex(index));
  }
  return partitions;
}

// Returns how many partitions were given to a member that did not have them.
size_t assign(std::vector<AssignedPartitions>& members, const AssignablePartitions& partitions) {
  std::vector<const AssignedPartitions*> current;
  for (const AssignedPartitions& each : members) current.push_back(&each);
  size_t moved = 0;
  for (auto& [at, assigned] : assign_share_partitions(current, partitions)) {
    EXPECT_NE(members[at], assigned);
    for (const auto& [topic, indexes] : assigned) {
      for (const PartitionIndex index : indexes) moved += 1 - members[at][topic].count(index);
    }
    members[at] = std::move(assigned);
  }
  return moved;
}

void expect_balanced(const std::vector<AssignedPartitions>& members,
                     const AssignablePartitions& partitions) {
  std::map<std::pair<TopicId, PartitionIndex>, size_t> sharing;
  std::set<size_t> loads, shares;
  size_t pairs = 0;
  for (const AssignedPartitions& member : members) {
    size_t load = 0;
    for (const auto& [topic, indexes] : member) {
      load += indexes.size();
      for (const PartitionIndex index : indexes) ++sharing[{topic, index}];
    }
    loads.insert(load);
    pairs += load;
  }
  for (const auto& partition : partitions) shares.insert(sharing[partition]);
  EXPECT_EQ(sharing.size(), partitions.size());
  EXPECT_EQ(pairs, std::max(members.size(), partitions.size()));
  for (const std::set<size_t>& counts : {loads, shares}) {
    EXPECT_GE(*counts.begin(), 1U);
    EXPECT_LE(*counts.rbegin() - *counts.begin(), 1U);
  }
}

TEST(ShareAssignor, StaysBalancedAndMovesLittleWhileMembersAndTopicsChange) {
  std::mt19937 random(1);
  std::vector<AssignedPartitions> members(1);
  AssignablePartitions partitions;
  for (int step = 0; step < 600 && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    const auto place = static_cast<ptrdiff_t>(random() % members.size());
    if (step % 20 == 0) {
      const int topics = 1 + static_cast<int>(random() % 3);
      partitions = partitions_of(topics, 1 + static_cast<int>(random() % 7));
      assign(members, partitions);
    } else if (members.size() == 1 || random() % 20 >= members.size()) {
      members.emplace(members.begin() + place);
      EXPECT_EQ(assign(members, partitions),
                std::max<size_t>(1, partitions.size() / members.size()));
    } else {
      members.erase(members.begin() + place);
      EXPECT_LE(assign(members, partitions), partitions.size() / (members.size() + 1) + 1);
    }
    expect_balanced(members, partitions);
    EXPECT_EQ(assign(members, partitions), 0U);
  }
}

TEST(ShareAssignor, SpreadsEachTopicOverMembersThatJoinOneByOne) {
  const AssignablePartitions partitions = partitions_of(2, 24);
  std::vector<AssignedPartitions> members;
  while (members.size() < 6) {
    members.emplace_back();
    assign(members, partitions);
  }
  for (const AssignedPartitions& member : members) EXPECT_EQ(member.size(), 2U);
  assign(members, {});
  for (const AssignedPartitions& member : members) EXPECT_TRUE(member.empty());
}

}  // namespace
}  // namespace quokka::share_assignor_test
