#include "tools/commands/config_entities.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

std::string entities_of(std::vector<std::string> arguments) {
  const ToolUsage usage{"kafka-configs",
                        "",
                        {{"entity-type", Argument::TEXTS, ""},
                         {"entity-name", Argument::TEXTS, ""},
                         {"user", Argument::TEXT, ""},
                         {"client-defaults", Argument::NONE, ""},
                         {"topic", Argument::TEXT, ""},
                         {"alter", Argument::NONE, ""},
                         {"describe", Argument::NONE, ""}}};
  const Result<Options> options = Options::parse(usage, with_default_as_name(arguments));
  if (!options) return options.error().message;
  const Result<std::vector<ConfigEntity>> entities = config_entities(*options);
  if (!entities) return entities.error().message;
  std::string text;
  for (const ConfigEntity& each : *entities)
    text += each.type + ":" + each.name.value_or("all") + " ";
  return text;
}

TEST(ConfigEntities, NamesAndDefaultsBelongToTheTypesInTheirOrder) {
  EXPECT_EQ(entities_of({"--describe", "--entity-type", "topics"}), "topics:all ");
  EXPECT_EQ(entities_of({"--alter", "--entity-type", "users", "--entity-name", "alice",
                         "--entity-type", "clients", "--entity-default"}),
            "users:alice clients: ");
  EXPECT_EQ(entities_of({"--alter", "--entity-type", "users", "--entity-default", "--entity-type",
                         "clients", "--entity-name", "app"}),
            "users: clients:app ");
  EXPECT_EQ(entities_of({"--alter", "--user", "alice", "--client-defaults"}),
            "users:alice clients: ");
  EXPECT_EQ(entities_of({"--alter", "--topic", "orders"}), "topics:orders ");
}

TEST(ConfigEntities, MistakesAreNamed) {
  EXPECT_NE(entities_of({"--describe"}).find("At least one entity type"), std::string::npos);
  EXPECT_NE(entities_of({"--describe", "--entity-type", "topic"}).find("Invalid entity type topic"),
            std::string::npos);
  EXPECT_NE(
      entities_of({"--alter", "--entity-type", "topics"}).find("entity name must be specified"),
      std::string::npos);
  EXPECT_NE(entities_of({"--alter", "--entity-type", "brokers", "--entity-name", "one"})
                .find("valid integer broker id"),
            std::string::npos);
  EXPECT_NE(entities_of({"--alter", "--entity-type", "topics", "--entity-default"})
                .find("no default for topics"),
            std::string::npos);
  EXPECT_NE(
      entities_of({"--alter", "--user", "alice", "--topic", "orders"}).find("specified together"),
      std::string::npos);
}

TEST(AddedConfigs, CommasAndEqualsSignsWithinBracketsBelongToTheValue) {
  using Configs = std::map<std::string, std::string>;
  EXPECT_EQ(*parse_added_configs("a=1,b=[x,y], c = z ,d="),
            (Configs{{"a", "1"}, {"b", "x,y"}, {"c", "z"}, {"d", ""}}));
  EXPECT_EQ(*parse_added_configs("SCRAM-SHA-256=[iterations=8192,password=secret]"),
            (Configs{{"SCRAM-SHA-256", "iterations=8192,password=secret"}}));
  for (const char* wrong : {"a", "a=b=c", "=b", "a=1,b", "a b=1"})
    EXPECT_FALSE(parse_added_configs(wrong)) << wrong;
}

TEST(JavaNumber, LooksAsInJava) {
  EXPECT_EQ(java_number(1024), "1024.0");
  EXPECT_EQ(java_number(0.5), "0.5");
  EXPECT_EQ(java_number(9999999), "9999999.0");
  EXPECT_EQ(java_number(10000000), "1.0E7");
  EXPECT_EQ(java_number(10485760), "1.048576E7");
  EXPECT_EQ(java_number(0.0001), "1.0E-4");
  EXPECT_EQ(java_number(0), "0.0");
}

}  // namespace
}  // namespace quokka
