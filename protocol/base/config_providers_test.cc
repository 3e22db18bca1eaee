#include "protocol/base/config_providers.h"

#include <gtest/gtest.h>

#include "protocol/base/testing/config_files.h"

namespace quokka {
namespace {

class ConfigProvidersTest : public testing::Test {
 protected:
  using Outcome = ResolvedValue::Outcome;

  ConfigProvidersTest() {
    ::setenv("QUOKKA_TEST_ZONE", "b", 1);
    ::setenv("QUOKKA_TEST_NESTED", "${env:QUOKKA_TEST_ZONE}", 1);
    files_.write("open/more.properties", "\xef\xbb\xbfone = 1\r\na\\:b=2\r\n");
    files_.write("open/hours", "99\n");
    files_.write("opened/secret", "key=hunter2");
  }

  ConfigProviders providers(const std::string& more = "") const {
    return ConfigProviders(parse_properties(kThreeProviders + files_.expanded(more)).value());
  }
  ResolvedValue resolve(std::string_view value, const std::string& more = "") const {
    return providers(more).resolve(files_.expanded(value));
  }

  ConfigFiles files_;
};

TEST_F(ConfigProvidersTest, ReplacesReferencesByKafkasRules) {
  const std::pair<const char*, const char*> cases[] = {
      {"zone-${env:QUOKKA_TEST_ZONE}-${file:@/open/more.properties:one}!", "zone-b-1!"},
      {"${env::QUOKKA_TEST_ZONE}", "b"},
      {"${file:@/open/more.properties:a:b}", "2"},
      {"${dir:@/open:hours}", "99\n"},
      {"${env:QUOKKA_TEST_NESTED}", "${env:QUOKKA_TEST_ZONE}"},
      {"${name} $1 ${env:QUOKKA_TEST_ZONE} ${env:open", "${name} $1 b ${env:open"},
      {"p${%4:x}w", "p${%4:x}w"},
  };
  for (const auto& [value, expected] : cases) {
    const ResolvedValue resolved = resolve(value);
    EXPECT_EQ(resolved.outcome, Outcome::resolved) << value << ": " << resolved.reason;
    EXPECT_EQ(resolved.value, expected);
  }
}

TEST_F(ConfigProvidersTest, KeepsAReferenceThatItCannotResolve) {
  const std::pair<const char*, Outcome> cases[] = {
      {"${vault:a:b}", Outcome::undeclared},
      {"${env:QUOKKA_TEST_UNSET}", Outcome::missing},
      {"${file:@/open/more.properties:two}", Outcome::missing},
      {"${dir:@/open:minutes}", Outcome::missing},
      {"${dir:@:open}", Outcome::missing},
      {"${dir:@/open:../opened/secret}", Outcome::missing},
      {"${env:path:QUOKKA_TEST_ZONE}", Outcome::failed},
      {"${file:@/absent:one}", Outcome::failed},
      {"${file:@/open:one}", Outcome::failed},
  };
  for (const auto& [value, outcome] : cases) {
    const ResolvedValue resolved = resolve(value);
    EXPECT_EQ(resolved.outcome, outcome) << value;
    EXPECT_EQ(files_.shortened(resolved.value), value);
  }
}

TEST_F(ConfigProvidersTest, TheAllowlistMustMatchTheWholeName) {
  const std::string key = "config.providers.env.param.allowlist.pattern=";
  EXPECT_EQ(resolve("${env:QUOKKA_TEST_ZONE}", key + "^QUOKKA_.*").value, "b");
  EXPECT_EQ(resolve("${env:QUOKKA_TEST_ZONE}", key + "QUOKKA_").outcome, Outcome::missing);
  EXPECT_EQ(resolve("${env:QUOKKA_TEST_ZONE}", key + "(").outcome, Outcome::invalid_provider);
}

TEST_F(ConfigProvidersTest, NoPathLeadsOutOfTheAllowedPaths) {
  const std::string allowed =
      "config.providers.file.param.allowed.paths=@/open/\n"
      "config.providers.dir.param.allowed.paths=@/open\n";
  EXPECT_EQ(resolve("${file:@/open/more.properties:one}${dir:@/open/:hours}", allowed).value,
            "199\n");
  for (const char* value : {"${file:@/opened/secret:key}", "${file:@/open/../opened/secret:key}",
                            "${dir:@/opened:secret}", "${dir:@/open/..:x}", "${file:open:key}"})
    EXPECT_NE(resolve(value, allowed).reason.find("allowed.paths"), std::string::npos) << value;
  for (const std::string wrong : {"open", "@/absent", ","})
    EXPECT_EQ(providers("config.providers.dir.param.allowed.paths=" + wrong).errors().size(), 1u);
}

TEST_F(ConfigProvidersTest, KnowsStrimzisClassAndRejectsOthers) {
  const std::string key = "config.providers.env.class";
  EXPECT_EQ(
      resolve("${env:QUOKKA_TEST_ZONE}", key + "=io.strimzi.kafka.EnvVarConfigProvider").value,
      "b");
  const ConfigProviders vault =
      providers(key + "=com.example.Vault\nconfig.providers.env.param.token=hunter2");
  EXPECT_TRUE(vault.errors().at(key).starts_with(key + "=com.example.Vault is not supported"));
  EXPECT_EQ(vault.warnings(), Properties());
  EXPECT_EQ(providers("config.providers.env.param.allow.pattern=A").warnings().size(), 1u);
}

TEST_F(ConfigProvidersTest, LimitsTheSizeOfAValue) {
  files_.write("open/large", std::string(3 << 20, 'x'));
  EXPECT_EQ(resolve("${dir:@/open:large}${dir:@/open:large}").outcome, Outcome::failed);
}

}  // namespace
}  // namespace quokka
