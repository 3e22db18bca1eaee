#include "broker/config/command_line.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <map>

namespace quokka {
namespace {

TEST(CommandLineTest, FileAndOverridesInAnyForm) {
  Result<CommandLine> line = parse_command_line({"server.properties", "--override", "a=1", "--override=b=x=y", "-override", "c="});
  ASSERT_TRUE(line.ok()) << line.error().message;
  EXPECT_EQ(line->properties_path, "server.properties");
  EXPECT_EQ(line->overrides, (std::vector<std::string>{"a=1", "b=x=y", "c="}));
}

TEST(CommandLineTest, MistakesAreSaidInOneLineWithTheUsage) {
  for (std::vector<std::string> wrong : {std::vector<std::string>{}, {"a", "b"}, {"a", "--overide", "x=1"}, {"a", "--override"}}) {
    Result<CommandLine> line = parse_command_line(wrong);
    ASSERT_FALSE(line.ok());
    EXPECT_NE(line.error().message.find("USAGE"), std::string::npos);
    EXPECT_EQ(line.error().message.find('\n'), std::string::npos);
  }
  EXPECT_TRUE(parse_command_line({"--version"})->version);
  EXPECT_TRUE(parse_command_line({"--help"})->help);
  EXPECT_TRUE(parse_command_line({"--config-reference"})->config_reference);
}

TEST(CommandLineTest, CheckAndTheStatusOfAWrongConfig) {
  const CommandLine line = parse_command_line({"--check", "a", "--json", "--config-error-status", "78"}).value();
  EXPECT_TRUE(line.check && line.json);
  EXPECT_EQ(line.config_error_status, 78);
  EXPECT_FALSE(parse_command_line({"a", "--json"}));
  for (const char* wrong : {"0", "256", "x"}) EXPECT_FALSE(parse_command_line({"a", "--config-error-status", wrong}));
  EXPECT_EQ(config_error_status_in({"--wrong", "--config-error-status=78"}), 78);
  EXPECT_EQ(config_error_status_in({"--config-error-status"}), 1);
}

TEST(CommandLineTest, HelpExplainsEveryOptionAndVariable) {
  for (const char* name : {"--override ", "--override-from-env ", "--config-reference", "--version",
                           "--help", "LOG_DIR", "QUOKKA_LOG_LEVEL", "QUOKKA_LOG_CONSOLE"})
    EXPECT_NE(command_line_help().find(std::string("\n  ") + name), std::string::npos) << name;
}

std::map<std::string, std::string> variables;
const char* lookup(const char* name) {
  auto at = variables.find(name);
  return at == variables.end() ? nullptr : at->second.c_str();
}

TEST(CommandLineTest, EnvironmentSaysWhereLinesGo) {
  variables = {};
  EXPECT_TRUE(read_environment(lookup)->log.console);
  EXPECT_EQ(read_environment(lookup)->ignored, "");
  variables = {{"LOG_DIR", "/l"}, {"QUOKKA_LOG_CONSOLE", "no"}, {"QUOKKA_LOG_LEVEL", "debug"}, {"KAFKA_HEAP_OPTS", "-Xmx1G"}, {"JMX_PORT", "9"}};
  Result<StartEnvironment> environment = read_environment(lookup);
  ASSERT_TRUE(environment.ok());
  EXPECT_EQ(environment->log.directory, "/l");
  EXPECT_FALSE(environment->log.console);
  EXPECT_EQ(environment->log.level, LogLevel::debug);
  EXPECT_EQ(environment->ignored, "KAFKA_HEAP_OPTS, JMX_PORT");
  variables = {{"QUOKKA_LOG_LEVEL", "loud"}};
  EXPECT_FALSE(read_environment(lookup).ok());
}

TEST(CommandLineTest, PropertiesOfJavaAreReadFromKafkaOpts) {
  variables = {{"KAFKA_OPTS", " -Djava.security.auth.login.config=/etc/jaas.conf  -Xmx1G -Dzookeeper.sasl.client=true -Dempty -Dx=a=b"}};
  const Result<StartEnvironment> environment = read_environment(lookup);
  ASSERT_TRUE(environment.ok());
  EXPECT_EQ(environment->java_properties,
            (Properties{{"java.security.auth.login.config", "/etc/jaas.conf"}, {"zookeeper.sasl.client", "true"}, {"empty", ""}, {"x", "a=b"}}));
  EXPECT_EQ(environment->ignored, "");
  variables = {{"KAFKA_OPTS", "-javaagent:some.jar"}};
  EXPECT_EQ(read_environment(lookup)->ignored, "KAFKA_OPTS");
}

TEST(CommandLineTest, OverridesComeFromVariablesAndMistakesShowNoSecrets) {
  ::setenv("QUOKKA_TEST_PASSWORD", "a=b\nc", 1);
  const Result<CommandLine> line = parse_command_line({"file", "--override", "a=1", "--override-from-env", "a=QUOKKA_TEST_PASSWORD"});
  ::unsetenv("QUOKKA_TEST_PASSWORD");
  ASSERT_TRUE(line.ok()) << line.error().message;
  EXPECT_EQ(line->overrides, (std::vector<std::string>{"a=a=b\nc", "a=1"})) << "the last one counts";
  for (const char* wrong : {"ssl.key.password=hunter2", "--overide=ssl.key.password=hunter2", "--override-from-env=ssl.key.password=hunter2"})
    EXPECT_EQ(parse_command_line({"file", wrong}).error().message.find("hunter2"), std::string::npos) << wrong;
}

}  // namespace
}  // namespace quokka
