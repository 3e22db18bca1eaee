#include "broker/security/kerberos_names.h"

#include <gtest/gtest.h>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

// Returns the short name, "refused" if there is none, or "unreadable" if the rules are invalid.
std::string local_name(std::string_view rules, const std::string& principal) {
  const std::vector<std::string_view> each = between_commas(rules);
  const Result<KerberosNames> names =
      KerberosNames::parse({each.begin(), each.end()}, "EXAMPLE.COM");
  if (!names) return "unreadable";
  const Result<std::string> name = names->short_name(principal);
  return name ? *name : "refused";
}

// Kafka 3.9.1 gives the same names, unless a comment says otherwise.
TEST(KerberosNames, TheDefaultRuleTakesTheFirstComponentOfItsRealm) {
  EXPECT_EQ(local_name("DEFAULT", "alice@EXAMPLE.COM"), "alice");
  EXPECT_EQ(local_name("DEFAULT", "kafka/broker-1.example.com@EXAMPLE.COM"), "kafka");
  EXPECT_EQ(local_name("DEFAULT", "alice@OTHER.COM"), "refused");
  EXPECT_EQ(local_name("DEFAULT", "a/b/c@EXAMPLE.COM"), "refused");
  EXPECT_EQ(local_name("DEFAULT", "a@b@EXAMPLE.COM"), "refused");
  EXPECT_EQ(local_name("DEFAULT", "@EXAMPLE.COM"), "refused") << "Kafka has a user without a name";
}

TEST(KerberosNames, TheFirstRuleThatFitsCounts) {
  constexpr std::string_view kPartner = "RULE:[1:$1@$0](.*@OTHER.COM)s/@.*//,DEFAULT";
  EXPECT_EQ(local_name(kPartner, "bob@OTHER.COM"), "bob");
  EXPECT_EQ(local_name(kPartner, "bob@EXAMPLE.COM"), "bob");
  EXPECT_EQ(local_name(kPartner, "bob@THIRD.COM"), "refused");
  EXPECT_EQ(local_name("RULE:[2:$1](kafka)s/^.*$/broker/,DEFAULT", "kafka/b1@OTHER.COM"), "broker");
  EXPECT_EQ(local_name("RULE:[2:$1;$2](^.*;admin$)s/;admin$//", "bob/admin@EXAMPLE.COM"), "bob");
  EXPECT_EQ(local_name("RULE:[1:$1](ali)", "alice@EXAMPLE.COM"), "refused")
      << "the pattern has to fit the whole name";
  EXPECT_EQ(local_name("RULE:[3:$1]", "alice@EXAMPLE.COM"), "refused");
}

TEST(KerberosNames, RulesReplaceAndChangeCase) {
  EXPECT_EQ(local_name("RULE:[1:x$1y$0z]", "alice@R"), "xaliceyRz");
  EXPECT_EQ(local_name("RULE:[1:$1]s/a/b/", "banana@EXAMPLE.COM"), "bbnana");
  EXPECT_EQ(local_name("RULE:[1:$1]s/a/b/g", "banana@EXAMPLE.COM"), "bbnbnb");
  EXPECT_EQ(local_name("RULE:[1:$1]s/a/b/g/U", "banana@EXAMPLE.COM"), "BBNBNB");
  EXPECT_EQ(local_name("RULE:[1:$1]s/a/b/L", "BaNANA@EXAMPLE.COM"), "bbnana");
  EXPECT_EQ(local_name("RULE:[1:$1]/L", "BOB@EXAMPLE.COM"), "bob");
  EXPECT_EQ(local_name("RULE:[1:$1]U", "bob@EXAMPLE.COM"), "BOB");
  EXPECT_EQ(local_name("RULE:[1:$1]s/(b)(a)/$2$10/", "banana@EXAMPLE.COM"), "ab0nana");
  EXPECT_EQ(local_name("RULE:[1:$1]s/b/\\$/", "banana@EXAMPLE.COM"), "$anana");
}

TEST(KerberosNames, ANameThatIsNotSimpleIsRefusedAtOnce) {
  EXPECT_EQ(local_name("RULE:[1:$1@$0],DEFAULT", "alice@EXAMPLE.COM"), "refused");
  EXPECT_EQ(local_name("RULE:[2:$1/$2],DEFAULT", "alice/x@EXAMPLE.COM"), "refused");
  EXPECT_EQ(local_name("RULE:[1:$1]s/.*//,DEFAULT", "alice@EXAMPLE.COM"), "refused")
      << "Kafka has a user without a name";
}

TEST(KerberosNames, RulesThatCannotBeReadAreNamed) {
  for (const char* wrong :
       {"RULE:[1:$1", "RULE:[:$1]", "rule:[1:$1]", "DEFAULT DEFAULT", "DEFAULT/L", "RULE:[1:$1]x",
        "RULE:[1:$1]s/a/b", "RULE:[1:$1](", "RULE:[1:$1](a()", "RULE:[1:$1]s/[/b/"})
    EXPECT_EQ(local_name(wrong, "a@b"), "unreadable") << wrong;
  // Kafka detects these errors only when a client authenticates.
  for (const char* wrong : {"RULE:[1:$2]", "RULE:[1:$]", "RULE:[1:$1]s/b/$3/"})
    EXPECT_EQ(local_name(wrong, "a@b"), "unreadable") << wrong;
  const Result<KerberosNames> names = KerberosNames::parse({"DEFAULT", "RULE:[x]"}, "");
  ASSERT_FALSE(names);
  EXPECT_NE(names.error().message.find("'RULE:[x]' cannot be read"), std::string::npos)
      << names.error().message;
}

}  // namespace
}  // namespace quokka
