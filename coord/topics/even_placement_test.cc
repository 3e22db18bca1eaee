#include "coord/topics/even_placement.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>

namespace quokka::even_placement_test {
namespace {

using Brokers = std::vector<PlacementCandidate>;
using Counts = std::vector<int>;  // by broker id

// Each letter is the rack of one broker, and '-' is a broker without a rack.
Brokers brokers_in(std::string_view racks) {
  Brokers brokers;
  for (size_t i = 0; i < racks.size(); ++i) {
    brokers.push_back({BrokerId(static_cast<int32_t>(i))});
    if (racks[i] != '-') brokers.back().rack = racks.substr(i, 1);
  }
  return brokers;
}

// Counts the first `positions` replicas of each partition.
Counts counts_of(const znodes::ReplicaLists& lists, size_t brokers, size_t positions = SIZE_MAX) {
  Counts counts(brokers);
  for (const auto& [index, replicas] : lists)
    for (size_t i = 0; i < std::min(positions, replicas.size()); ++i)
      ++counts.at(static_cast<size_t>(replicas[i].value));
  return counts;
}

int spread(const Counts& counts) { return std::ranges::max(counts) - std::ranges::min(counts); }

TEST(EvenPlacement, ReplicasAndLeadersDifferByAtMostOne) {
  std::mt19937_64 random(1);
  for (const std::string_view racks :
       {"-", "--", "---", "----", "-------", "aabb", "abcabc", "aaabbbccc", "aabbccdd"}) {
    for (int32_t factor = 1; factor <= std::ssize(racks); ++factor) {
      for (int32_t partitions = 1; partitions <= 30; ++partitions) {
        Brokers brokers = brokers_in(racks);
        for (PlacementCandidate& each : brokers) {
          each.replicas = static_cast<int64_t>(random() % 4);
          each.leaders = static_cast<int64_t>(random() % 4);
        }
        const auto lists = place_evenly(brokers, {}, partitions, factor, random()).value();
        SCOPED_TRACE(testing::Message() << racks << " " << partitions << "x" << factor);
        ASSERT_LE(spread(counts_of(lists, racks.size())), 1);
        ASSERT_LE(spread(counts_of(lists, racks.size(), 1)), 1);
      }
    }
  }
}

TEST(EvenPlacement, UnequalRacksKeepTheRackRuleAndAreEvenInside) {
  for (const std::string_view racks : {"aaaabc", "aab", "aaaabb", "aaabbcd"}) {
    const size_t rack_count = std::set<char>(racks.begin(), racks.end()).size();
    for (size_t factor = 1; factor <= racks.size(); ++factor) {
      for (int32_t partitions = 1; partitions <= 20; ++partitions) {
        const auto lists =
            place_evenly(brokers_in(racks), {}, partitions, static_cast<int32_t>(factor), 7)
                .value();
        SCOPED_TRACE(testing::Message() << racks << " " << partitions << "x" << factor);
        for (const auto& [index, replicas] : lists) {
          std::set<char> used;
          for (const BrokerId id : replicas) used.insert(racks[static_cast<size_t>(id.value)]);
          ASSERT_EQ(used.size(), std::min(factor, rack_count));
          ASSERT_EQ(std::set<BrokerId>(replicas.begin(), replicas.end()).size(), factor);
        }
        Counts in_first_rack = counts_of(lists, racks.size());
        in_first_rack.resize(racks.find('b'));
        ASSERT_LE(spread(in_first_rack), 1);
        ASSERT_LE(spread(counts_of(lists, racks.size(), 1)), 1);
      }
    }
  }
}

TEST(EvenPlacement, TheFollowersOfABrokerAreSpreadOverAllOthers) {
  std::map<BrokerId, znodes::ReplicaLists> followers;  // by leader
  const auto lists = place_evenly(brokers_in("------"), {}, 120, 3, 1).value();
  for (const auto& [index, replicas] : lists)
    followers[replicas[0]][index] = {replicas[1], replicas[2]};
  for (const auto& [leader, of_leader] : followers) {
    for (const size_t positions : {1U, 2U}) {
      Counts counts = counts_of(of_leader, 6, positions);
      counts.erase(counts.begin() + leader.value);
      EXPECT_LE(spread(counts), 2) << leader << " " << positions;
    }
  }
}

TEST(EvenPlacement, LoadDecidesTheRemainderAndTheSeedDecidesBetweenEquals) {
  Brokers brokers = brokers_in("----");
  std::set<BrokerId> leaders;
  for (uint64_t seed = 0; seed < 40; ++seed)
    leaders.insert(place_evenly(brokers, {}, 1, 1, seed)->begin()->second[0]);
  EXPECT_EQ(leaders.size(), 4U);
  for (PlacementCandidate& each : brokers) each.replicas = each.leaders = 100;
  brokers[2].leaders = brokers[1].replicas = 0;
  const auto lists = place_evenly(brokers, {}, 5, 2, 1).value();
  EXPECT_EQ(counts_of(lists, 4, 1), (Counts{1, 1, 2, 1}));
  EXPECT_EQ(counts_of(lists, 4)[1], 3);
}

TEST(EvenPlacement, AddedPartitionsEvenOutTheExistingOnes) {
  znodes::ReplicaLists lists = place_evenly(brokers_in("---"), {}, 6, 2, 1).value();
  znodes::ReplicaLists added = place_evenly(brokers_in("-----"), lists, 4, 2, 1).value();
  EXPECT_EQ(added.begin()->first, PartitionIndex(6));
  lists.merge(added);
  EXPECT_EQ(counts_of(lists, 5), Counts(5, 4));
  EXPECT_EQ(counts_of(lists, 5, 1), Counts(5, 2));
}

TEST(EvenPlacement, RejectsWhatKafkaRejects) {
  const Brokers three = brokers_in("---");
  EXPECT_EQ(place_evenly(three, {}, 0, 1, 0).code(), ErrorCode::INVALID_PARTITIONS);
  EXPECT_EQ(place_evenly(three, {}, 1, 0, 0).code(), ErrorCode::INVALID_REPLICATION_FACTOR);
  EXPECT_EQ(place_evenly(three, {}, 1, 4, 0).error().message,
            "Replication factor: 4 larger than available brokers: 3.");
  EXPECT_EQ(place_evenly({}, {}, 1, 1, 0).code(), ErrorCode::INVALID_REPLICATION_FACTOR);
  EXPECT_EQ(place_evenly(brokers_in("a-"), {}, 1, 1, 0).code(), ErrorCode::UNKNOWN_SERVER_ERROR);
}

}  // namespace
}  // namespace quokka::even_placement_test
