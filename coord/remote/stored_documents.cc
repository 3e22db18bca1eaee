#include "coord/remote/stored_documents.h"

#include "coord/remote/layout.h"
#include "protocol/base/crc32c.h"

namespace quokka {
namespace {

constexpr int64_t kRemoteIndexBytesMax = 512 << 20;

Result<std::string> read_listed(ObjectStore& store, const std::string& key, int64_t bytes_max) {
  auto object = store.get(key, bytes_max);
  if (!object) return object.error();
  if (!*object) return missing_object(store, key);
  return std::move((*object)->content);
}

}  // namespace

std::string object_url(const ObjectStore& store, const std::string& key) {
  return store.url() + (store.url().ends_with('/') ? "" : "/") + key;
}

Error missing_object(const ObjectStore& store, const std::string& key) {
  return {kMissingObject, object_url(store, key) + " is missing"};
}

Result<StoredManifest> read_manifest(ObjectStore& store, const std::string& folder) {
  const std::string key = remote_layout::manifest_key(folder);
  const auto object = store.get(key, kRemoteDocumentBytesMax);
  if (!object) return object.error();
  if (!*object) return StoredManifest();
  Result<Manifest> manifest = parse_manifest(object_url(store, key), (*object)->content);
  if (!manifest) return manifest.error();
  return StoredManifest{*std::move(manifest), (*object)->version};
}

Result<Manifest> read_superseded_manifest(ObjectStore& store, const std::string& folder,
                                          const RemoteName& name) {
  const std::string key = remote_layout::object_key(folder, name, remote_layout::kSuperseded);
  const Result<std::string> text = read_listed(store, key, kRemoteDocumentBytesMax);
  if (!text) return text.error();
  return parse_manifest(object_url(store, key), *text);
}

Result<std::shared_ptr<const RemoteSegments>> read_manifest_page(ObjectStore& store,
                                                                 const std::string& folder,
                                                                 const RemoteName& name) {
  const std::string key = remote_layout::object_key(folder, name, remote_layout::kPage);
  const Result<std::string> text = read_listed(store, key, kRemoteDocumentBytesMax);
  if (!text) return text.error();
  Result<RemoteSegments> page = parse_manifest_page(object_url(store, key), *text);
  if (!page) return page.error();
  if (page->empty() || page->front().name.base != name.base || page->back().end != name.end) {
    return Error{ErrorCode::CORRUPT_MESSAGE,
                 object_url(store, key) + " does not list the offsets that its name has"};
  }
  return std::make_shared<const RemoteSegments>(*std::move(page));
}

Result<std::string> read_remote_index(ObjectStore& store, const std::string& folder,
                                      const RemoteSegment& segment, std::string_view suffix) {
  uint32_t expected = segment.checksums.index;
  if (suffix == remote_layout::kTimeIndex) expected = segment.checksums.time_index;
  if (suffix == remote_layout::kTxnIndex) {
    if (segment.aborted_transactions == 0) return std::string();
    expected = segment.checksums.txn_index;
  }
  const std::string key = remote_layout::object_key(folder, segment.name, suffix);
  Result<std::string> content = read_listed(store, key, kRemoteIndexBytesMax);
  if (content && crc32c(bytes_of(*content)) != expected)
    return Error{ErrorCode::CORRUPT_MESSAGE, object_url(store, key) + " has a wrong checksum"};
  return content;
}

}  // namespace quokka
