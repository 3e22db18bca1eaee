#include "tools/commands/preflight/config_rules.h"

#include <gtest/gtest.h>

#include "broker/config/broker_keys.h"

namespace quokka::preflight_tool {
namespace {

bool blocks_take_over(const std::string& key, std::string_view value) {
  BrokerFacts broker{BrokerId(1), {}};
  broker.static_configs[key] = value;
  Problems problems;
  check_configs_for_quokka(broker, problems);
  return !problems.empty() && problems.front().severity == Severity::error;
}

TEST(PreflightConfigRules, AgreeWithTheDeclarationsOfTheBroker) {
  for (const ConfigKey& key : broker_keys()) {
    SCOPED_TRACE(key.name);
    const bool is_refused = key.effect.kind == KeyEffect::Kind::refused;
    const bool is_limited = is_refused || key.effect.kind == KeyEffect::Kind::built_in_only;
    if (is_limited && key.type == ConfigType::class_name) {
      EXPECT_TRUE(blocks_take_over(key.name, "com.example.Plugin"));
    }
    if (key.type == ConfigType::boolean) {
      // Quokka accepts this key, but on a Kafka broker it implies a plugin.
      const bool needs_plugin = std::string_view(key.name) == "remote.log.storage.system.enable";
      EXPECT_EQ(blocks_take_over(key.name, "true"), is_refused || needs_plugin);
    }
    if (key.default_value != nullptr) {
      EXPECT_FALSE(blocks_take_over(key.name, key.default_value));
    }
    for (const std::string_view value : key.effect.built_in)
      EXPECT_FALSE(blocks_take_over(key.name, value)) << value;
  }
}

}  // namespace
}  // namespace quokka::preflight_tool
