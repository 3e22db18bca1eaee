#include "tools/commands/preflight/config_rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/base/text_parts.h"
#include "tools/commands/preflight/findings.h"

namespace quokka::preflight_tool {
namespace {

// A key that names a Java class or provider. The tools do not link the broker's declarations of
// keys, so config_rules_test.cc compares this table with them.
struct PluginKey {
  std::string_view key;
  std::string_view built_in = {};  // the values that Quokka implements, separated by commas
};

constexpr PluginKey kPluginKeys[] = {
    {"alter.config.policy.class.name"},
    {"authorizer.class.name",
     "kafka.security.authorizer.AclAuthorizer,kafka.security.auth.SimpleAclAuthorizer"},
    {"client.quota.callback.class"},
    {"create.topic.policy.class.name"},
    {"principal.builder.class",
     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"},
    {"replica.selector.class",
     "org.apache.kafka.common.replica.LeaderSelector,"
     "org.apache.kafka.common.replica.RackAwareReplicaSelector"},
    {"sasl.client.callback.handler.class",
     "org.apache.kafka.common.security.authenticator.SaslClientCallbackHandler,"
     "org.apache.kafka.common.security.kerberos.KerberosClientCallbackHandler"},
    {"sasl.login.callback.handler.class",
     "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler,"
     "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler"},
    {"sasl.login.class",
     "org.apache.kafka.common.security.authenticator.DefaultLogin,"
     "org.apache.kafka.common.security.kerberos.KerberosLogin"},
    {"sasl.server.callback.handler.class",
     "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler,"
     "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler,"
     "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler"},
    {"security.providers"},
    {"ssl.engine.factory.class",
     "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory,"
     "org.apache.kafka.common.security.ssl.CommonNameLoggingSslEngineFactory"},
    {"ssl.provider", "SunJSSE"},
};

// A boolean key with which Quokka does not start.
struct MissingFeature {
  std::string_view key;
  const char* kind;
  const char* cause;
  const char* advice;
};

constexpr const char* kNoRevocationCheck =
    "Quokka does not check whether the certificates of ZooKeeper have been revoked.";
constexpr const char* kNoTieredStorage =
    "Quokka's tiered storage loads no plugins, and cannot read the segments that Kafka has "
    "uploaded.";
constexpr const char* kDisableTieredStorage =
    "Disable tiered storage for all topics and then for the brokers.";
constexpr MissingFeature kMissingFeatures[] = {
    {"remote.log.storage.system.enable", "tiered-storage", kNoTieredStorage, kDisableTieredStorage},
    {"confluent.tier.enable", "tiered-storage", kNoTieredStorage, kDisableTieredStorage},
    {"zookeeper.metadata.migration.enable", "kraft-migration",
     "The cluster is migrating to KRaft, in which Quokka cannot take part.",
     "Revert the migration as Kafka's documentation describes."},
    {"zookeeper.ssl.crl.enable", "unsupported-config", kNoRevocationCheck, "Remove the key."},
    {"zookeeper.ssl.ocsp.enable", "unsupported-config", kNoRevocationCheck, "Remove the key."},
};

// A config that older releases of Kafka reject, or ignore although the broker depends on it.
struct NewerConfig {
  std::string_view key;         // empty: the class of any config provider
  std::string_view value_part;  // empty: any value
  KafkaRelease since;
};

constexpr NewerConfig kNewerConfigs[] = {
    {"ssl.principal.mapping.rules", "RULE:", {2, 2}},
    {"control.plane.listener.name", "", {2, 2}},
    {"config.providers", "", {2, 3}},
    {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer", {2, 4}},
    {"zookeeper.ssl.client.enable", "true", {2, 5}},
    {"ssl.keystore.type", "PEM", {2, 7}},
    {"ssl.truststore.type", "PEM", {2, 7}},
    {"", "DirectoryConfigProvider", {2, 7}},
    {"sasl.oauthbearer.jwks.endpoint.url", "", {3, 1}},
    {"sasl.oauthbearer.token.endpoint.url", "", {3, 1}},
    {"", "EnvVarConfigProvider", {3, 5}},
};

// True also for the forms with the prefix of a listener and of a SASL mechanism.
bool is_form_of(std::string_view name, std::string_view key) {
  if (name == key) return true;
  return name.starts_with("listener.name.") && name.ends_with("." + std::string(key));
}

bool lists(std::string_view list, std::string_view word) {
  const std::vector<std::string_view> words = between_commas(list);
  return std::ranges::contains(words, word);
}

void check_config_for_quokka(const std::string& name, std::string_view value, bool is_dynamic,
                             const std::string& subject, Problems& problems) {
  const auto config = [&] {
    return fmt::format("{} {}={}", is_dynamic ? "The dynamic config" : "The config", name, value);
  };
  const char* const removal = is_dynamic ? "Delete it with kafka-configs.sh"
                                         : "Remove it from the broker's file and restart Kafka";
  for (const PluginKey& plugin : kPluginKeys)
    if (is_form_of(name, plugin.key) && !lists(plugin.built_in, value))
      problems.push_back(error("plugin", subject,
                               config() + " needs Java code, which Quokka cannot load.",
                               fmt::format("{}, if the cluster can do without it.", removal)));
  for (const MissingFeature& feature : kMissingFeatures)
    if (name == feature.key && boolean_in(value) == true)
      problems.push_back(
          error(feature.kind, subject, config() + " is set. " + feature.cause, feature.advice));
  if (name == kProtocolVersionKey && value == "2.8-IV0")
    problems.push_back(error("protocol-version", subject,
                             config() + " names a preliminary version of 2.8.",
                             "Set it to 2.8, and restart the brokers one at a time."));
  if (name == "authorizer.class.name")
    problems.push_back(notice(
        "config", subject,
        "After an outage, Quokka's controller reads where the logs of Kafka brokers end. If an ACL "
        "denies that, partitions can stay offline.",
        "Unless the brokers' user is in super.users, grant it Read on all topics."));
  const bool has_reporter = (name == "metric.reporters" || name == "kafka.metrics.reporters") &&
                            value != "org.apache.kafka.common.metrics.JmxReporter";
  if (has_reporter)
    problems.push_back(warning("no-effect", subject,
                               config() + " has no effect, so these reporters get no metrics.",
                               "Collect Quokka's Prometheus metrics instead."));
  if (name == "quota.producer.default" || name == "quota.consumer.default")
    problems.push_back(warning(
        "no-effect", subject, config() + " has no effect, so it no longer limits clients.",
        "Set a default quota with kafka-configs.sh --entity-type clients --entity-default."));
}

// Quokka applies these bounds only to group configs. Kafka 3.9 also applies them to the broker's
// own value, even though it has no share groups in ZooKeeper mode.
void check_share_bounds(const Properties& configs, const std::string& subject, Problems& problems) {
  struct Defaults {
    std::string_view key;
    int32_t min, value, max;
  };
  for (const Defaults& defaults : {Defaults{"record.lock.duration.ms", 15'000, 30'000, 60'000},
                                   Defaults{"heartbeat.interval.ms", 5'000, 5'000, 15'000},
                                   Defaults{"session.timeout.ms", 45'000, 45'000, 60'000}}) {
    const auto read = [&](std::string_view bound, int32_t unset) {
      const auto found = configs.find(fmt::format("group.share.{}{}", bound, defaults.key));
      if (found == configs.end()) return unset;
      return number_in<int32_t>(trimmed(found->second)).value_or(unset);
    };
    const int32_t min = read("min.", defaults.min), max = read("max.", defaults.max);
    const int32_t value = read("", defaults.value);
    if (min <= value && value <= max) continue;
    problems.push_back(
        error("config", subject,
              fmt::format("Kafka 3.9 does not start unless group.share.{0} ({1}) is between "
                          "group.share.min.{0} ({2}) and group.share.max.{0} ({3}).",
                          defaults.key, value, min, max),
              "Remove these keys."));
  }
}

// Configs that Quokka accepts and that newer releases of Kafka no longer do.
void check_removed_config(const std::string& name, std::string_view value, KafkaRelease target,
                          const std::string& subject, Problems& problems) {
  if (name == "group.coordinator.rebalance.protocols" && lists(value, "consumer") &&
      target >= KafkaRelease{3, 7})
    problems.push_back(error("config", subject,
                             name + " lists consumer, which Kafka supports only in KRaft mode.",
                             "Remove the key."));
  if (name == "remote.log.storage.system.enable" && boolean_in(value) == true)
    problems.push_back(error("tiered-storage", subject,
                             name + " is true, but Kafka cannot use Quokka's object store.",
                             "Run `quokka remote recall` for all tiered topics. Then remove the "
                             "key and restart the broker."));
  // Kafka 3.9 validates these keys with narrower ranges than Kafka 4.
  const std::optional<int32_t> number = number_in<int32_t>(value);
  if (number && target >= KafkaRelease{3, 9} &&
      ((name == "group.share.record.lock.duration.ms" && *number > 60'000) ||
       (name == "group.share.max.size" && *number < 10)))
    problems.push_back(error("config", subject,
                             fmt::format("Kafka 3.9 does not start with {}={}.", name, *number),
                             "Remove the key."));
  if (target < KafkaRelease{3, 0}) return;
  if (name == "authorizer.class.name" && value == "kafka.security.auth.SimpleAclAuthorizer")
    problems.push_back(error("config", subject, "Kafka 3.0 removed SimpleAclAuthorizer.",
                             "Set " + name + "=kafka.security.authorizer.AclAuthorizer."));
  if (lists("port,host.name,advertised.port,advertised.host.name", name))
    problems.push_back(
        warning("config", subject, fmt::format("Kafka {} ignores {}.", target.str(), name),
                "Make sure that listeners and advertised.listeners give the broker's addresses."));
}

}  // namespace

void check_configs_for_quokka(const BrokerFacts& broker, Problems& problems) {
  for (const bool is_dynamic : {false, true})
    for (const auto& [name, text] : is_dynamic ? broker.dynamic_configs : broker.static_configs)
      if (const std::string_view value = trimmed(text); !value.empty())
        check_config_for_quokka(name, value, is_dynamic, subject_of(broker.id), problems);
}

void check_configs_for_kafka(const Properties& configs, KafkaRelease target,
                             const std::string& subject, Problems& problems) {
  for (const auto& [name, text] : configs) {
    const std::string_view value = trimmed(text);
    if (value.empty()) continue;
    const bool is_provider = name.starts_with("config.providers.") && name.ends_with(".class");
    for (const NewerConfig& newer : kNewerConfigs) {
      if (target >= newer.since || !value.contains(newer.value_part)) continue;
      if (newer.key.empty() ? !is_provider : !is_form_of(name, newer.key)) continue;
      // The value is not shown, because a URL may contain a password.
      const std::string feature =
          newer.value_part.empty() ? name : fmt::format("{} with {}", name, newer.value_part);
      problems.push_back(error(
          "config", subject, fmt::format("Kafka {} does not support {}.", target.str(), feature),
          fmt::format("Replace it, or go back to Kafka {} or later.", newer.since.str())));
    }
    check_removed_config(name, value, target, subject, problems);
  }
  if (target >= KafkaRelease{3, 9}) check_share_bounds(configs, subject, problems);
}

}  // namespace quokka::preflight_tool
