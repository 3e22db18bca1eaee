#include "broker/config/lost_effects.h"

#include <gmock/gmock.h>

#include "broker/config/broker_config.h"
#include "broker/config/broker_keys.h"
#include "protocol/base/testing/config_files.h"

namespace quokka {
namespace {

TEST(LostEffectsTest, AWarningSaysWhatIsLostAndWhatToUse) {
  const std::pair<const char*, const char*> cases[] = {
      {"metric.reporters", "/metrics"},
      {"kafka.metrics.reporters", "/metrics"},
      {"confluent.metrics.reporter.bootstrap.servers", "Control Center"},
      {"queued.max.requests", "quokka.requests.in.flight.max"},
      {"rsm.config.chunk.size", "quokka.remote.storage.url"},
      {"listener.name.a.oauthbearer.sasl.login.refresh.window.factor", "80%"},
      {"listener.name.a.num.network.threads", "cannot be set for one listener"},
      {"confluent.balancer.enable", "kafka-reassign-partitions.sh"},
      {"confluent.metadata.server.listeners", "not enforced"},
      {"confluent.some.new.restriction", "no restriction that it sets is enforced"},
      {"metrics.num.sample", "did you mean metrics.num.samples?"},
  };
  for (const auto& [key, advice] : cases)
    EXPECT_THAT(remarks_on({{key, "5"}}).warnings,
                testing::ElementsAre(testing::HasSubstr(advice)));
}

TEST(LostEffectsTest, NothingIsLostByADefaultValue) {
  EXPECT_THAT(remarks_on({{"metric.reporters", ""}, {"queued.max.requests", "500 "}}).warnings,
              testing::IsEmpty());
}

TEST(LostEffectsTest, EveryKeyWithoutEffectIsExplained) {
  for (const ConfigKey& key : broker_keys()) {
    // The listeners are validated with this key, so it always has some effect.
    if (std::string_view(key.name) == "control.plane.listener.name") continue;
    EXPECT_TRUE(effect_of(key).kind != KeyEffect::Kind::none || lost_effect_of(key.name))
        << key.name << " needs a row in lost_effects.cc";
  }
}

TEST(LostEffectsTest, AConfluentKeyThatProtectsDataFailsStartup) {
  const ConfigFiles files;
  const auto load = [&](const std::string& line) {
    return load_broker_config(files.write("p", "zookeeper.connect=z\n" + line), {});
  };
  for (const char* line : {"enable.fips=TRUE", "confluent.tier.enable=true",
                           "confluent.authorizer.access.rule.providers=ZK_ACL,CONFLUENT",
                           "listener.name.a.broker.interceptor.class=a.Tenants"})
    EXPECT_FALSE(load(line)) << line;
  for (const char* line : {"enable.fips=false", "confluent.tier.enable=",
                           "confluent.authorizer.access.rule.providers=ZK_ACL"})
    EXPECT_TRUE(load(line)) << line;
}

}  // namespace
}  // namespace quokka
