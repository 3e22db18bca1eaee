#include "protocol/base/re2_pattern.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace quokka {
namespace {

TEST(Re2Pattern, MatchesTheWholeText) {
  const Re2Pattern pattern = *Re2Pattern::compile("(^orders-.*)|(?i:audit)");
  EXPECT_TRUE(pattern.matches("orders-eu"));
  EXPECT_TRUE(pattern.matches("AUDIT"));
  EXPECT_FALSE(pattern.matches("audit-log"));
  EXPECT_FALSE(pattern.matches("old-orders-eu"));
  EXPECT_FALSE(pattern.matches({}));
}

TEST(Re2Pattern, AcceptsJavasNamedGroupsAndLeavesLookalikesAlone) {
  const auto matches = [](const std::string& rest, const std::string& text) {
    const Result<Re2Pattern> pattern = Re2Pattern::compile(rest + "(?<kind>orders)");
    return pattern && pattern->matches(text + "orders");
  };
  EXPECT_TRUE(matches("", ""));
  EXPECT_TRUE(matches(R"(\(?<n>)", "<n>"));
  EXPECT_TRUE(matches(R"(\Q[(?<n>\E)", "[(?<n>"));
  EXPECT_TRUE(matches("[^][:digit:](?<n>]", "P"));
  EXPECT_FALSE(Re2Pattern::compile("(?<=a)b").ok());
}

TEST(Re2Pattern, LimitsWhatTheParserExpands) {
  const auto error_of = [](const std::string& part, int count) {
    std::string expression;
    for (int i = 0; i < count; ++i) expression += part;
    const Result<Re2Pattern> pattern = Re2Pattern::compile(expression);
    return pattern ? "" : pattern.error().message;
  };
  EXPECT_EQ(error_of(R"(\pN)", 64), "");
  EXPECT_THAT(error_of(R"([\PN])", 65), ::testing::HasSubstr("Unicode classes"));
  EXPECT_EQ(error_of("-[a-z]{1,250}", 20), "");
  EXPECT_THAT(error_of("-[a-z]{1,250}", 21), ::testing::HasSubstr("add up to"));
  EXPECT_THAT(error_of("-[a-z]{250,}", 21), ::testing::HasSubstr("add up to"));
}

TEST(Re2Pattern, DoesNotBacktrack) {
  EXPECT_FALSE(Re2Pattern::compile("(a+)+b")->matches(std::string(10000, 'a')));
}

TEST(Re2Pattern, RejectsMalformedAndOversizedExpressionsWithAShortMessage) {
  const auto expect_rejected = [](const std::string& expression, const char* reason) {
    const Result<Re2Pattern> pattern = Re2Pattern::compile(expression);
    ASSERT_EQ(pattern.code(), ErrorCode::INVALID_REGULAR_EXPRESSION) << reason;
    EXPECT_THAT(pattern.error().message, ::testing::HasSubstr(reason));
    EXPECT_LT(pattern.error().message.size(), 500U);
  };
  expect_rejected("(?=a)b", "not valid RE2 syntax");
  expect_rejected("a\n[", "'a\\x0a['");
  expect_rejected("(" + std::string(5000, 'a'), "missing )");
  expect_rejected(std::string(Re2Pattern::kExpressionBytesMax + 1, 'a'), "is longer than");
  expect_rejected("\\pL{1000}", "too much memory");
}

}  // namespace
}  // namespace quokka
