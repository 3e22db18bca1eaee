#include "broker/config/config_reference.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "broker/config/broker_keys.h"
#include "broker/config/keys/key_tables.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

constexpr std::string_view kIntroduction =
    R"(# Configuration reference

This page lists every broker and topic config of Apache Kafka 3.9, those of Kafka 4.4 for consumer
groups and share groups, the [group configs](#group-configs), Quokka's own keys, the
[authorizer's keys](#authorization), [quotas](#client-quotas) and [JVM options](#jvm-options).
[Configuration](../guides/configuration.md) explains files, precedence and validation. The page is generated
by `quokka-broker --config-reference`.

The column **dynamic** shows whether `kafka-configs.sh` can set a key as a dynamic config:

| dynamic | meaning |
|---|---|
| no | The key can be set only in `server.properties`. |
| cluster-wide | The key can also be set for all brokers or for one broker. |
| per broker | The key can also be set for one broker. |
| per listener | The key can also be set for one broker, with the prefix `listener.name.<listener>.` |
| dynamic only | The key is cluster-wide and has no effect in `server.properties`. |

With a listener prefix, `ssl.*` and `sasl.*` keys that are marked "no" are dynamic per broker too.

The column **status** shows what Quokka does with the value:

| status | meaning |
|---|---|
| obeyed | The key works. A dynamic change applies immediately. |
| obeyed at restart | The key works. A dynamic change applies at the next start. |
| built-in only | The key selects a Java class, provider or format. The listed values work. Any other value fails startup if a listener would use it. |
| no effect | The feature is not implemented. The broker warns of what is lost. |
| no effect (not needed) | The key tunes a part of Kafka's implementation that Quokka does not have. |
| no effect (KRaft) | Kafka ignores the key in ZooKeeper mode too. |
| rejected | Only the default is accepted. Any other value fails startup or the config change. |

Where Quokka's default differs from Kafka's, the column **default** shows both. DescribeConfigs
reports Kafka's.
)";

// Keys that behave differently when unset than when set to Kafka's default, which DescribeConfigs
// reports. The second text is what applies while the key is unset.
constexpr std::pair<std::string_view, std::string_view> kOwnDefaults[] = {
    {"group.consumer.migration.policy", "`bidirectional`"},
    {"group.coordinator.rebalance.protocols", "`classic,consumer`"},
    {"log.flush.offset.checkpoint.interval.ms", "every flush"},
    {"replica.socket.receive.buffer.bytes", "`-1`"},
    {"share.coordinator.state.topic.min.isr", "`2`, or `1` with fewer than 3 replicas"},
    {"share.coordinator.state.topic.replication.factor", "`offsets.topic.replication.factor`"},
    {"ssl.allow.dn.changes", "`true`"},
    {"ssl.allow.san.changes", "`true`"},
    {"zookeeper.max.in.flight.requests", "`256`"}};

std::string type_text(ConfigType type) {
  switch (type) {
    case ConfigType::boolean:
      return "true, false";
    case ConfigType::int16:
    case ConfigType::int32:
    case ConfigType::int64:
      return "integer";
    case ConfigType::real:
      return "number";
    case ConfigType::list:
      return "list";
    case ConfigType::class_name:
      return "class";
    case ConfigType::password:
      return "password";
    case ConfigType::text:
    case ConfigType::unknown:
      break;
  }
  return "text";
}

std::string allowed_text(const ConfigKey& key) {
  if (key.effect.kind == KeyEffect::Kind::built_in_only) return key.effect.built_in.empty() ? "unset" : joined(key.effect.built_in, ", ");
  const AllowedValues& allowed = key.allowed;
  switch (allowed.kind) {
    case AllowedValues::Kind::range: {
      const std::string low = bound_text(allowed.low), high = bound_text(allowed.high);
      return (high.empty() ? "at least " + low : low + " to " + high) + (allowed.or_value ? ", or " + bound_text(*allowed.or_value) : "");
    }
    case AllowedValues::Kind::words:
    case AllowedValues::Kind::words_in_any_case:
      return joined(allowed.words, ", ");
    case AllowedValues::Kind::protocol_version:
      return "a version, such as 3.9";
    case AllowedValues::Kind::throttled_replicas:
      return "list of partition:broker, or `*`";
    case AllowedValues::Kind::any:
    case AllowedValues::Kind::not_empty:
      break;
  }
  return type_text(key.type);
}

std::string_view change_text(UpdateMode mode) {
  switch (mode) {
    case UpdateMode::read_only:
      return "no";
    case UpdateMode::cluster_wide:
      return "cluster-wide";
    case UpdateMode::per_broker:
      return "per broker";
    case UpdateMode::per_listener:
      return "per listener";
    case UpdateMode::dynamic_only:
      return "dynamic only";
  }
  return {};
}

std::string_view effect_text(const ConfigKey& key) {
  switch (effect_of(key).kind) {
    case KeyEffect::Kind::at_start:
    case KeyEffect::Kind::on_loading:
      return key.update == UpdateMode::read_only ? "obeyed" : "obeyed at restart";
    case KeyEffect::Kind::at_once:
    case KeyEffect::Kind::topic_default:
      return "obeyed";
    case KeyEffect::Kind::none:
      return "no effect";
    case KeyEffect::Kind::refused:
      return "rejected";
    case KeyEffect::Kind::built_in_only:
      return "built-in only";
    case KeyEffect::Kind::not_needed:
      return "no effect (not needed)";
    case KeyEffect::Kind::kraft_only:
      return "no effect (KRaft)";
  }
  return {};
}

std::string default_text(const ConfigKey& key) {
  if (key.default_value == nullptr) return {};
  const std::string kafkas =
      *key.default_value == '\0' ? "empty" : "`" + std::string(key.default_value) + "`";
  for (const auto& [name, own] : kOwnDefaults)
    if (name == key.name) return std::string(own) + " (Kafka: " + kafkas + ")";
  return kafkas;
}

// The number of Kafka's broker keys whose status begins with one of `statuses`.
std::string count_of_keys(std::initializer_list<std::string_view> statuses) {
  return std::to_string(std::ranges::count_if(broker_keys(), [&](const ConfigKey& key) {
    return std::ranges::any_of(
        statuses, [&](std::string_view status) { return effect_text(key).starts_with(status); });
  }));
}

std::string status_summary() {
  return "\nOf Kafka's " + std::to_string(broker_keys().size()) + " broker keys, " +
         count_of_keys({"obeyed", "built-in only"}) + " are obeyed (" +
         count_of_keys({"built-in only"}) + " of them with built-in values only) and " +
         count_of_keys({"rejected"}) + " are rejected.\nThe other " + count_of_keys({"no effect"}) +
         " have no effect. Of those, " + count_of_keys({"no effect (KRaft)"}) +
         " are for KRaft and " + count_of_keys({"no effect (not needed)"}) + " are not needed.\n";
}

// Markdown would take <listener> for an HTML tag and hide it.
std::string with_escaped_tags(std::string_view sentence) {
  std::string text;
  for (const char c : sentence) text += c == '<' ? std::string("\\<") : std::string(1, c);
  return text;
}

std::string table_of(const KeyTable& table) {
  // Topic settings may always change, and stand in the topic's znode.
  const bool of_groups = &table == &kGroupConfigKeys, of_topics = &table == &kTopicKeys || of_groups;
  std::string text = "\n## " + std::string(table.subject) + "\n\n";
  if (of_groups)
    text += "All [group configs](../guides/consumer-groups.md#group-configs) are dynamic. A group that does not set a key "
            "inherits the value of\nthe broker key. The `min` and `max` variants of that key bound "
            "the group's value.\n\n";
  else if (of_topics)
    text += "All topic configs are dynamic. A topic that does not set a key inherits the value of "
            "the broker key.\n\n";
  text += of_topics ? "| key | default | allowed | broker key | status | meaning |\n"
                    : "| key | default | allowed | dynamic | status | meaning |\n";
  text += "|---|---|---|---|---|---|\n";
  for (const ConfigKey& key : table.keys) {
    const std::string broker_key = *key.counterpart == '\0' ? std::string() : "`" + std::string(key.counterpart) + "`";
    text += "| `" + std::string(key.name) + "` | " + default_text(key) + " | " + allowed_text(key) + " | " +
            (of_topics ? broker_key : std::string(change_text(key.update))) + " | " + std::string(effect_text(key)) + " | " +
            with_escaped_tags(key.documentation) + " |\n";
  }
  return text;
}

// This text and the next list keys that the broker reads but Kafka does not declare as configs.
constexpr std::string_view kAuthorizerKeys = R"(
## Authorization

These keys belong to the authorizer that `authorizer.class.name` enables. They are read at startup,
from `server.properties` only. [Security](../guides/security.md#authorization-with-acls) explains ACLs.

| key | default | status | meaning |
|---|---|---|---|
| `super.users` | | obeyed | Principals that may do everything, separated by semicolons: `User:broker;User:admin`. |
| `allow.everyone.if.no.acl.found` | `false` | obeyed | Whether a resource without ACLs is open to all principals. |
| `authorizer.zookeeper.url`, `authorizer.zookeeper.ssl.*` | the broker's | rejected | A separate ZooKeeper connection for ACLs. |
| other `authorizer.zookeeper.*` keys | the broker's | no effect | Timeouts of that connection. |
)";

constexpr std::string_view kOtherKeys = R"(
## Client quotas

Quotas are dynamic configs of users, client ids and IP addresses. Each applies per broker, and none
is set by default. [Operations](../guides/operations.md#limit-clients) shows how to set them.

| key | entity type | meaning |
|---|---|---|
| `producer_byte_rate` | `users`, `clients` | Maximum produce throughput in bytes per second. |
| `consumer_byte_rate` | `users`, `clients` | Maximum fetch throughput in bytes per second. |
| `request_percentage` | `users`, `clients` | Maximum request handling time. 100 equals one event loop. |
| `controller_mutation_rate` | `users`, `clients` | Maximum number of partitions created or deleted per second. |
| `connection_creation_rate` | `ips` | Maximum number of new connections per second. |

## Keys of Kafka 2

Kafka 3.0 removed these keys. Each gives a warning with its replacement.

| key | status | meaning |
|---|---|---|
| `host.name`, `port` | obeyed in a cluster [taken over from Kafka 2](../guides/take-over.md#kafka-2) | The address of the PLAINTEXT listener, if `listeners` is not set. |
| `advertised.host.name`, `advertised.port` | the same | Its advertised address, if `advertised.listeners` is not set. |
| `quota.producer.default`, `quota.consumer.default` | no effect | Use a default [client quota](#client-quotas). |

## Other keys

| key | default | status | meaning |
|---|---|---|---|
| `sasl.oauthbearer.header.urlencode` | `false` | obeyed | Whether the client id and secret are URL-encoded in token requests. It needs the prefix of the inter-broker listener. |
| `config.providers`, `config.providers.*` | | obeyed | [Config providers](../guides/configuration.md#config-providers) for variables, files and directories. Other classes are rejected. |
| `rsm.config.*`, `rlmm.config.*`, `kafka.metrics.*`, `metrics.*`, `log4j.*` | | no effect | Configs of Java plugins. |
| `enable.fips`, `confluent.tier.enable`, `confluent.tier.feature` | `false` | rejected | FIPS mode and tiered storage of Confluent Server. |
| `confluent.authorizer.access.rule.providers` | `ZK_ACL` | rejected | RBAC and centralized ACLs of Confluent Server. |
| `confluent.multitenant.listener.names`, `multitenant.metadata.class`, `broker.interceptor.class` | | rejected | Isolation of tenants in Confluent Server. |
| `confluent.license`, other `confluent.*` keys, `ldap.*`, `kafka.rest.*` | | no effect | Other features of Confluent Server. |
)";

std::string jvm_option_table() {
  std::string text = R"(
## JVM options

These `-D` options change what Kafka does, so Quokka reads them from the same
[environment variables](../guides/configuration.md#environment-variables). The first matching row applies.
A rejected option fails startup if the broker uses the feature that the option restricts. A lost option
causes a warning.

| option | status | meaning |
|---|---|---|
)";
  for (const JvmOption& option : jvm_options()) {
    std::string effect = option.effect == JvmOption::Effect::obeyed     ? "obeyed"
                         : option.effect == JvmOption::Effect::rejected ? "rejected"
                         : option.effect == JvmOption::Effect::lost     ? "lost"
                                                                        : "no effect (not needed)";
    if (!option.harmless_value.empty()) effect += ", unless `" + std::string(option.harmless_value) + "`";
    text += "| `" + std::string(option.name) + "` | " + effect + " | " + std::string(option.meaning) + " |\n";
  }
  return text;
}

}  // namespace

std::string config_reference() {
  std::string page(kIntroduction);
  page += status_summary();
  page += table_of(kTopicKeys);
  page += table_of(kGroupConfigKeys);
  for (const KeyTable* table : kKafkasBrokerKeys) {
    page += table_of(*table);
    if (table == &kSecurityKeys) page += kAuthorizerKeys;
  }
  page += table_of(kQuokkaKeys);
  page += kOtherKeys;
  page += jvm_option_table();
  return page;
}

}  // namespace quokka
