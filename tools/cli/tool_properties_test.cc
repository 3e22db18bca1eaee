#include "tools/cli/tool_properties.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>

#include "protocol/base/testing/config_files.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

class ToolPropertiesTest : public ::testing::Test {
 protected:
  ToolPropertiesTest() {
    char name[] = "/tmp/quokka-tools-XXXXXX";
    directory_ = ::mkdtemp(name);
  }
  ~ToolPropertiesTest() override { std::filesystem::remove_all(directory_); }

  Options options_with_file(std::string_view text) {
    const std::string path = directory_ + "/client.properties";
    std::ofstream(path, std::ios::binary) << text;
    const ToolUsage usage{"t", "", {{"command-config", Argument::TEXT, ""}, {"property", Argument::TEXT, ""}}};
    return *Options::parse(usage, {"--command-config", path, "--property", "request.timeout.ms= 7 "});
  }

  std::string directory_;
};

TEST_F(ToolPropertiesTest, SettingsOfClientsAreReadAsEditorsSaveThem) {
  using namespace std::string_view_literals;
  const Properties expected{{"client.id", "a b"}, {"request.timeout.ms", "7"}};
  for (std::string_view text : {"client.id=a b\n"sv,
                                "\xef\xbb\xbf"
                                "client.id = a b \t\r\n"sv,
                                "\xff\xfe"
                                "c\0l\0i\0e\0n\0t\0.\0i\0d\0=\0a\0 \0b\0\r\0\n\0"sv}) {
    const auto properties = client_properties_of(options_with_file(text), "command-config", "property");
    ASSERT_TRUE(properties.ok()) << properties.error().message;
    EXPECT_EQ(*properties, expected);
  }
  // An escaped blank is kept: keys and values may be separated by one.
  EXPECT_EQ(properties_of(options_with_file("key.separator=\\ "), "command-config", "")->at("key.separator"), " ");
}

TEST_F(ToolPropertiesTest, AMisspeltClientSettingCausesAWarning) {
  const auto warnings = [&](std::string_view text) {
    ::testing::internal::CaptureStderr();
    EXPECT_TRUE(client_properties_of(options_with_file(text), "command-config", "").ok());
    return ::testing::internal::GetCapturedStderr();
  };
  EXPECT_NE(warnings("linger.sm=5").find("the setting linger.sm has no effect"), std::string::npos);
  for (const char* typed : {"linger.sm=5", "LINGER_MS=5"}) EXPECT_TRUE(warnings(typed).ends_with("; did you mean linger.ms?\n")) << typed;
  EXPECT_NE(warnings("Acks=1").find("the setting Acks has no effect: keys are written in small letters"), std::string::npos);
  EXPECT_EQ(warnings("acks=1\nvalue.serializer=x\nvalue.deserializer.encoding=UTF-8\nssl.truststore.type=PEM\nbootstrap.servers=h:1"), "");
}

TEST_F(ToolPropertiesTest, ConfigProvidersApplyToClientSettings) {
  const auto load = [&](const std::string& line) { return client_properties_of(options_with_file(kThreeProviders + line), "command-config", ""); };
  ::setenv("QUOKKA_TEST_SECRET", "hunter2", 1);
  EXPECT_EQ(*load("ssl.key.password=${env:QUOKKA_TEST_SECRET}"), (Properties{{"ssl.key.password", "hunter2"}}));
  EXPECT_FALSE(load("sasl.jaas.config=${env:QUOKKA_TEST_UNSET}"));
  EXPECT_FALSE(load("config.providers.env.class=com.example.Vault"));
  EXPECT_EQ(load("client.id=${env:QUOKKA_TEST_UNSET}")->at("client.id"), "${env:QUOKKA_TEST_UNSET}");
  set_jvm_properties({{"org.apache.kafka.automatic.config.providers", "none"}});
  EXPECT_FALSE(load(""));
  set_jvm_properties({});
}

TEST_F(ToolPropertiesTest, AFileThatCannotBeReadIsNamedWithItsOption) {
  const auto damaged = properties_of(options_with_file(std::string(8, '\0')), "command-config", "");
  ASSERT_FALSE(damaged.ok());
  EXPECT_EQ(damaged.error().message, "--command-config: " + directory_ +
                                         "/client.properties: the file has zero bytes, as after a crash, or in UTF-16 without "
                                         "a byte order mark: save it as UTF-8");
  EXPECT_EQ(text_of_file("from-file", directory_).error().message, "--from-file: cannot read " + directory_ + ": Is a directory");
}

TEST(ToolNumbers, MayHaveBlanksAndASign) {
  int64_t value = 1;
  EXPECT_TRUE(set_number({{"a", " +30 "}}, "a", 0, value).ok());
  EXPECT_EQ(value, 30);
  EXPECT_EQ(set_number({{"a", "1e6"}}, "a", 0, value).error().message, "Invalid value 1e6 for configuration a: Not a number");
}

TEST_F(ToolPropertiesTest, WarningsAndMistakesShowNoSecrets) {
  ::testing::internal::CaptureStderr();
  // The second line of a PEM key becomes a key of its own if the first does not end with a backslash.
  const Options options = options_with_file("ssl.key.password=\"hunter2\"\nMIIEvQIBADANBgkqhkiG9w0Bhunter2\n");
  EXPECT_TRUE(client_properties_of(options, "command-config", "").ok());
  Properties properties;
  add_arguments(properties, {"ssl.key.password:hunter2"});
  std::string shown = ::testing::internal::GetCapturedStderr();
  EXPECT_NE(shown.find("the quotes in ssl.key.password=[hidden]"), std::string::npos) << shown;
  for (const char* word : {"password=hunter2]", "--pasword=hunter2"}) shown += Options::parse({"t", "", {}}, {word}).error().message;
  EXPECT_EQ(shown.find("hunter2"), std::string::npos) << shown;
}

}  // namespace
}  // namespace quokka
