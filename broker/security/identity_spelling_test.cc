// ACLs and super.users match hosts as addresses, and principals in Java's and in the former
// spelling.
#include <gtest/gtest.h>

#include "broker/security/authorizer.h"
#include "broker/security/principal_mapping.h"

namespace quokka {
namespace {

bool may_write(const Authorizer::Client& client, const std::vector<AccessRule>& acls,
               const std::string& super_user = "User:root") {
  Authorizer authorizer({true, {super_user}, false});
  authorizer.replace_all({{{ResourceType::topic, PatternKind::literal, "t"}, acls}});
  const bool allowed = authorizer.allows(client, Operation::write, ResourceType::topic, "t",
                                         Authorizer::Purpose::listing);
  EXPECT_EQ(authorizer.allows_somewhere(client, Operation::write, ResourceType::topic), allowed);
  return allowed;
}

AccessRule write_acl(Permission permission, std::string principal, std::string host = "*") {
  return {std::move(principal), std::move(host), Operation::write, permission};
}

TEST(IdentitySpelling, HostsAreComparedAsAddresses) {
  const AccessRule everybody = write_acl(Permission::allow, "User:*");
  for (const char* host : {"0:0:0:0:0:0:0:1", "::1", "[::1]", "0000::0001%lo"}) {
    const AccessRule denial = write_acl(Permission::deny, "User:*", host);
    EXPECT_FALSE(may_write({"User:a", "::1"}, {everybody, denial})) << host;
    EXPECT_TRUE(may_write({"User:a", "::2"}, {everybody, denial})) << host;
    EXPECT_TRUE(may_write({"User:a", "::1"}, {write_acl(Permission::allow, "User:a", host)}));
  }
  EXPECT_FALSE(may_write({"User:a", "10.0.0.1"},
                         {everybody, write_acl(Permission::deny, "User:*", "::ffff:10.0.0.1")}));
}

TEST(IdentitySpelling, BothSpellingsOfAPrincipalMatch) {
  const Authorizer::Client client{R"(User:OU=a\=b)", "::1", 0, "", "User:OU=a=b"};
  for (const std::string& name : {client.principal, client.former_principal}) {
    EXPECT_TRUE(may_write(client, {write_acl(Permission::allow, name)})) << name;
    EXPECT_FALSE(may_write(
        client, {write_acl(Permission::allow, "User:*"), write_acl(Permission::deny, name)}));
    EXPECT_TRUE(may_write(client, {write_acl(Permission::allow, "User:other")}, name)) << name;
  }
  EXPECT_FALSE(may_write({"User:a", "::1"}, {write_acl(Permission::allow, "")}));
}

TEST(IdentitySpelling, TheFormerSpellingCannotPoseAsAnotherCommonName) {
  const PrincipalMapping rules = PrincipalMapping::parse("RULE:^.*CN=([a-z]+).*$/$1/").value();
  EXPECT_EQ(rules.former_name_of(R"(CN=eve,O=CN\=admin)"), "eve");
}

TEST(IdentitySpelling, CaseFlagsChangeAllLetters) {
  const PrincipalMapping lower = PrincipalMapping::parse("RULE:^CN=(.*)$/$1/L").value();
  EXPECT_EQ(lower.name_of("CN=\u00d6Z \u0130 \u03a3\u039f\u03a3"),
            "\u00f6z i\u0307 \u03c3\u03bf\u03c2");
  EXPECT_EQ(lower.former_name_of("CN=\u00d6Z"), "\u00d6z");
  EXPECT_EQ(PrincipalMapping::parse("RULE:^CN=(.*)$/$1/U")->name_of("CN=\u00fc\u00df"), "\u00dcSS");
}

}  // namespace
}  // namespace quokka
