// Finds out which objects of a partition exist, whatever its manifest says. The functions block.
#pragma once

#include <map>
#include <string>

#include "coord/remote/upload_inventory.h"

namespace quokka {

inline constexpr Offset kNoOffsetLimit{INT64_MAX};

// True if consumers can read the upload, unless it needs a transaction index.
inline bool is_complete(const StoredUpload& upload) {
  return upload.log_bytes >= 0 && upload.has_index && upload.has_time_index && !upload.is_archived;
}

// A page and a superseded manifest count as uploads without any of the objects of a segment.
using StoredUploads = std::map<RemoteName, StoredUpload>;

// False for a gap.
bool has_objects_of(const StoredUploads& uploads, const RemoteSegment& segment);

// Lists the uploads whose base offsets are in [from, to).
Result<StoredUploads> list_uploads(ObjectStore& store, const std::string& folder, Offset from,
                                   Offset to = kNoOffsetLimit);

// The first offset in [from, to) that `manifest` does not list or whose objects are missing, or
// else `to`.
Result<Offset> stored_end(ObjectStore& store, const std::string& folder, const Manifest& manifest,
                          Offset from, Offset to, const PageReader& pages);

}  // namespace quokka
