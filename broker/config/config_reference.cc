#include "broker/config/config_reference.h"

#include "broker/config/broker_keys.h"
#include "broker/config/keys/key_tables.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

constexpr std::string_view kIntroduction =
    R"(# Configuration reference

Every key of Apache Kafka 3.9 and Quokka's own. [Configuration](configuration.md) explains files, precedence and what refuses a start.

**Change** says whether a key may change while a broker runs:

| | |
|---|---|
| no | only in the properties file |
| yes | also in ZooKeeper, for all brokers or for one |
| per broker | also in ZooKeeper, for one broker |
| per listener | also in ZooKeeper, for one broker, with the prefix `listener.name.<listener>.` |
| only | only in ZooKeeper, for all brokers or for one |

**Quokka** says what the broker does with the value:

| | |
|---|---|
| yes | acts upon it; a change that is allowed takes effect at once |
| at start | acts upon it; a change in ZooKeeper takes effect when the broker starts again |
| not yet | accepts it without effect, which the log says |
| refused | does not start with another value than the default |
| built-in only | names a Java class or provider. The broker does not start if a listener would use another value than those listed |
| not needed | accepts it; it tunes a part of Kafka that Quokka does not have |
| KRaft | accepts it; it has no effect in a cluster with ZooKeeper |
)";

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
  if (key.effect.kind == KeyEffect::Kind::built_in_only) return key.effect.built_in.empty() ? "unset" : joined_words(key.effect.built_in);
  const AllowedValues& allowed = key.allowed;
  switch (allowed.kind) {
    case AllowedValues::Kind::range: {
      const std::string low = bound_text(allowed.low), high = bound_text(allowed.high);
      return (high.empty() ? "at least " + low : low + " to " + high) + (allowed.or_value ? ", or " + bound_text(*allowed.or_value) : "");
    }
    case AllowedValues::Kind::words:
    case AllowedValues::Kind::words_in_any_case:
      return joined_words(allowed.words);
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
      return "yes";
    case UpdateMode::per_broker:
      return "per broker";
    case UpdateMode::per_listener:
      return "per listener";
    case UpdateMode::dynamic_only:
      return "only";
  }
  return {};
}

std::string_view effect_text(const ConfigKey& key) {
  switch (effect_of(key).kind) {
    case KeyEffect::Kind::at_start:
    case KeyEffect::Kind::on_loading:
      return key.update == UpdateMode::read_only ? "yes" : "at start";
    case KeyEffect::Kind::at_once:
    case KeyEffect::Kind::topic_default:
      return "yes";
    case KeyEffect::Kind::none:
      return "not yet";
    case KeyEffect::Kind::refused:
      return "refused";
    case KeyEffect::Kind::built_in_only:
      return "built-in only";
    case KeyEffect::Kind::not_needed:
      return "not needed";
    case KeyEffect::Kind::kraft_only:
      return "KRaft";
  }
  return {};
}

std::string default_text(const ConfigKey& key) {
  if (key.default_value == nullptr) return {};
  return *key.default_value == '\0' ? "empty" : "`" + std::string(key.default_value) + "`";
}

std::string table_of(const KeyTable& table) {
  // Topic settings may always change, and stand in the topic's znode.
  const bool of_topics = &table == &kTopicKeys;
  std::string text = "\n## " + std::string(table.subject) + "\n\n";
  text += of_topics ? "A topic that does not set a key takes the value of the broker key. All may change at any time.\n\n" : "";
  text += of_topics ? "| key | default | allowed | broker key | Quokka | meaning |\n" : "| key | default | allowed | change | Quokka | meaning |\n";
  text += "|---|---|---|---|---|---|\n";
  for (const ConfigKey& key : table.keys) {
    const std::string broker_key = *key.counterpart == '\0' ? std::string() : "`" + std::string(key.counterpart) + "`";
    text += "| `" + std::string(key.name) + "` | " + default_text(key) + " | " + allowed_text(key) + " | " +
            (of_topics ? broker_key : std::string(change_text(key.update))) + " | " + std::string(effect_text(key)) + " | " + key.documentation +
            " |\n";
  }
  return text;
}

constexpr std::string_view kAuthorizerKeys = R"(
## Authorizer

Kafka's `AclAuthorizer` reads these keys itself. They apply at the start, from the properties file only.

| key | default | Quokka | meaning |
|---|---|---|---|
| `super.users` | | yes | Principals that may do everything, separated by semicolons. |
| `allow.everyone.if.no.acl.found` | `false` | yes | Whether a resource without ACLs is open to everybody. |
| `authorizer.zookeeper.url`, `authorizer.zookeeper.ssl.*` | the broker's | refused | A separate ZooKeeper connection for ACLs. |
| other `authorizer.zookeeper.*` keys | the broker's | not needed | Timeouts of that connection. |
)";

std::string jvm_option_table() {
  std::string text = R"(
## JVM options

These `-D` options restrict access to Kafka. The broker reads them from [the variables that reach Kafka's JVM](configuration.md#environment-variables).
The first row that matches applies. A refused option stops the start if the broker uses the feature that it restricts.

| option | Quokka | meaning |
|---|---|---|
)";
  for (const JvmOption& option : jvm_options()) {
    std::string effect = option.effect == JvmOption::Effect::obeyed ? "yes" : option.effect == JvmOption::Effect::rejected ? "refused" : "not needed";
    if (!option.harmless_value.empty()) effect += ", unless `" + std::string(option.harmless_value) + "`";
    text += "| `" + std::string(option.name) + "` | " + effect + " | " + std::string(option.meaning) + " |\n";
  }
  return text;
}

}  // namespace

std::string config_reference() {
  std::string page(kIntroduction);
  page += table_of(kTopicKeys);
  for (const KeyTable* table : kKafkasBrokerKeys) page += table_of(*table);
  page += table_of(kQuokkaKeys);
  page += kAuthorizerKeys;
  page += jvm_option_table();
  return page;
}

}  // namespace quokka
