// The JSON documents of tiered storage (docs/reference/remote-format.md).
//
// A parser accepts any bytes. It returns CORRUPT_MESSAGE with the name of the bad field, or
// UNSUPPORTED_VERSION for the document of a later release. `where` names the object in errors.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "coord/remote/manifest.h"
#include "protocol/base/uuid.h"

namespace quokka {

inline constexpr int64_t kRemoteDocumentBytesMax = 4 << 20;

// Identifies a store, and the one cluster that may write to it.
struct StoreMarker {
  Uuid store_id;
  std::string cluster_id;

  bool operator==(const StoreMarker&) const = default;
};

// All that is needed to create a topic again.
struct RemoteTopic {
  std::string name;
  TopicId id;
  int32_t partitions = 0;
  int32_t replication_factor = 0;
  std::map<std::string, std::string> configs;  // the topic's overrides
  // The retention configs that the topic inherited from the broker. A cluster with shorter defaults
  // would otherwise delete the restored records.
  std::map<std::string, std::string> inherited_configs;

  bool operator==(const RemoteTopic&) const = default;
};

std::string encode_store_marker(const StoreMarker& marker);
Result<StoreMarker> parse_store_marker(std::string_view where, std::string_view text);

std::string encode_remote_topic(const RemoteTopic& topic);
Result<RemoteTopic> parse_remote_topic(std::string_view where, std::string_view text);

std::string encode_manifest(const Manifest& manifest);
Result<Manifest> parse_manifest(std::string_view where, std::string_view text);

std::string encode_manifest_page(const RemoteSegments& segments);
Result<RemoteSegments> parse_manifest_page(std::string_view where, std::string_view text);

}  // namespace quokka
