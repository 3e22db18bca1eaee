// The keys of tiered storage in the object store, and its znodes.
//
//   store.json
//   topics/<topic>/<topic id>/topic.json
//   topics/<topic>/<topic id>/<partition>/manifest.json
//   topics/<topic>/<topic id>/<partition>/segments/<name><suffix>
//
//   name := base_offset:20 digits '-' end_offset:20 digits '-' leader_epoch '-' nonce:16 hex digits
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "coord/remote/manifest.h"
#include "protocol/base/uuid.h"

namespace quokka::remote_layout {

inline constexpr const char* kMarkerKey = "store.json";
inline constexpr const char* kTopicsFolder = "topics/";

inline constexpr std::string_view kLog = ".log", kIndex = ".index", kTimeIndex = ".timeindex",
                                  kTxnIndex = ".txnindex", kPage = ".page.json",
                                  kSuperseded = ".superseded.json";

// It holds a copy of the identity marker of the cluster's store.
inline constexpr std::string_view kStoreZnode = "/cluster/quokka_remote_store";
// It has a child for each deleted topic whose objects may still exist. The child's name is the
// topic id, and its data is the topic's name.
inline constexpr std::string_view kDeletedTopicsZnode = "/cluster/quokka_remote_deletions";

std::string topic_folder(std::string_view topic, const TopicId& id);
std::string topic_key(std::string_view topic, const TopicId& id);
std::string partition_folder(const TopicPartition& partition, const TopicId& id);

// `folder` is that of a partition.
std::string manifest_key(const std::string& folder);
std::string segments_folder(const std::string& folder);
std::string object_key(const std::string& folder, const RemoteName& name, std::string_view suffix);
// Sorts before the keys of all objects whose base offset is at least `base`, and after all others.
std::string key_before(const std::string& folder, Offset base);

std::string name_text(const RemoteName& name);
// Takes a name or a whole key. Returns nullopt for an object that Quokka did not write.
std::optional<RemoteName> parse_name(std::string_view key);

}  // namespace quokka::remote_layout
