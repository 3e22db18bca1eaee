// Quotas as clients name them and as ZooKeeper holds them: of users, client ids, both together, and
// ip addresses (KIP-546).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coord/znodes/config.h"
#include "protocol/base/result.h"

namespace quokka {

inline constexpr std::string_view kQuotaUser = "user", kQuotaClientId = "client-id",
                                  kQuotaIp = "ip";

// By type. Without a name it is the default for all that have no quota of their own.
using QuotaEntity = std::map<std::string, std::optional<std::string>, std::less<>>;
// By key: producer_byte_rate.
using Quotas = std::map<std::string, double, std::less<>>;

// INVALID_REQUEST for what is no entity.
Result<znodes::ConfigEntity> znode_of(const QuotaEntity& entity);
// nullopt for settings of something else, and names that cannot be decoded.
std::optional<QuotaEntity> quota_entity(const znodes::ConfigEntity& znode);

// Those among the settings of an entity. What is no number is left out.
Quotas quotas_in(const znodes::ConfigMap& settings);

struct QuotaChange {
  std::string key;
  std::optional<double> value;  // nullopt removes it
};
// In order. INVALID_REQUEST for a key that such an entity has not, and a value that the key cannot
// have.
Result<znodes::ConfigMap> apply_quota_changes(const QuotaEntity& entity, znodes::ConfigMap settings,
                                              const std::vector<QuotaChange>& changes);

}  // namespace quokka
