#include "tools/cli/topic_filter.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

using Names = std::set<std::string>;

Names chosen(const Result<TopicFilter>& filter, const Names& topics,
             bool exclude_internal = false) {
  std::vector<MetadataResponse::MetadataResponseTopic> found;
  for (const std::string& name : topics) found.emplace_back().name = name;
  MetadataResponse metadata;
  metadata.topics = found;
  return filter.value().topics_in(metadata, exclude_internal).value();
}

TEST(TopicFilter, WholeNamesOfAListAreChosen) {
  EXPECT_EQ(chosen(TopicFilter::of_list("\"orders.*, audit\""),
                   {"orders-1", "audit", "audits", "my-orders"}),
            (Names{"orders-1", "audit"}));
  EXPECT_EQ(chosen(TopicFilter::of_list("a\\.b"), {"a.b", "a-b"}), Names{"a.b"});
}

TEST(TopicFilter, InternalTopicsCanBeLeftOut) {
  EXPECT_EQ(chosen(TopicFilter::of_list(".*"), {"a", "__consumer_offsets"}),
            (Names{"a", "__consumer_offsets"}));
  EXPECT_EQ(chosen(TopicFilter::of_list(".*"), {"a", "__consumer_offsets"}, true), Names{"a"});
}

TEST(TopicFilter, InAnExpressionCommasStayWhatTheyAre) {
  EXPECT_EQ(chosen(TopicFilter::of_regex("a{1,2}"), {"a", "aa", "aaa"}), (Names{"a", "aa"}));
}

TEST(TopicFilter, AnInvalidExpressionIsNamed) {
  const Result<TopicFilter> filter = TopicFilter::of_list("(a");
  ASSERT_FALSE(filter.ok());
  EXPECT_EQ(filter.error().message,
            "(a is an invalid regex: missing closing parenthesis at character 2");
}

}  // namespace
}  // namespace quokka
