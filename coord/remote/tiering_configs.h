// Tells which topic configs belong to tiered storage, and what those of a topic.json mean.
#pragma once

#include <string_view>

#include "coord/remote/documents.h"
#include "protocol/base/properties.h"
#include "protocol/base/text_parts.h"

namespace quokka {

inline bool is_tiering_key(std::string_view key) {
  return key.starts_with("remote.") || key.starts_with("local.retention.") ||
         key.starts_with("quokka.remote.");
}

// True if tiering was turned off and the remote records were deleted, as after a recall.
inline bool was_untiered(const RemoteTopic& topic) {
  const auto is_set = [&](const char* key) {
    const auto found = topic.configs.find(key);
    return found != topic.configs.end() && boolean_in(trimmed(found->second)).value_or(false);
  };
  return is_set("remote.log.delete.on.disable") && !is_set("remote.storage.enable");
}

}  // namespace quokka
