#include "coord/causes/acl_command.h"

#include <gtest/gtest.h>

#include "coord/causes/problem_text.h"

namespace quokka {
namespace {

TEST(AclCommand, NamesCannotLeaveTheirQuotes) {
  EXPECT_EQ(acl_command("User:o'neil", "Read", "--group", "a'; id #"),
            "kafka-acls.sh --add --allow-principal $'User:o\\x27neil' --operation Read --group "
            "$'a\\x27; id #'");
  EXPECT_EQ(acl_command("User:b", "ClusterAction", "--cluster", std::nullopt),
            "kafka-acls.sh --add --allow-principal 'User:b' --operation ClusterAction --cluster");
}

TEST(AclCommand, IsLeftOutIfItWouldGrantSomethingElse) {
  for (const std::string& group :
       {std::string("*"), std::string(" billing"), std::string("billing\n"),
        std::string("billing\0x", 9), std::string(), std::string(30'000, 'x')})
    EXPECT_EQ(acl_command("User:a", "Read", "--group", group).find("kafka-acls.sh"),
              std::string::npos)
        << group;
  for (const char* principal : {"User:*", "User:admin "})
    EXPECT_EQ(acl_command(principal, "Read", "--group", "billing").find("kafka-acls.sh"),
              std::string::npos)
        << principal;
}

TEST(AclCommand, IsPrintedUnchangedWhileOtherTextIsEscaped) {
  const std::string group = "caf\xe9\xc2\x9b",
                    command = acl_command("User:a", "Read", "--group", group);
  const Problem problem{"client-refused", Severity::warning, group,
                        std::nullopt,     "Denied.",         command};
  EXPECT_EQ(
      text_of({problem}, WallTime{0}),
      "WARNING caf\\xe9\\xc2\\x9b (client-refused)\n  Denied.\n  What to do: " + command + "\n");
}

}  // namespace
}  // namespace quokka
