// Validates the configs that a group sets, and merges them with the broker's defaults.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/broker_config.h"
#include "broker/config/config_key.h"
#include "broker/config/group_config.h"

namespace quokka {

std::span<const ConfigKey> group_keys();  // in alphabetical order
// nullptr if there is no such key.
const ConfigKey* find_group_key(std::string_view name);

// Returns INVALID_CONFIG unless a group may have these overrides.
Status check_group_overrides(const Properties& overrides, const BrokerConfig& broker);

// Returns the overrides that are in force on this broker, in canonical form. Another broker may
// have stored them, so invalid ones are dropped, and numbers are limited to this broker's bounds.
// `remarks` receives a clause for each override that is not in force as it was given.
Properties usable_group_overrides(const Properties& overrides, const BrokerConfig& broker,
                                  std::vector<std::string>* remarks = nullptr);

// `usable` comes from usable_group_overrides().
GroupConfig make_group_config(const Properties& usable, const BrokerConfig& broker);

}  // namespace quokka
