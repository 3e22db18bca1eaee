// Reads the documents and indexes of tiered storage from an object store. The functions block.
// `folder` is the folder of a partition.
#pragma once

#include <optional>
#include <string>

#include "coord/remote/documents.h"
#include "protocol/objects/object_store.h"

namespace quokka {

// The code of the error for an object that a manifest lists, but that does not exist. Retention may
// have deleted it after the manifest was read.
inline constexpr ErrorCode kMissingObject = ErrorCode::RESOURCE_NOT_FOUND;

std::string object_url(const ObjectStore& store, const std::string& key);
Error missing_object(const ObjectStore& store, const std::string& key);

struct StoredManifest {
  Manifest manifest;
  std::string version;  // for ObjectStore::put_if; empty if the partition has no manifest

  bool exists() const { return !version.empty(); }
};

Result<StoredManifest> read_manifest(ObjectStore& store, const std::string& folder);
Result<Manifest> read_superseded_manifest(ObjectStore& store, const std::string& folder,
                                          const RemoteName& name);
Result<std::shared_ptr<const RemoteSegments>> read_manifest_page(ObjectStore& store,
                                                                 const std::string& folder,
                                                                 const RemoteName& name);
// Reads one of the three indexes and verifies its checksum. The transaction index of a segment
// without aborted transactions is empty, and costs no request.
Result<std::string> read_remote_index(ObjectStore& store, const std::string& folder,
                                      const RemoteSegment& segment, std::string_view suffix);

}  // namespace quokka
