#include "tools/commands/remote/store_catalog.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "coord/remote/layout.h"
#include "coord/remote/tiering_configs.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

Result<std::set<std::string>> subfolders(ObjectStore& store, const std::string& folder) {
  std::set<std::string> names;
  const Status listed = store.list({folder}, [&](const ListedObject& object) {
    if (object.is_folder())
      names.insert(object.key.substr(folder.size(), object.key.size() - folder.size() - 1));
    return true;
  });
  if (!listed) return listed.error();
  return names;
}

// Appends the topic unless its folder is empty.
Status add_topic(ObjectStore& store, const std::string& name, const TopicId& id,
                 std::vector<CatalogTopic>& topics) {
  const auto folders = subfolders(store, remote_layout::topic_folder(name, id));
  if (!folders) return folders.error();
  const std::string key = remote_layout::topic_key(name, id), url = object_url(store, key);
  const auto object = store.get(key, kRemoteDocumentBytesMax);
  if (!object) return object.error();
  CatalogTopic topic{name, id, missing_object(store, key)};
  if (*object) topic.document = parse_remote_topic(url, (*object)->content);
  if (topic.document && (topic.document->name != name || topic.document->id != id))
    topic.document = Error{ErrorCode::CORRUPT_MESSAGE, url + " describes another topic"};
  if (topic.document) topic.partitions = topic.document->partitions;
  for (const std::string& folder : *folders) {
    const int32_t index = number_in<int32_t>(folder).value_or(-1);
    if (index < kCatalogPartitionsMax) topic.partitions = std::max(topic.partitions, index + 1);
  }
  if (*object || topic.partitions > 0) topics.push_back(std::move(topic));
  return {};
}

}  // namespace

Result<VersionedMarker> read_store_marker(ObjectStore& store) {
  const std::string url = object_url(store, remote_layout::kMarkerKey);
  const auto object = store.get(remote_layout::kMarkerKey, kRemoteDocumentBytesMax);
  if (!object) return object.error();
  if (!*object) return Error{kMissingObject, url + " is missing, so no cluster has used this URL"};
  const Result<StoreMarker> marker = parse_store_marker(url, (*object)->content);
  if (!marker) return marker.error();
  return VersionedMarker{*marker, (*object)->version};
}

bool CatalogTopic::is_untiered() const { return document && was_untiered(*document); }

std::string CatalogTopic::folder(int32_t index) const {
  return remote_layout::partition_folder(partition(index), id);
}

Result<std::vector<CatalogTopic>> read_catalog(ObjectStore& store,
                                               const TopicSelection& selection) {
  Result<std::set<std::string>> names = std::set(selection.names.begin(), selection.names.end());
  if (selection.names.empty()) names = subfolders(store, remote_layout::kTopicsFolder);
  if (!names) return names.error();
  std::vector<CatalogTopic> topics;
  for (const std::string& name : *names) {
    if (!is_valid_topic_name(name)) continue;
    const auto folders = subfolders(store, remote_layout::kTopicsFolder + name + "/");
    if (!folders) return folders.error();
    for (const std::string& folder : *folders) {
      const std::optional<TopicId> id = TopicId::parse(folder);
      if (!id || (selection.id && id != selection.id)) continue;
      if (const Status added = add_topic(store, name, *id, topics); !added) return added.error();
    }
  }
  for (const std::string& name : selection.names) {
    if (std::ranges::contains(topics, name, &CatalogTopic::name)) continue;
    return Error{
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        fmt::format("{} has no topic {}{}. quokka remote list shows all its topics", store.url(),
                    name, selection.id ? " with the id " + selection.id->str() : "")};
  }
  return topics;
}

Result<StoredManifest> read_required_manifest(ObjectStore& store, const std::string& folder) {
  Result<StoredManifest> stored = read_manifest(store, folder);
  if (!stored || stored->exists()) return stored;
  bool has_segments = false;
  const Status listed =
      store.list({remote_layout::segments_folder(folder)}, [&](const ListedObject& object) {
        has_segments = remote_layout::parse_name(object.key).has_value();
        return !has_segments;
      });
  if (!listed) return listed.error();
  if (!has_segments) return stored;
  // A new leader may have written both since the first read.
  stored = read_manifest(store, folder);
  if (!stored || stored->exists()) return stored;
  return missing_object(store, remote_layout::manifest_key(folder));
}

Result<SegmentObjects> list_segment_objects(ObjectStore& store, const std::string& folder) {
  SegmentObjects objects;
  const Status listed =
      store.list({remote_layout::segments_folder(folder)}, [&](const ListedObject& object) {
        if (!object.is_folder()) objects.emplace(object.key, object);
        return true;
      });
  if (!listed) return listed.error();
  return objects;
}

std::vector<std::string_view> index_suffixes(const RemoteSegment& segment) {
  std::vector<std::string_view> suffixes{remote_layout::kIndex, remote_layout::kTimeIndex};
  if (segment.aborted_transactions > 0) suffixes.push_back(remote_layout::kTxnIndex);
  return suffixes;
}

}  // namespace quokka
