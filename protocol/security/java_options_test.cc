#include "protocol/security/java_options.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace quokka {
namespace {

TEST(JavaOptions, OnlyPropertiesCount) {
  const Properties expected = {{"a", "b=c"}, {"empty", ""}, {"d", ""}};
  EXPECT_EQ(java_properties_in("-Xmx1g  -Da=b=c -Dempty= -Dd other"), expected);
}

TEST(JavaOptions, LoginIsThatOfTheMechanism) {
  char name[] = "/tmp/quokka-jaas-XXXXXX";
  const std::string directory = ::mkdtemp(name), path = directory + "/jaas.conf";
  std::ofstream(path) << "KafkaClient {\n a.PlainLoginModule required username=\"alice\";\n "
                         "b.ScramLoginModule required username=\"bob\";\n};\n";
  const Properties java = {{"java.security.auth.login.config", path}};
  const Result<std::vector<JaasEntry>> entries = jaas_section(java, "KafkaClient");
  ASSERT_TRUE(entries) << entries.error().message;
  EXPECT_EQ(parse_jaas(login_for("SCRAM-SHA-256", *entries))->option("username"), "bob");
  EXPECT_EQ(parse_jaas(login_for("PLAIN", *entries))->option("username"), "alice");
  EXPECT_EQ(login_for("GSSAPI", *entries), "");
  EXPECT_TRUE(jaas_section(java, "Client")->empty());
  EXPECT_TRUE(jaas_section({}, "KafkaClient")->empty());
  std::filesystem::remove_all(directory);
  EXPECT_NE(
      jaas_section(java, "KafkaClient").error().message.find(path + ": the file cannot be read"),
      std::string::npos);
}

TEST(JavaOptions, ModulesOfOneSectionAddUp) {
  const std::vector<JaasEntry> entries = {
      {"a.PlainLoginModule", {{"username", "admin"}, {"password", "p"}, {"user_alice", "first"}}},
      {"a.DigestLoginModule", {{"user_mallory", "m"}}},
      {"a.PlainLoginModule", {{"user_alice", "second"}, {"user_bob", "b"}}},
      {"a.ScramLoginModule", {}}};
  const JaasEntry plain = parse_jaas(login_for("PLAIN", entries)).value();
  EXPECT_EQ(plain.option("user_alice"), "first");
  EXPECT_EQ(plain.option("user_bob"), "b");
  EXPECT_EQ(plain.option("user_mallory"), std::nullopt);
  EXPECT_EQ(parse_jaas(login_for("SCRAM-SHA-512", entries)).value(),
            (JaasEntry{"a.ScramLoginModule", {{"username", "admin"}, {"password", "p"}}}));
}

TEST(JavaOptions, TheJaasFileIsFoundInEveryFormOfPath) {
  char name[] = "/tmp/quokka-jaas-XXXXXX";
  const std::string directory = ::mkdtemp(name), path = directory + "/a b.conf";
  for (const std::string& each : {path, directory + "/.java.login.config"})
    std::ofstream(each) << "\xEF\xBB\xBF"
                           "Client { m required; };\r\n";
  const auto read = [&](const std::string& option) {
    return jaas_file({{"java.security.auth.login.config", option}, {"dir", directory}});
  };
  for (const std::string& option :
       {path, "=" + path, "file:" + path, "=file://" + path, "FILE://localhost" + path,
        "file:" + directory + "/a%20b.conf", std::string("${dir}${/}a b.conf"),
        "file:" + std::filesystem::relative(path).string()}) {
    const Result<JaasSections> sections = read(option);
    EXPECT_TRUE(sections && sections->contains("Client")) << option;
  }
  for (const std::string& option :
       {directory, std::string("${unset}/a"), std::string("/dev/zero"),
        std::string("https://example.invalid/a"), std::string("file://")})
    EXPECT_FALSE(read(option)) << option;
  EXPECT_TRUE(jaas_file({{"user.home", directory}})->contains("Client"));
  std::filesystem::remove_all(directory);
}

TEST(JavaOptions, KerberosConfigurationIsNamedUnlessTheVariableIsSet) {
  const char* const before = std::getenv("KRB5_CONFIG");
  const std::string kept = before == nullptr ? "" : before;
  ::unsetenv("KRB5_CONFIG");
  name_kerberos_configuration({{"java.security.krb5.conf", "/one"}});
  EXPECT_STREQ(std::getenv("KRB5_CONFIG"), "/one");
  name_kerberos_configuration({{"java.security.krb5.conf", "/two"}});
  EXPECT_STREQ(std::getenv("KRB5_CONFIG"), "/one");
  if (before == nullptr)
    ::unsetenv("KRB5_CONFIG");
  else
    ::setenv("KRB5_CONFIG", kept.c_str(), 1);
}

}  // namespace
}  // namespace quokka
