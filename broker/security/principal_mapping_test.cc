#include "broker/security/principal_mapping.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

TEST(PrincipalMapping, TheExampleOfKafkasDocumentation) {
  const Result<PrincipalMapping> mapping = PrincipalMapping::parse(
      "RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/"
      ",RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/"
      "L,RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/"
      "$1/L,DEFAULT");
  ASSERT_TRUE(mapping) << mapping.error().message;
  EXPECT_EQ(
      mapping->name_of("CN=serviceuser,OU=ServiceUsers,O=Unknown,L=Unknown,ST=Unknown,C=Unknown"),
      "serviceuser");
  EXPECT_EQ(mapping->name_of("CN=adminUser,OU=Admin,O=Unknown,L=Unknown,ST=Unknown,C=Unknown"),
            "adminuser@admin");
  EXPECT_EQ(mapping->name_of("O=Example"), "O=Example");
}

// Kafka 3.9.1 gives the same names.
TEST(PrincipalMapping, OddReplacements) {
  EXPECT_EQ(PrincipalMapping::parse("RULE:CN=(.*?),.*?/<$1>/")->name_of("CN=a,b"), "<a>b")
      << "what fits is replaced once more without the end";
  EXPECT_EQ(PrincipalMapping::parse("RULE:^CN=(.*)$/$1@$4/")->name_of("CN=a"), "a@$4");
  EXPECT_EQ(PrincipalMapping::parse("RULE:^CN=(.*)\\/x$/$1\\/y/")->name_of("CN=a/x"), "a/y");
}

TEST(PrincipalMapping, APatternThatTakesTooLongNamesNobody) {
  EXPECT_EQ(PrincipalMapping::parse("RULE:(a|aa)+[bc]/x/,DEFAULT")->name_of(std::string(60, 'a')),
            std::nullopt);
}

TEST(PrincipalMapping, WithoutAFittingRuleThereIsNoName) {
  EXPECT_EQ(PrincipalMapping::parse("DEFAULT")->name_of("CN=a"), "CN=a");
  EXPECT_EQ(PrincipalMapping::parse("RULE:^OU=(.*)$/$1/U")->name_of("CN=a"), std::nullopt)
      << "whom no rule names is nobody";
}

TEST(PrincipalMapping, RulesThatAreNone) {
  for (const char* rules :
       {"default", "RULE:", "RULE:a", "RULE:a/b", "RULE:(/b/", "DEFAULT DEFAULT", "RULE:a/b/X"})
    EXPECT_EQ(PrincipalMapping::parse(rules).code(), ErrorCode::INVALID_CONFIG) << rules;
}

}  // namespace
}  // namespace quokka
