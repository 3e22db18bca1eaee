#include "broker/security/audited_changes.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "broker/config/broker_keys.h"
#include "broker/config/group_overrides.h"
#include "broker/config/topic_keys.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr size_t kAuditedKeysMax = 100;
constexpr std::string_view kAuditedQuotaKeys[] = {"producer_byte_rate", "consumer_byte_rate",
                                                  "request_percentage", "controller_mutation_rate",
                                                  "connection_creation_rate"};
constexpr std::string_view kAuditedCredentialKeys[] = {"SCRAM-SHA-256", "SCRAM-SHA-512"};

enum class KeySecrecy { shown, secret, unknown };

KeySecrecy secrecy_of(znodes::ConfigType type, const std::string& name) {
  if (type == znodes::ConfigType::groups)
    return find_group_key(name) != nullptr ? KeySecrecy::shown : KeySecrecy::unknown;
  if (type == znodes::ConfigType::topics || type == znodes::ConfigType::brokers) {
    const ConfigKey* key =
        type == znodes::ConfigType::topics ? find_topic_key(name) : find_broker_key(name);
    if (key == nullptr) return KeySecrecy::unknown;
    return key->sensitive() ? KeySecrecy::secret : KeySecrecy::shown;
  }
  if (std::ranges::contains(kAuditedQuotaKeys, name)) return KeySecrecy::shown;
  return std::ranges::contains(kAuditedCredentialKeys, name) ? KeySecrecy::secret
                                                             : KeySecrecy::unknown;
}

std::string audited_value(const znodes::ConfigMap& config, const std::string& key,
                          KeySecrecy secrecy) {
  const auto found = config.find(key);
  if (found == config.end()) return "(unset)";
  const std::string& value = found->second;
  // A URL may contain a user name and a password.
  const bool has_login = value.find('@', value.find("://")) != std::string::npos;
  return secrecy == KeySecrecy::shown && !has_login ? audit_quoted(value) : "(hidden)";
}

std::set<std::string> differing_keys(const znodes::ConfigMap& before,
                                     const znodes::ConfigMap& after) {
  std::set<std::string> keys;
  for (const auto& [key, value] : before)
    if (!after.contains(key)) keys.insert(key);
  for (const auto& [key, value] : after)
    if (const auto old = before.find(key); old == before.end() || old->second != value)
      keys.insert(key);
  return keys;
}

// `name` is in the form that ZooKeeper has.
std::string audited_entity_part(const std::string& kind, const std::string& name) {
  if (name == znodes::kDefaultEntity) return "the default " + kind;
  return kind + " " + audit_quoted(znodes::desanitize(name).value_or(name));
}

std::string audited_entity(const znodes::ConfigEntity& entity) {
  if (entity.type == znodes::ConfigType::topics) return "topic " + entity.entity;
  if (entity.type == znodes::ConfigType::brokers)
    return entity.entity == znodes::kDefaultEntity ? "all brokers" : "broker " + entity.entity;
  if (entity.type == znodes::ConfigType::groups) return audited_entity_part("group", entity.entity);
  if (entity.type == znodes::ConfigType::ips) return audited_entity_part("IP", entity.entity);
  if (entity.type == znodes::ConfigType::clients)
    return audited_entity_part("client id", entity.entity);
  return audited_entity_part("user", entity.entity) +
         (entity.client ? " with " + audited_entity_part("client id", *entity.client) : "");
}

std::string_view audited_subject(znodes::ConfigType type, const std::set<std::string>& keys) {
  if (type == znodes::ConfigType::topics || type == znodes::ConfigType::brokers ||
      type == znodes::ConfigType::groups)
    return "Config";
  const auto are_all = [&](KeySecrecy secrecy) {
    return std::ranges::all_of(
        keys, [&](const std::string& key) { return secrecy_of(type, key) == secrecy; });
  };
  if (are_all(KeySecrecy::shown)) return "Quota";
  return are_all(KeySecrecy::secret) ? "SCRAM credential" : "Config";
}

}  // namespace

Requester requester_of(Call& call) {
  return {call.peer().principal, call.peer().address, std::string(call.client_id())};
}

std::string config_differences(znodes::ConfigType type, const znodes::ConfigMap& before,
                               const znodes::ConfigMap& after) {
  const std::set<std::string> differing = differing_keys(before, after);
  // Unknown keys come last, so that a client cannot push a real change off the end of the list.
  std::vector<std::string> keys(differing.begin(), differing.end());
  std::stable_partition(keys.begin(), keys.end(), [type](const std::string& key) {
    return secrecy_of(type, key) != KeySecrecy::unknown;
  });
  std::vector<std::string> parts;
  for (const std::string& key : keys) {
    if (parts.size() == kAuditedKeysMax) {
      parts.push_back(fmt::format("and {} more keys", keys.size() - kAuditedKeysMax));
      break;
    }
    const KeySecrecy secrecy = secrecy_of(type, key);
    // A client chooses the listener prefix of a known key, too.
    const bool is_plain = secrecy != KeySecrecy::unknown && !key.starts_with("listener.name.");
    parts.push_back(fmt::format("{} from {} to {}", is_plain ? key : audit_quoted(key),
                                audited_value(before, key, secrecy),
                                audited_value(after, key, secrecy)));
  }
  return joined(parts, ", ");
}

std::optional<std::string> describe_config_change(const znodes::ConfigEntity& entity,
                                                  const znodes::ConfigMap& before,
                                                  const znodes::ConfigMap& after) {
  if (before == after) return std::nullopt;
  return fmt::format("{} of {} changed: {}",
                     audited_subject(entity.type, differing_keys(before, after)),
                     audited_entity(entity), config_differences(entity.type, before, after));
}

void change_config_for(const Requester& requester, ZookeeperSession& session,
                       const znodes::ConfigEntity& entity, ConfigEdit edit, bool check_only,
                       Function<void(Status)> done, const ConfigChangeOptions& options) {
  if (check_only)
    return change_config(session, entity, std::move(edit), true, std::move(done), options);
  const auto change = std::make_shared<std::optional<std::string>>();
  auto recording_edit = [entity, change,
                         edit = std::move(edit)](const Result<znodes::ConfigMap>& now) mutable {
    Result<znodes::ConfigMap> wanted = edit(now);
    if (!wanted) return wanted;
    // If the response to the write is lost, the edit runs again and finds nothing to change. The
    // description of the earlier attempt then stays.
    if (auto described = describe_config_change(entity, now ? *now : znodes::ConfigMap(), *wanted))
      *change = std::move(described);
    return wanted;
  };
  change_config(
      session, entity, std::move(recording_edit), false,
      [requester, change, done = std::move(done)](Status status) mutable {
        if (status && *change) audit_request(**change, requester);
        done(std::move(status));
      },
      options);
}

std::vector<std::string> describe_acl_changes(const ResourcePattern& resource,
                                              const std::vector<AccessRule>& before,
                                              const std::vector<AccessRule>& after) {
  std::vector<std::string> changes;
  const auto add_missing = [&](std::string_view event, const std::set<AccessRule>& acls,
                               const std::set<AccessRule>& others) {
    for (const AccessRule& acl : acls) {
      if (others.contains(acl)) continue;
      changes.push_back(fmt::format(
          "ACL {}: {} {} for {} from host {} on {}:{}:{}", event, name(acl.permission),
          name(acl.operation), audit_quoted(acl.principal), audit_quoted(acl.host),
          name(resource.type), resource.kind == PatternKind::prefixed ? "PREFIXED" : "LITERAL",
          audit_quoted(resource.name)));
    }
  };
  const std::set<AccessRule> old_acls(before.begin(), before.end());
  const std::set<AccessRule> new_acls(after.begin(), after.end());
  add_missing("removed", old_acls, new_acls);
  add_missing("added", new_acls, old_acls);
  return changes;
}

}  // namespace quokka
