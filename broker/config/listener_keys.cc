#include "broker/config/listener_keys.h"

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/predicate.hpp>

#include "broker/config/broker_keys.h"

namespace quokka {
namespace {

// Whether `ours`, which Kafka would ignore, admits no client that `kafkas` keeps out.
bool may_override(const ConfigKey& key, const std::string& ours, const std::string& kafkas) {
  const std::string_view name = key.name;
  if (ours == kafkas || name.starts_with("ssl.keystore.") || name == "ssl.key.password" ||
      name.ends_with(".type"))
    return true;
  if (key.effect.kind == KeyEffect::Kind::built_in_only)
    return key.default_value != nullptr && kafkas == key.default_value;
  if (name == "sasl.server.max.receive.size") return true;
  if (name == "ssl.client.auth") return ours == "required" || kafkas == "none";
  // Other values of these keys are stricter than the default. The default mechanism, GSSAPI, does
  // not work without further configs.
  constexpr std::string_view kOpenByDefault[] = {"ssl.enabled.protocols", "ssl.cipher.suites",
                                                 "connections.max.reauth.ms",
                                                 "sasl.enabled.mechanisms"};
  return std::ranges::find(kOpenByDefault, name) != std::end(kOpenByDefault) &&
         kafkas == key.default_value;
}

}  // namespace

ListenerKeys::ListenerKeys(const ConfigSources& sources, std::string_view listener)
    : sources_(sources), listener_(boost::to_lower_copy(std::string(listener))) {}

std::string ListenerKeys::name_of(const std::string& key, std::string_view mechanism) const {
  if (listener_.empty()) return key;
  const std::string of_mechanism = boost::to_lower_copy(std::string(mechanism));
  return "listener.name." + listener_ + "." + (mechanism.empty() ? "" : of_mechanism + ".") + key;
}

std::optional<ListenerKeys::Setting> ListenerKeys::first_of(const std::vector<std::string>& names,
                                                            bool in_any_case) const {
  for (const std::string& wanted : names)
    for (const Properties* source : {&sources_.broker, &sources_.cluster_default, &sources_.fixed})
      for (const auto& [name, value] : *source)
        if (name == wanted ||
            (in_any_case && name.size() == wanted.size() && boost::iequals(name, wanted) &&
             find_broker_key(name) == find_broker_key(wanted)))
          return Setting{name, value};
  return std::nullopt;
}

std::string ListenerKeys::given_name(const std::string& key, std::string_view mechanism) const {
  const std::optional<Setting> given = first_of({name_of(key, mechanism), name_of(key)}, true);
  return given ? given->name : key;
}

std::optional<std::string> ListenerKeys::choose(const std::string& key,
                                                const std::vector<std::string>& names,
                                                std::optional<std::string> unprefixed) {
  const std::optional<Setting> given = listener_.empty() ? std::nullopt : first_of(names, true);
  if (!given) return unprefixed;
  const ConfigKey* const declared = find_broker_key(key);
  if (declared == nullptr) return std::string(trimmed(given->value));
  const std::string value = canonical_value(*declared, given->value);
  const std::optional<Setting> exact = first_of(names, false);
  const std::optional<std::string> kafkas =
      exact ? std::optional(canonical_value(*declared, exact->value)) : std::move(unprefixed);
  if (kafkas && !may_override(*declared, value, *kafkas))
    fail(invalid_config(given->name +
                        " has capital letters in its prefix, so Kafka ignores it and uses another "
                        "value. Write the prefix, or the name of the JAAS section's listener, in "
                        "lower case to apply it, or remove it"));
  return value;
}

std::optional<std::string> ListenerKeys::find(const std::string& key, std::string_view mechanism) {
  std::vector<std::string> names = {name_of(key, mechanism)};
  if (!mechanism.empty()) names.push_back(name_of(key));
  return choose(key, names, sources_.effective(key));
}

std::optional<std::string> ListenerKeys::find_prefixed(const std::string& key,
                                                       std::string_view mechanism) {
  // The KafkaServer section of a JAAS file is stored under the listener name "*".
  const std::string of_any_listener = ListenerKeys(sources_, "*").name_of(key, mechanism);
  return choose(key, {name_of(key, mechanism), of_any_listener}, std::nullopt);
}

std::string ListenerKeys::text(const std::string& key, std::string_view mechanism) {
  return find(key, mechanism).value_or("");
}

int64_t ListenerKeys::integer(const std::string& key, std::string_view mechanism) {
  return integer_in(text(key, mechanism));
}

std::vector<std::string> ListenerKeys::list(const std::string& key, std::string_view mechanism) {
  const std::string all = text(key, mechanism);
  const std::vector<std::string_view> parts = between_commas(all);
  return {parts.begin(), parts.end()};
}

void ListenerKeys::fail(Error error) {
  if (status_) status_ = std::move(error);
}

bool is_security_key(std::string_view name) {
  if (name.starts_with("config.providers")) return true;
  const ConfigKey* const key = find_broker_key(name);
  const std::string_view own = key == nullptr ? "" : key->name;
  return own.starts_with("ssl.") || own.starts_with("sasl.") || own == "security.providers" ||
         own == "principal.builder.class" || own == "connections.max.reauth.ms";
}

}  // namespace quokka
