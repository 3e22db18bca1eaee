// Finds the topics and partitions in a store, without a cluster. The functions block.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coord/remote/stored_documents.h"

namespace quokka {

inline constexpr int32_t kCatalogPartitionsMax = 1'000'000;

struct VersionedMarker {
  StoreMarker marker;
  std::string version;
};

// A missing marker is an error, because it means that the URL is wrong.
Result<VersionedMarker> read_store_marker(ObjectStore& store);

struct TopicSelection {
  std::vector<std::string> names = {};  // empty selects all topics
  std::optional<TopicId> id = {};
};

struct CatalogTopic {
  std::string name;
  TopicId id;
  Result<RemoteTopic> document;  // The code is kMissingObject if topic.json is absent.
  // It can exceed the document's count, which only the leader of partition 0 updates.
  int32_t partitions = 0;

  TopicPartition partition(int32_t index) const { return {name, PartitionIndex(index)}; }
  std::string folder(int32_t index) const;
  bool is_untiered() const;
};

inline constexpr const char* kUntiered =
    "Its tiering was turned off, so the store no longer has its records.";

// The ids of one name are adjacent. It is an error if a selected name has no match.
Result<std::vector<CatalogTopic>> read_catalog(ObjectStore& store, const TopicSelection& selection);

// Like read_manifest, but returns kMissingObject if the partition has segments and no manifest.
Result<StoredManifest> read_required_manifest(ObjectStore& store, const std::string& folder);

// The objects in a partition's segments/ folder, by their keys.
using SegmentObjects = std::map<std::string, ListedObject>;
Result<SegmentObjects> list_segment_objects(ObjectStore& store, const std::string& folder);

// The suffixes of the indexes that the segment has.
std::vector<std::string_view> index_suffixes(const RemoteSegment& segment);

}  // namespace quokka
