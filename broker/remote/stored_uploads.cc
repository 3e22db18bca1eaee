#include "broker/remote/stored_uploads.h"

#include <algorithm>

#include <fmt/core.h>

#include "coord/remote/layout.h"
#include "coord/remote/stored_documents.h"

namespace quokka {
namespace {

constexpr size_t kListedUploadsMax = 2'000'000;

void add_object(StoredUpload& upload, const ListedObject& object) {
  upload.is_archived |= object.is_archived;
  if (object.key.ends_with(remote_layout::kLog)) upload.log_bytes = object.bytes;
  upload.has_index |= object.key.ends_with(remote_layout::kIndex);
  upload.has_time_index |= object.key.ends_with(remote_layout::kTimeIndex);
  upload.has_txn_index |= object.key.ends_with(remote_layout::kTxnIndex);
  upload.modified_ms = std::max(upload.modified_ms, object.modified_ms);
}

}  // namespace

bool has_objects_of(const StoredUploads& uploads, const RemoteSegment& segment) {
  const auto found = uploads.find(segment.name);
  return !segment.is_gap() && found != uploads.end() && is_complete(found->second) &&
         found->second.log_bytes == segment.bytes &&
         (segment.aborted_transactions == 0 || found->second.has_txn_index);
}

Result<StoredUploads> list_uploads(ObjectStore& store, const std::string& folder, Offset from,
                                   Offset to) {
  StoredUploads uploads;
  const ListQuery query{remote_layout::segments_folder(folder),
                        remote_layout::key_before(folder, from)};
  const Status listed = store.list(query, [&](const ListedObject& object) {
    const std::optional<RemoteName> name = remote_layout::parse_name(object.key);
    if (name && name->base >= to) return false;
    if (name) add_object(uploads[*name], object);
    return uploads.size() <= kListedUploadsMax;
  });
  if (!listed) return listed.error();
  if (uploads.size() <= kListedUploadsMax) return uploads;
  return invalid_config(fmt::format("{} has more than {} segments. Restore its manifest",
                                    object_url(store, query.folder), kListedUploadsMax));
}

Result<Offset> stored_end(ObjectStore& store, const std::string& folder, const Manifest& manifest,
                          Offset from, Offset to, const PageReader& pages) {
  if (from < manifest.start || from >= to) return std::min(from, to);
  RemoteSegments segments;
  const Status visited = visit_segments(manifest, from, pages, [&](const RemoteSegment& segment) {
    segments.push_back(segment);
    return segment.end < to;
  });
  if (!visited) return visited.error();
  if (segments.empty()) return from;
  const auto uploads = list_uploads(store, folder, segments.front().name.base, to);
  if (!uploads) return uploads.error();
  for (const RemoteSegment& segment : segments)
    if (!has_objects_of(*uploads, segment)) return std::max(from, segment.name.base);
  return std::min(to, segments.back().end);
}

}  // namespace quokka
