#include "protocol/security/jvm_security.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "protocol/security/java_options.h"

namespace quokka {
namespace {

class JvmSecurityTest : public testing::Test {
 protected:
  ~JvmSecurityTest() override { std::filesystem::remove(path_); }

  const std::string path_ = testing::TempDir() + "jvm-security-" + std::to_string(getpid());
};

TEST_F(JvmSecurityTest, AnOptionStopsOnlyTheFeatureThatItRestricts) {
  const Properties options = {{"jdk.tls.namedGroups", "secp384r1"}, {"log4j.debug", ""}};
  EXPECT_FALSE(check_jvm_options(options, JvmFeature::tls));
  EXPECT_TRUE(check_jvm_options(options, JvmFeature::process));
  EXPECT_TRUE(check_jvm_options({{"jdk.tls.client.protocols", "TLSv1.2"}}, JvmFeature::tls));
  EXPECT_FALSE(check_jvm_options({{"java.security.manager", ""}}, JvmFeature::process));
  EXPECT_FALSE(check_jvm_options({{"java.security.krb5.realm", "A"}}, JvmFeature::kerberos));
  EXPECT_TRUE(check_jvm_options({{"java.security.krb5.debug", "true"}}, JvmFeature::kerberos));
  EXPECT_FALSE(check_jvm_options({{"zookeeper.ssl.crl", "True"}}, JvmFeature::zookeeper_tls));
  EXPECT_TRUE(check_jvm_options({{"zookeeper.ssl.crl", "False"}}, JvmFeature::zookeeper_tls));
}

TEST_F(JvmSecurityTest, TheSecurityPropertiesFileIsChecked) {
  const Properties options = {{"java.security.properties", "=" + path_}};
  std::ofstream(path_) << "networkaddress.cache.ttl=30\n";
  EXPECT_TRUE(check_jvm_options(options, JvmFeature::tls));
  std::ofstream(path_) << "jdk.tls.disabledAlgorithms=TLSv1.2\n";
  EXPECT_FALSE(check_jvm_options(options, JvmFeature::tls));
}

TEST_F(JvmSecurityTest, JuteMaxbufferRaisesTheRequestLimit) {
  const auto limit = [](const char* value) {
    return zookeeper_request_bytes_max({{"jute.maxbuffer", value}});
  };
  EXPECT_EQ(zookeeper_request_bytes_max({}), 1'000'000u);
  EXPECT_EQ(limit("2000000"), 2'000'000u);
  EXPECT_EQ(limit("0x200000"), 2u << 20);
  EXPECT_EQ(limit("50000000"), 4u << 20);
  for (const char* value : {"4M", "", "-1", "1000"}) EXPECT_EQ(limit(value), 1'000'000u) << value;
}

TEST_F(JvmSecurityTest, OptionsWhoseEffectIsLostCauseOneWarningEach) {
  const auto warnings = [](const std::string& options) {
    return jvm_option_warnings(
        [&](std::string_view name) { return name == "KAFKA_OPTS" ? options.c_str() : nullptr; });
  };
  EXPECT_TRUE(warnings("-Xmx1G -Djute.maxbuffer=4194304 -Djsse.enableSNIExtension=true").empty());
  std::ofstream(path_) << "login.config.url.1=file:/hush\n";
  for (const std::string& options : std::vector<std::string>{
           "-javaagent:/exporter.jar=hush", "@/options", "-Djute.maxbuffer=4M",
           "-Djute.maxbuffer=0x800000", "-Djdk.net.hosts.file=/hush",
           "-Dcom.sun.management.jmxremote -Dcom.sun.management.jmxremote.port=9999",
           "-Djava.security.properties=file://" + path_}) {
    const std::vector<std::string> all = warnings(options);
    ASSERT_EQ(all.size(), 1u) << options;
    EXPECT_EQ(all[0].find("hush"), std::string::npos) << all[0];
  }
}

TEST_F(JvmSecurityTest, LaterVariablesOverrideEarlierOnes) {
  const Properties variables = {{"JAVA_TOOL_OPTIONS", "-Da=1 -Db=1"}, {"KAFKA_OPTS", "-Db=2"}};
  const auto lookup = [&](const char* name) {
    return variables.contains(name) ? variables.at(name).c_str() : nullptr;
  };
  EXPECT_EQ(java_properties_of_environment(lookup), (Properties{{"a", "1"}, {"b", "2"}}));
}

TEST_F(JvmSecurityTest, OnlyJavasOwnVariablesHaveQuotationMarks) {
  const Properties variables = {{"JAVA_TOOL_OPTIONS", R"(-Da="x y" '-Db=it"s')"},
                                {"KAFKA_OPTS", R"(-Dc="z")"}};
  const auto lookup = [&](const char* name) {
    return variables.contains(name) ? variables.at(name).c_str() : nullptr;
  };
  EXPECT_EQ(java_properties_of_environment(lookup),
            (Properties{{"a", "x y"}, {"b", "it\"s"}, {"c", "\"z\""}}));
}

TEST_F(JvmSecurityTest, AJaasFileTakesValuesFromSystemProperties) {
  std::ofstream(path_) << R"(A { m required a="<${x}${/}${x}>" b="${{x}}" c="${x"; };)";
  Properties options = {{"java.security.auth.login.config", path_}};
  EXPECT_FALSE(jaas_file(options)) << "the placeholder must not become the value";
  options["x"] = "${y}";
  const JaasEntry entry = jaas_section(options, "A").value().at(0);
  EXPECT_EQ(entry.option("a"), "<${y}/${y}>");
  EXPECT_EQ(entry.option("b"), "${{x}}");
  EXPECT_EQ(entry.option("c"), "${x");
}

}  // namespace
}  // namespace quokka
