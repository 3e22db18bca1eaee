#include "broker/config/provided_values.h"

#include <algorithm>
#include <utility>

#include "broker/config/authorizer_config.h"
#include "broker/config/broker_keys.h"
#include "broker/config/listener_keys.h"
#include "protocol/base/secret_text.h"

namespace quokka {
namespace {

using ProviderOutcome = ResolvedValue::Outcome;

// An unresolved reference stays in the value as text. In these keys, that would be a guessable
// password or would admit other clients.
bool is_protective(const std::string& name, const ConfigKey* key) {
  if (key == nullptr) return is_authorizer_key(name);
  return is_security_key(name) || key->sensitive() || name.starts_with("zookeeper.ssl.") ||
         name.starts_with("password.encoder.") || name.starts_with("quokka.admin.") ||
         name == "authorizer.class.name";
}

// In these keys, an unresolved reference would start the broker without its data or its clients.
bool names_a_place(const std::string& name) {
  return name == "log.dirs" || name == "log.dir" || name == "zookeeper.connect" ||
         name.ends_with("listeners") || name.ends_with(".listener.name") ||
         name == "listener.security.protocol.map";
}

// The message shows the reference, because a wrong reference may resolve to a secret.
Status check_provided_value(const ConfigKey& key, const std::string& written,
                            const std::string& value) {
  const Status valid = check_value(key, value);
  if (valid) return {};
  const std::string allowed = key.allowed.str();
  const bool is_number = key.type == ConfigType::int16 || key.type == ConfigType::int32 ||
                         key.type == ConfigType::int64 || key.type == ConfigType::real;
  const std::string kind = is_number                         ? "a number"
                           : key.type == ConfigType::boolean ? "true or false"
                                                             : "valid";
  return invalid_config("Invalid value " + written + " for configuration " + key.name +
                        ": the provider's value must be " + kind +
                        (allowed.empty() ? "" : ", " + allowed));
}

}  // namespace

ProvidedValues resolve_given_values(Properties& values) {
  ProvidedValues provided;
  ConfigProviders providers(values);
  for (const auto& [key, text] : providers.errors())
    provided.problems.push_back(config_error(key, text));
  for (const auto& [key, text] : providers.warnings())
    provided.problems.push_back(config_warning(key, text));
  std::set<std::string> failures;
  for (auto& [name, value] : values) {
    if (is_provider_key(name) || !has_provider_reference(value)) continue;
    ResolvedValue resolved = providers.resolve(value);
    provided.written[name] = std::exchange(value, std::move(resolved.value));
    if (resolved.outcome == ProviderOutcome::resolved) continue;
    const ConfigKey* const key = find_broker_key(name);
    const std::string message = without_secret(name) + ": " + resolved.reason;
    const bool is_error = resolved.outcome >= ProviderOutcome::failed || is_protective(name, key) ||
                          (key != nullptr && !check_value(*key, value)) ||
                          (resolved.outcome == ProviderOutcome::missing && names_a_place(name));
    if (!is_error) {
      if (key != nullptr)
        provided.problems.push_back(config_warning(name, message + ". It is taken as written"));
      continue;
    }
    provided.rejected.insert(name);
    // One unreadable file causes one error, however many values it should have provided.
    const bool is_repeated =
        resolved.outcome == ProviderOutcome::failed &&
        !failures.insert(resolved.reason.substr(resolved.reason.find('}') + 1)).second;
    if (!is_repeated && resolved.outcome != ProviderOutcome::invalid_provider)
      provided.problems.push_back(config_error(name, message));
  }
  for (const auto& [name, written] : provided.written) {
    const ConfigKey* const key = find_broker_key(name);
    if (key == nullptr || provided.rejected.contains(name)) continue;
    if (const Status valid = check_provided_value(*key, written, values.at(name)); !valid) {
      provided.problems.push_back(config_error(name, valid.error().message));
      provided.rejected.insert(name);
    }
  }
  return provided;
}

bool repeats_declaration(const Properties& file, const std::string& name,
                         const std::string& value) {
  const auto declared = file.find(name);
  if (!is_provider_key(name) || declared == file.end()) return false;
  if (name != "config.providers") return trimmed(declared->second) == trimmed(value);
  const std::vector<std::string_view> known = between_commas(declared->second);
  return std::ranges::all_of(between_commas(value), [&](std::string_view each) {
    return std::ranges::contains(known, each);
  });
}

Result<std::string> resolve_stored_value(ConfigProviders& providers, const std::string& name,
                                         const std::string& value, bool is_cluster_default) {
  const ConfigKey* const key = find_broker_key(name);
  if (key == nullptr || !has_provider_reference(value)) return value;
  const bool is_text = key->type == ConfigType::text || key->type == ConfigType::list ||
                       key->type == ConfigType::class_name || key->sensitive();
  if (is_cluster_default && is_text)
    return invalid_config(
        "a cluster default may refer to a config provider only for a number or a boolean");
  ResolvedValue resolved = providers.resolve(value);
  if (resolved.outcome == ProviderOutcome::undeclared)
    return invalid_config(resolved.reason + " in server.properties");
  if (resolved.outcome != ProviderOutcome::resolved) return invalid_config(resolved.reason);
  if (const Status valid = check_provided_value(*key, value, resolved.value); !valid)
    return valid.error();
  return std::move(resolved.value);
}

Status resolve_requested_values(const Properties& file, Properties& wanted) {
  std::erase_if(
      wanted, [&](const auto& each) { return repeats_declaration(file, each.first, each.second); });
  std::optional<ConfigProviders> providers;
  for (auto& [name, value] : wanted) {
    const ConfigKey* const key = find_broker_key(name);
    if (key == nullptr || !has_provider_reference(value)) continue;
    const std::string_view own = key->name;
    if (own != "ssl.keystore.password" && own != "ssl.key.password" &&
        own != "ssl.truststore.password")
      return invalid_request(
          name +
          " refers to a config provider. A request may do that only for the passwords of keystores "
          "and truststores. Send the value itself, or put the reference into server.properties");
    if (!providers) providers.emplace(file);
    ResolvedValue resolved = providers->resolve(value);
    // The reason would tell the client which files and variables exist.
    if (resolved.outcome != ProviderOutcome::resolved)
      return invalid_request(name +
                             " has a reference that the config providers of server.properties "
                             "cannot resolve");
    value = std::move(resolved.value);
  }
  return {};
}

}  // namespace quokka
