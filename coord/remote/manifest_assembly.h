// Builds a manifest from a flat list of entries, and reads one into such a list.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "coord/remote/stored_documents.h"

namespace quokka {

using PageContents = std::map<RemoteName, RemoteSegments>;

struct FlatManifest {
  RemoteSegments segments;  // those that end above the start offset
  PageContents pages;       // with the same entries
  // The pages that are missing or damaged, with the reasons. `segments` has a gap for each.
  std::map<RemoteName, std::string> lost_pages;
};

// It blocks.
Result<FlatManifest> flatten_manifest(ObjectStore& store, const std::string& folder,
                                      const Manifest& manifest);

// Sets the entries, the end offset and the epochs of `manifest`. `epochs` may have any order, and
// may repeat an epoch. It uses those of `stored` that still have the right entries, and returns the
// other pages, whose names depend only on their content.
PageContents assemble_manifest(Manifest& manifest, const RemoteSegments& segments,
                               std::vector<RemoteEpoch> epochs, const PageContents& stored);

}  // namespace quokka
