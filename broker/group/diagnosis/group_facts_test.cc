#include "broker/group/diagnosis/group_facts.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

bool tells(const std::string& text, const std::string& words) { return text.contains(words); }

GroupDescription group_with_rebalances(const std::vector<RebalanceNote>& notes) {
  GroupDescription made;
  made.state = GroupState::STABLE;
  made.rebalances = notes;
  return made;
}

TEST(GroupCauses, TellWhyAGroupRebalancesAndForWhomItWaits) {
  GroupDescription group = group_with_rebalances(
      {{WallTime{1000}, "no heartbeat of member a-1 within its session timeout", {}, -1, 0}});
  group.state = GroupState::PREPARING_REBALANCE;
  group.members = {{"a-1", {}, "a", "/10.0.0.1", "", "", false},
                   {"b-2", {}, "b", "/10.0.0.2", "", "", true}};
  const std::optional<Problem> problem =
      explain(group_facts("billing", group), WallTime{2000}, false);
  ASSERT_TRUE(problem);
  EXPECT_EQ(problem->kind, "group-rebalancing");
  EXPECT_EQ(problem->since, WallTime{1000});
  EXPECT_TRUE(tells(problem->cause, "no heartbeat of member a-1")) << problem->cause;
  EXPECT_TRUE(tells(problem->cause, "join again: b-2 at /10.0.0.2.")) << problem->cause;
  EXPECT_TRUE(tells(problem->advice, "session.timeout.ms")) << problem->advice;
  EXPECT_EQ(problem->severity, Severity::notice);
  EXPECT_EQ(explain(group_facts("billing", group), WallTime{100'000}, false)->severity,
            Severity::warning)
      << "it takes long";
}

TEST(GroupCauses, OneRebalanceIsNoTroubleAndManyAre) {
  const RebalanceNote joined{WallTime{1000}, "new member c joined", WallTime{1500}, 1, 1};
  EXPECT_FALSE(explain(group_facts("g", group_with_rebalances({joined})), WallTime{2000}, false));
  const std::optional<Problem> asked =
      explain(group_facts("g", group_with_rebalances({joined})), WallTime{2000}, true);
  ASSERT_TRUE(asked);
  EXPECT_EQ(asked->kind, "group-rebalanced");
  const std::vector<RebalanceNote> many(kRebalancesMany, joined);
  const std::optional<Problem> often =
      explain(group_facts("g", group_with_rebalances(many)), WallTime{2000}, false);
  ASSERT_TRUE(often);
  EXPECT_EQ(often->kind, "group-rebalances-often");
  EXPECT_FALSE(explain(group_facts("g", group_with_rebalances(many)),
                       WallTime{2000 + kRebalancesCounted.to_millis()}, false))
      << "that was long ago";
}

TEST(GroupCauses, AMemberHasToGiveUpAPartition) {
  const TopicId topic{1, 2};
  ConsumerGroupDescription group;
  group.state = "Reconciling";
  group.assignment_epoch = 2;
  group.members.resize(2);
  group.members[0].id = "old";
  group.members[0].epoch = 1;
  group.members[0].assigned[topic] = {PartitionIndex(0), PartitionIndex(1)};
  group.members[0].target[topic] = {PartitionIndex(0)};
  group.members[1].id = "new";
  group.members[1].epoch = 2;
  const std::optional<Problem> problem = explain(group_facts("g", group), false);
  ASSERT_TRUE(problem);
  EXPECT_TRUE(tells(problem->cause, "have still to give up partitions: old")) << problem->cause;
  group.members[0].assigned = group.members[0].target;
  group.members[0].epoch = 2;
  EXPECT_FALSE(explain(group_facts("g", group), false));
}

}  // namespace
}  // namespace quokka
