#include "broker/quota/quota_entity.h"

#include <arpa/inet.h>

#include <cmath>
#include <limits>

#include "protocol/base/java_real.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

struct QuotaKey {
  std::string_view name;
  bool of_ip;
  std::string_view whole_numbers;  // Kafka's name of the integer type; "" for a double
  double largest;
};
constexpr QuotaKey kQuotaKeys[] = {
    {"producer_byte_rate", false, "LONG", 9.2e18},
    {"consumer_byte_rate", false, "LONG", 9.2e18},
    {"request_percentage", false, "", 0},
    {"controller_mutation_rate", false, "", 0},
    {"connection_creation_rate", true, "INT", std::numeric_limits<int32_t>::max()}};

const QuotaKey* find_key(std::string_view name) {
  for (const QuotaKey& key : kQuotaKeys)
    if (key.name == name) return &key;
  return nullptr;
}

bool is_address(const std::string& text) {
  in6_addr parsed{};
  return inet_pton(AF_INET, text.c_str(), &parsed) == 1 ||
         inet_pton(AF_INET6, text.c_str(), &parsed) == 1;
}

std::string znode_name(const std::optional<std::string>& name) {
  return name ? znodes::sanitize(*name) : std::string(znodes::kDefaultEntity);
}

// Formats the value as Kafka stores it. Returns nullopt if it is invalid for the key.
std::optional<std::string> stored_text(const QuotaKey& key, double value) {
  if (key.whole_numbers.empty()) return java_real(value);
  if (!(value >= 0 && value <= key.largest) || std::abs(std::round(value) - value) > 1e-6)
    return std::nullopt;
  return std::to_string(static_cast<int64_t>(std::round(value)));
}

}  // namespace

Result<znodes::ConfigEntity> znode_of(const QuotaEntity& entity) {
  if (entity.empty()) return invalid_request("Invalid empty client quota entity");
  for (const auto& [type, name] : entity) {
    if (type != kQuotaUser && type != kQuotaClientId && type != kQuotaIp)
      return invalid_request("Unhandled client quota entity type: " + type);
    if (name && name->empty()) return invalid_request("Empty " + type + " not supported");
  }
  const auto user = entity.find(kQuotaUser), client = entity.find(kQuotaClientId),
             ip = entity.find(kQuotaIp);
  if (ip != entity.end()) {
    if (entity.size() > 1)
      return invalid_request(
          "Invalid quota entity combination, IP entity should not be used with user/client ID "
          "entity.");
    if (ip->second && !is_address(*ip->second))
      return invalid_request(*ip->second + " is no IP address; names of hosts are not looked up");
    return znodes::ConfigEntity{znodes::ConfigType::ips, znode_name(ip->second), std::nullopt};
  }
  if (user == entity.end())
    return znodes::ConfigEntity{znodes::ConfigType::clients, znode_name(client->second),
                                std::nullopt};
  std::optional<std::string> of_client;
  if (client != entity.end()) of_client = znode_name(client->second);
  return znodes::ConfigEntity{znodes::ConfigType::users, znode_name(user->second),
                              std::move(of_client)};
}

std::optional<QuotaEntity> quota_entity(const znodes::ConfigEntity& znode) {
  QuotaEntity entity;
  const auto add = [&](std::string_view type, const std::string& text) {
    std::optional<std::string> name;
    if (text != znodes::kDefaultEntity) {
      name = znodes::desanitize(text);
      if (!name) return false;
    }
    entity.emplace(type, std::move(name));
    return true;
  };
  switch (znode.type) {
    case znodes::ConfigType::users:
      if (!add(kQuotaUser, znode.entity) || (znode.client && !add(kQuotaClientId, *znode.client)))
        return std::nullopt;
      return entity;
    case znodes::ConfigType::clients:
      return add(kQuotaClientId, znode.entity) ? std::optional(entity) : std::nullopt;
    case znodes::ConfigType::ips:
      return add(kQuotaIp, znode.entity) ? std::optional(entity) : std::nullopt;
    default:
      return std::nullopt;
  }
}

Quotas quotas_in(const znodes::ConfigMap& settings) {
  Quotas quotas;
  for (const auto& [name, text] : settings)
    if (find_key(name) != nullptr)
      if (const std::optional<double> value = parse_java_real(text)) quotas[name] = *value;
  return quotas;
}

Result<znodes::ConfigMap> apply_quota_changes(const QuotaEntity& entity, znodes::ConfigMap settings,
                                              const std::vector<QuotaChange>& changes) {
  for (const QuotaChange& change : changes) {
    if (!change.value) {
      settings.erase(change.key);
      continue;
    }
    const QuotaKey* key = find_key(change.key);
    if (key == nullptr || key->of_ip != entity.contains(kQuotaIp))
      return invalid_request("Invalid configuration key " + change.key);
    const std::optional<std::string> text = stored_text(*key, *change.value);
    if (!text)
      return invalid_request("Configuration " + change.key + " must be a " +
                             std::string(key->whole_numbers) + " value");
    if (key->of_ip && *text == "0" && !entity.find(kQuotaIp)->second)
      return invalid_request("Configuration " + change.key +
                             " must be at least 1 for the default entity: with 0 nobody could "
                             "connect to change it again. For a single address, 0 refuses it");
    settings[change.key] = *text;
  }
  return settings;
}

}  // namespace quokka
