#include "protocol/security/kerberos_client.h"

#include <gtest/gtest.h>

// libkrb5 leaks a copy of the principal when it rejects a keytab. LeakSanitizer calls this
// function to get its suppressions.
// NOLINTBEGIN(readability-identifier-naming): the sanitizer dictates the name.
extern "C" const char* __lsan_default_suppressions();
extern "C" const char* __lsan_default_suppressions() { return "leak:krb5_copy_principal"; }
// NOLINTEND(readability-identifier-naming)

namespace quokka {
namespace {

// Returns the error for these login module options, or "" if they are valid.
std::string problem(const std::string& options, const std::string& service = "kafka") {
  const Result<KerberosLogin> login = parse_kerberos_login(
      parse_jaas("com.sun.security.auth.module.Krb5LoginModule required " + options + ";").value(),
      service);
  return login ? "" : login.error().message;
}

TEST(KerberosClient, ATicketCacheNeedsTheNameOfTheServiceOnly) {
  EXPECT_EQ(problem("useTicketCache=true"), "");
  EXPECT_EQ(problem("useTicketCache=true serviceName=kafka", ""), "");
  EXPECT_NE(problem("useTicketCache=true", "").find("sasl.kerberos.service.name is missing"),
            std::string::npos);
  EXPECT_NE(problem("useTicketCache=true serviceName=other").find("give one of them"),
            std::string::npos);
}

TEST(KerberosClient, WhatIsWrongWithAKeyTabIsSaidAtOnce) {
  EXPECT_NE(problem("").find("needs useKeyTab=true"), std::string::npos);
  EXPECT_NE(problem("useKeyTab=true keyTab=\"/nowhere/a.keytab\"").find("principal="),
            std::string::npos);
  EXPECT_NE(problem("useKeyTab=true principal=\"a@EXAMPLE.COM\"").find("keyTab="),
            std::string::npos);
  const std::string missing =
      problem("useKeyTab=true keyTab=\"/nowhere/a.keytab\" principal=\"a@EXAMPLE.COM\"");
  EXPECT_NE(missing.find("the key tab /nowhere/a.keytab in sasl.jaas.config cannot be used"),
            std::string::npos)
      << missing;
  EXPECT_NE(missing.find("not found"), std::string::npos) << missing;
}

}  // namespace
}  // namespace quokka
