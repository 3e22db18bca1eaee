// Converts quota entities between their form in the admin API (KIP-546) and their form in
// ZooKeeper. An entity is a user, a client id, a user with a client id, or an IP address.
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

// Maps each entity type to a name. nullopt selects the default entity of that type.
using QuotaEntity = std::map<std::string, std::optional<std::string>, std::less<>>;
// Maps a quota key, such as producer_byte_rate, to its value.
using Quotas = std::map<std::string, double, std::less<>>;

// Fails with INVALID_REQUEST if the entity is not valid.
Result<znodes::ConfigEntity> znode_of(const QuotaEntity& entity);
// Returns nullopt if the znode is not a quota entity or its name cannot be decoded.
std::optional<QuotaEntity> quota_entity(const znodes::ConfigEntity& znode);

// Extracts the quotas from an entity's configs. Values that are not numbers are skipped.
Quotas quotas_in(const znodes::ConfigMap& settings);

struct QuotaChange {
  std::string key;
  std::optional<double> value;  // nullopt removes it
};
// Applies the changes in order. Fails with INVALID_REQUEST if a key does not apply to this type of
// entity, or if a value is invalid for its key.
Result<znodes::ConfigMap> apply_quota_changes(const QuotaEntity& entity, znodes::ConfigMap settings,
                                              const std::vector<QuotaChange>& changes);

}  // namespace quokka
