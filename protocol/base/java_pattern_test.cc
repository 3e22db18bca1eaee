#include "protocol/base/java_pattern.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

bool fits(const std::string& expression, std::string_view text) {
  return JavaPattern::compile(expression).value().fits(text).value();
}

// Returns "refused" if the replacement is invalid. Java 17 gives the same results.
std::string replaced(const std::string& expression, std::string_view text, std::string_view by,
                     bool all = true,
                     JavaPattern::MissingGroup missing = JavaPattern::MissingGroup::is_an_error) {
  const JavaPattern pattern = JavaPattern::compile(expression).value();
  const auto replacement = pattern.replacement(by, missing);
  return replacement ? pattern.replace(text, *replacement, all).value() : "refused";
}

TEST(JavaPattern, TheWholeTextHasToFit) {
  EXPECT_TRUE(fits("a|ab", "ab"));
  EXPECT_FALSE(fits("a", "ab"));
  EXPECT_FALSE(fits("b", "ab"));
  EXPECT_FALSE(fits("a$", "a\n"));
  EXPECT_TRUE(fits("", ""));
}

TEST(JavaPattern, WhatJavaHasBeyondPlainExpressions) {
  EXPECT_TRUE(fits("(?i)Orders-\\d++", "ORDERS-12"));
  EXPECT_TRUE(fits("(?!test).*(?<!-old)", "orders"));
  EXPECT_FALSE(fits("(?!test).*(?<!-old)", "orders-old"));
  EXPECT_TRUE(fits("\\Qa.b\\E\\p{Lu}", "a.bÄ"));
  EXPECT_TRUE(fits("(?<first>.)\\k<first>", "ää")) << "a character, not a byte";
  EXPECT_FALSE(JavaPattern::compile(".*")->fits("a\xff")) << "no UTF-8";
}

TEST(JavaPattern, AnErrorNamesThePlace) {
  for (const char* wrong : {"(a", "a)", "[a", "*a", "\\", "\xff"})
    EXPECT_FALSE(JavaPattern::compile(wrong)) << wrong;
  EXPECT_EQ(JavaPattern::compile("ab(c").error().message,
            "missing closing parenthesis at character 4");
  EXPECT_FALSE(JavaPattern::compile(std::string(100'000, '(') + std::string(100'000, ')')))
      << "nested too deeply for the stack";
}

TEST(JavaPattern, TimeAndMemoryOfOneAnswerAreLimited) {
  const Result<bool> answer =
      JavaPattern::compile("(a|aa)+[bc]").value().fits(std::string(60, 'a'));
  ASSERT_FALSE(answer);
  EXPECT_NE(answer.error().message.find("match limit exceeded"), std::string::npos)
      << answer.error().message;
  EXPECT_TRUE(fits("^CN=(.*?),OU=(.|x)*$", "CN=" + std::string(100'000, 'a') + ",OU=b"))
      << "long names are no trouble";
}

TEST(JavaPattern, ReplacementsNameGroups) {
  EXPECT_EQ(replaced("(b)(a)", "banana", "$2$10"), "ab0nana");
  EXPECT_EQ(replaced("(?<x>b)|(q)", "banana", "[${x}$2$0]"), "[bb]anana");
  EXPECT_EQ(replaced("a", "banana", "\\$\\\\$0", false), "b$\\anana");
  EXPECT_EQ(replaced(".*", "abc", "x"), "xx") << "the end fits too";
  EXPECT_EQ(replaced("a", "banana", std::string(1000, 'x')).size(), 3003u);
  for (const char* wrong : {"$", "$x", "${", "${y}", "\\", "$1"})
    EXPECT_EQ(replaced("a", "a", wrong), "refused") << wrong;
  EXPECT_EQ(replaced("(a)", "a", "$1@$4", true, JavaPattern::MissingGroup::is_plain_text), "a@$4");
}

}  // namespace
}  // namespace quokka
