#include "broker/config/kafka2_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

struct ReplacedKey {
  std::string_view old_name;
  std::string_view replacement;
};

constexpr std::array<ReplacedKey, 4> kKafka2AddressKeys = {{
    {"host.name", "listeners"},
    {"port", "listeners"},
    {"advertised.host.name", "advertised.listeners"},
    {"advertised.port", "advertised.listeners"},
}};
constexpr std::array<ReplacedKey, 2> kKafka2QuotaKeys = {{
    {"quota.producer.default", "producer_byte_rate"},
    {"quota.consumer.default", "consumer_byte_rate"},
}};

std::optional<std::string> kafka2_value(const Properties& file, std::string_view name) {
  const auto found = file.find(std::string(name));
  if (found == file.end()) return std::nullopt;
  return std::string(trimmed(found->second));
}

std::string plaintext_listener(const std::string& host, const std::string& port) {
  const bool needs_brackets = host.contains(':') && !host.starts_with('[');
  return "PLAINTEXT://" + (needs_brackets ? "[" + host + "]" : host) + ":" + port;
}

}  // namespace

bool is_kafka2_key(std::string_view name) {
  const auto is_named = [name](const ReplacedKey& key) { return key.old_name == name; };
  return std::ranges::any_of(kKafka2AddressKeys, is_named) ||
         std::ranges::any_of(kKafka2QuotaKeys, is_named);
}

Properties listeners_of_kafka2(const Properties& file) {
  const auto host = kafka2_value(file, "host.name");
  const auto port = kafka2_value(file, "port");
  const auto advertised_host = kafka2_value(file, "advertised.host.name");
  const auto advertised_port = kafka2_value(file, "advertised.port");
  Properties derived;
  if (!file.contains("listeners") && (host || port))
    derived["listeners"] = plaintext_listener(host.value_or(""), port.value_or("9092"));
  if (!file.contains("advertised.listeners") && (advertised_host || advertised_port))
    derived["advertised.listeners"] =
        plaintext_listener(advertised_host.value_or(host.value_or("")),
                           advertised_port.value_or(port.value_or("9092")));
  return derived;
}

std::vector<std::string> kafka2_key_warnings(const Properties& file, std::string_view error) {
  std::vector<std::string> warnings;
  const Properties derived = listeners_of_kafka2(file);
  for (const std::string replacement : {"listeners", "advertised.listeners"}) {
    std::string names;
    for (const ReplacedKey& key : kKafka2AddressKeys)
      if (key.replacement == replacement && kafka2_value(file, key.old_name))
        names += (names.empty() ? "" : " and ") + std::string(key.old_name);
    if (names.empty()) continue;
    const auto line = derived.find(replacement);
    std::string text = "Kafka 3 removed " + names;
    if (line == derived.end()) {
      text += ", and " + replacement + " takes precedence";
    } else if (!error.empty()) {
      text += fmt::format(
          ". In a cluster that Quokka took over from Kafka 2, these values would prevent the start "
          "({}). Correct or delete them",
          error);
    } else {
      text += fmt::format(
          ". Quokka obeys such keys only in a cluster that it took over from Kafka 2. If the "
          "broker "
          "is meant to use this address, write {}={}. Otherwise delete them",
          replacement, line->second);
    }
    warnings.push_back(std::move(text));
  }
  for (const ReplacedKey& key : kKafka2QuotaKeys)
    if (const auto value = kafka2_value(file, key.old_name))
      warnings.push_back(fmt::format(
          "{} has no effect, so clients without a quota of their own are not throttled. Set it "
          "with kafka-configs.sh --alter --entity-type clients --entity-default --add-config {}={}",
          key.old_name, key.replacement, *value));
  return warnings;
}

}  // namespace quokka
