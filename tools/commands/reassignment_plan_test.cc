#include "tools/commands/reassignment_plan.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

std::vector<BrokerId> brokers(std::initializer_list<int32_t> ids) {
  std::vector<BrokerId> all;
  for (const int32_t id : ids) all.emplace_back(id);
  return all;
}
TopicPartition partition(const char* topic, int32_t index) {
  return {topic, PartitionIndex(index)};
}

TEST(ReassignmentPlan, IsReadAndWrittenAsKafkasToolDoes) {
  const auto plan = parse_reassignment_plan(
      R"({"version":1,"partitions":[{"topic":"b","partition":1,"replicas":[2,)"
      R"(1]},{"topic":"a","partition":0,"replicas":[1,3],"log_dirs":["any",)"
      R"("/d"]}]})");
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan->replicas, (ReplicaAssignments{{partition("a", 0), brokers({1, 3})},
                                                {partition("b", 1), brokers({2, 1})}}));
  EXPECT_EQ(plan->directories,
            (std::map<Replica, std::string>{{{BrokerId(3), partition("a", 0)}, "/d"}}));
  EXPECT_EQ(text_of({{partition("a", 0), brokers({1, 3})}}),
            R"({"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[1,)"
            R"(3],"log_dirs":["any","any"]}]})");
}

TEST(ReassignmentPlan, MistakesAreNamed) {
  const auto mistake = [](const std::string& partitions) {
    const auto plan = parse_reassignment_plan("{\"version\":1,\"partitions\":" + partitions + "}");
    return plan ? "" : plan.error().message;
  };
  EXPECT_NE(mistake("[]").find("cannot be empty"), std::string::npos);
  EXPECT_NE(mistake(R"([{"topic":"a","partition":0,"replicas":[]}])").find("cannot be empty"),
            std::string::npos);
  EXPECT_NE(
      mistake(R"([{"topic":"a","partition":0,"replicas":[1,1]}])").find("multiple entries for 1"),
      std::string::npos);
  EXPECT_NE(mistake(R"([{"topic":"a","replicas":[1]}])").find("partitions[0] needs"),
            std::string::npos);
  EXPECT_NE(mistake(R"([{"topic":"a","partition":0,"replicas":[1],"log_dirs":[]}])")
                .find("Size of replicas"),
            std::string::npos);
  EXPECT_NE(mistake(R"([{"topic":"a","partition":0,"replicas":[1]},{"topic":"a",)"
                    R"("partition":0,"replicas":[2]}])")
                .find("duplicate"),
            std::string::npos);
  EXPECT_EQ(mistake("[{\"topic\":\"a\",\"partition\":0,\n\"replicas\":[1,\"2\"]}]"),
            "line 2, column 15: partitions[0].replicas[1] must be an integer, not \"2\"");
  EXPECT_FALSE(parse_reassignment_plan("{"));
  EXPECT_FALSE(parse_reassignment_plan(R"({"version":2})"));
  EXPECT_FALSE(parse_topics_to_move(R"({"version":1})"));
  EXPECT_EQ(*parse_topics_to_move(R"({"topics":[{"topic":"a"}]})"), std::set<std::string>{"a"});
}

TEST(ReassignmentPlan, ThrottlesTheSourcesAndTheNewReplicas) {
  const ReplicaAssignments current{{partition("t", 0), brokers({1, 2})},
                                   {partition("t", 1), brokers({2, 3})}};
  const Moves moves =
      moves_of({{partition("t", 1), {{BrokerId(2)}, {BrokerId(3)}}}},
               {{partition("t", 0), brokers({2, 4})}, {partition("t", 1), brokers({4})}}, current);
  const auto throttled = throttled_replicas(moves);
  EXPECT_EQ(throttled.at("t").leaders, "0:1,0:2,1:2") << "partition 1 still moves away from 2";
  EXPECT_EQ(throttled.at("t").followers, "0:4,1:4");
}

}  // namespace
}  // namespace quokka
