#include "tools/commands/config_entities.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cmath>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr std::string_view kDefault = "<default>";  // the default entity's name in ZooKeeper

struct EntityOption {
  const char* option;
  const char* type;
};
constexpr EntityOption kNamed[] = {{"topic", "topics"},
                                   {"client", "clients"},
                                   {"user", "users"},
                                   {"broker", "brokers"},
                                   {"broker-logger", "broker-loggers"},
                                   {"ip", "ips"},
                                   {"client-metrics", "client-metrics"},
                                   {"group", "groups"}};
constexpr EntityOption kDefaults[] = {{"client-defaults", "clients"},
                                      {"user-defaults", "users"},
                                      {"broker-defaults", "brokers"},
                                      {"ip-defaults", "ips"}};

bool is_one_of(const std::string& type, std::initializer_list<std::string_view> types) {
  return std::find(types.begin(), types.end(), type) != types.end();
}

Status check(const std::vector<ConfigEntity>& entities, const Options& options) {
  if (entities.empty()) return invalid_request("At least one entity type must be specified");
  for (const ConfigEntity& each : entities) {
    if (std::none_of(std::begin(kNamed), std::end(kNamed),
                     [&](const EntityOption& known) { return each.type == known.type; }))
      return invalid_request("Invalid entity type " + each.type +
                             ", the entity type must be one of topics, clients, users, brokers, "
                             "ips, broker-loggers, client-metrics, groups");
    if (is_one_of(each.type, {"brokers", "broker-loggers"}) && each.name && !each.name->empty() &&
        !number_in<int32_t>(*each.name))
      return invalid_request("The entity name for " + each.type +
                             " must be a valid integer broker id, but it is: " + *each.name);
    const bool has_default = is_one_of(each.type, {"users", "clients", "brokers", "ips"});
    if (each.name && each.name->empty() && !has_default)
      return invalid_request("there is no default for " + each.type +
                             ": name one with --entity-name");
    if (options.has("alter") && !each.name)
      return invalid_request(has_default
                                 ? "An entity-name or default entity must be specified with "
                                   "--alter of users, clients, brokers or ips"
                                 : "An entity name must be specified with --alter of " + each.type);
  }
  if (entities.front().type == "broker-loggers" && !entities.front().name)
    return invalid_request("An entity name must be specified with --describe of broker-loggers");
  const bool is_pair = entities.size() == 2 && is_one_of(entities[0].type, {"users", "clients"}) &&
                       is_one_of(entities[1].type, {"users", "clients"}) &&
                       entities[0].type != entities[1].type;
  if (entities.size() > 1 && !is_pair)
    return invalid_request("Only 'users' and 'clients' entity types may be specified together");
  return {};
}

}  // namespace

std::vector<std::string> with_default_as_name(const std::vector<std::string>& arguments) {
  std::vector<std::string> words;
  for (const std::string& word : arguments) {
    const bool is_default = word == "--entity-default" || word == "-entity-default";
    words.push_back(is_default ? "--entity-name" : word);
    if (is_default) words.emplace_back(kDefault);
  }
  return words;
}

Result<std::vector<ConfigEntity>> config_entities(const Options& options) {
  std::vector<ConfigEntity> entities;
  std::vector<std::string> names = options.texts("entity-name");
  std::replace(names.begin(), names.end(), std::string(kDefault), std::string());
  for (const std::string& type : options.texts("entity-type"))
    entities.push_back({type, entities.size() < names.size() ? std::optional(names[entities.size()])
                                                             : std::nullopt});
  if (names.size() > entities.size())
    return invalid_request("--entity-name " + names.back() + " has no --entity-type");
  for (const EntityOption& each : kNamed)
    if (const auto name = options.text(each.option)) entities.push_back({each.type, *name});
  for (const EntityOption& each : kDefaults)
    if (options.has(each.option)) entities.push_back({each.type, ""});
  if (const Status checked = check(entities, options); !checked) return checked.error();
  return entities;
}

Result<std::map<std::string, std::string>> parse_added_configs(std::string_view text) {
  std::map<std::string, std::string> configs;
  while (!text.empty()) {
    size_t equals = std::string_view::npos, end = 0;
    bool is_within = false, has_two = false;
    for (; end < text.size() && (is_within || text[end] != ','); ++end) {
      if (text[end] == '[') is_within = true;
      if (text[end] == ']') is_within = false;
      if (text[end] != '=' || is_within) continue;
      has_two = equals != std::string_view::npos;
      if (!has_two) equals = end;
    }
    const std::string key(trimmed(text.substr(0, std::min(equals, end))));
    if (equals == std::string_view::npos || has_two || key.empty())
      return invalid_request(
          "Invalid entity config: all configs to be added must be in the format \"key=val\". A "
          "value with , or = needs brackets: key=[a,b]");
    if (const auto wrong = std::find_if_not(key.begin(), key.end(),
                                            [](unsigned char c) {
                                              return std::isalnum(c) != 0 || c == '.' || c == '_' ||
                                                     c == '-';
                                            });
        wrong != key.end())
      return invalid_request("Invalid character found for config key: " + key);
    std::string value(trimmed(text.substr(equals + 1, end - equals - 1)));
    std::erase_if(value, [](char c) { return c == '[' || c == ']'; });
    configs[key] = std::string(trimmed(value));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return configs;
}

std::string java_number(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-Infinity" : "Infinity";
  if (value == 0) return std::signbit(value) ? "-0.0" : "0.0";
  const double size = std::fabs(value);
  const bool is_plain = size >= 1e-3 && size < 1e7;
  std::array<char, 400> digits;
  const std::to_chars_result end =
      std::to_chars(digits.data(), digits.data() + digits.size(), value,
                    is_plain ? std::chars_format::fixed : std::chars_format::scientific);
  std::string text(digits.data(), end.ptr);
  if (is_plain) return !text.contains('.') ? text + ".0" : text;
  // 1e+07 is written 1.0E7.
  const size_t e = text.find('e');
  const std::string mantissa = text.substr(0, e);
  return mantissa + (!mantissa.contains('.') ? ".0" : "") + "E" +
         std::to_string(std::stoi(text.substr(e + 1)));
}

}  // namespace quokka
