#include "broker/config/authorizer_config.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/config/broker_keys.h"

namespace quokka {
namespace {

constexpr const char* kSuperUsers = "super.users";
constexpr const char* kAllowEveryone = "allow.everyone.if.no.acl.found";

std::optional<std::string> trimmed_value(const Properties& source, const char* key) {
  const auto found = source.find(key);
  if (found == source.end()) return std::nullopt;
  return std::string(trimmed(found->second));
}

// Kafka's authorizer can have a ZooKeeper connection of its own. Here it shares the broker's.
void check_shares_zookeeper(const ConfigSources& sources, std::vector<std::string>& errors) {
  constexpr std::string_view kPrefix = "authorizer.";
  for (const auto& [name, value] : sources.fixed) {
    const bool is_url = name == "authorizer.zookeeper.url";
    if (!is_url && !name.starts_with("authorizer.zookeeper.ssl.")) continue;
    const std::string own_name = is_url ? "zookeeper.connect" : name.substr(kPrefix.size());
    const ConfigKey* const key = find_broker_key(own_name);
    if (key == nullptr || canonical_value(*key, value) == sources.effective(own_name)) continue;
    errors.push_back(name + " differs from " + own_name +
                     ", but ACLs are read over the broker's own ZooKeeper connection. Copy the "
                     "ACLs to that ZooKeeper if they are elsewhere, then remove the key");
  }
}

// Kafka applies a dynamic super.users or allow.everyone.if.no.acl.found at its next start. Quokka
// creates its authorizer before it reads dynamic configs, so a stricter one would be lost.
Status reject_stricter_dynamic_authorizer_configs(const BrokerConfig& config,
                                                  const ConfigSources& sources) {
  const auto stored = [&](const char* key) {
    const std::optional<std::string> own = trimmed_value(sources.broker, key);
    return own ? own : trimmed_value(sources.cluster_default, key);
  };
  const auto rejection = [](const std::string& key) {
    return invalid_config(key +
                          " is stricter as a dynamic config than in server.properties, and only "
                          "the file applies. Put the stricter value into server.properties");
  };
  if (const std::optional<std::string> allows = stored(kAllowEveryone))
    if (config.allow_everyone_if_no_acl_found && boolean_in(*allows) != true)
      return rejection(kAllowEveryone);
  if (const std::optional<std::string> text = stored(kSuperUsers)) {
    const auto users = parse_super_users(*text);
    if (!users || !std::ranges::includes(*users, config.super_users)) return rejection(kSuperUsers);
  }
  return {};
}

}  // namespace

std::vector<std::string> set_authorizer_config(BrokerConfig& config, const ConfigSources& sources) {
  std::vector<std::string> errors;
  const std::string name = sources.effective("authorizer.class.name").value_or("");
  config.has_authorizer = !name.empty();
  // SimpleAclAuthorizer is the name of the class before Kafka 2.4.
  if (config.has_authorizer && name != "kafka.security.authorizer.AclAuthorizer" &&
      name != "kafka.security.auth.SimpleAclAuthorizer")
    errors.push_back(
        "authorizer.class.name=" + name +
        ": classes cannot be loaded; kafka.security.authorizer.AclAuthorizer is built in");
  auto super_users = parse_super_users(trimmed_value(sources.fixed, kSuperUsers).value_or(""));
  if (super_users)
    config.super_users = *std::move(super_users);
  else
    errors.push_back(super_users.error().message);
  const std::string allows = trimmed_value(sources.fixed, kAllowEveryone).value_or("");
  if (!allows.empty() && !boolean_in(allows))
    errors.push_back(std::string(kAllowEveryone) + "=" + allows + ": it must be true or false");
  config.allow_everyone_if_no_acl_found = boolean_in(allows) == true;
  if (!config.has_authorizer) return errors;
  check_shares_zookeeper(sources, errors);
  if (const Status kept = reject_stricter_dynamic_authorizer_configs(config, sources); !kept)
    errors.push_back(kept.error().message);
  return errors;
}

Result<std::set<std::string, std::less<>>> parse_super_users(std::string_view text) {
  std::set<std::string, std::less<>> users;
  while (!text.empty()) {
    const size_t end = text.find(';');
    const std::string_view user = trimmed(text.substr(0, end));
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
    if (user.empty()) continue;
    if (user.contains(",User:"))
      return invalid_config("super.users: '" + std::string(user) +
                            "' would be one user. Put semicolons between users, not commas");
    const size_t colon = user.find(':');
    if (colon == 0 || colon == std::string_view::npos || colon + 1 == user.size())
      return invalid_config("super.users: '" + std::string(user) +
                            "' is no principal. Principals have the form User:name and stand "
                            "between semicolons");
    users.emplace(user);
  }
  return users;
}

bool is_authorizer_key(std::string_view name) {
  return name == kSuperUsers || name == kAllowEveryone;
}

}  // namespace quokka
