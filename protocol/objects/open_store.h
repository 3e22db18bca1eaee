// Creates the object store that a broker's or a tool's configs describe.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/time.h"
#include "protocol/objects/object_store.h"

namespace quokka {

inline constexpr std::string_view kStoreKeyPrefix = "quokka.remote.storage.";
inline constexpr const char* kStoreUrlKey = "quokka.remote.storage.url";

// The configs that are set and begin with kStoreKeyPrefix, by their full names.
using StoreConfigs = std::map<std::string, std::string>;

// How long a call of any store may make no progress.
Result<Duration> store_timeout_in(const StoreConfigs& configs);

// Checks the configs and sends no request. An error is INVALID_CONFIG and names the key.
Result<std::shared_ptr<ObjectStore>> open_object_store(const StoreConfigs& configs);

}  // namespace quokka
