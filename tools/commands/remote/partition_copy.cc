#include "tools/commands/remote/partition_copy.h"

#include <algorithm>

#include "coord/remote/layout.h"
#include "coord/remote/segment_stream.h"
#include "tools/commands/balance/report_text.h"
#include "tools/commands/remote/store_catalog.h"

namespace quokka {
namespace {

// How often a copy continues with a newer manifest because retention has overtaken it.
constexpr int kCopyRoundsMax = 100;

// Objects are immutable and their names are unique, so one that the target has is complete.
Status copy_segment(ObjectStore& source, ObjectStore& target, const std::string& folder,
                    const RemoteSegment& segment, const ObjectSizes& present) {
  for (const std::string_view suffix : index_suffixes(segment)) {
    const std::string key = remote_layout::object_key(folder, segment.name, suffix);
    if (present.contains(key)) continue;
    const Result<std::string> index = read_remote_index(source, folder, segment, suffix);
    if (!index) return index.error();
    if (Status status = target.put(key, body_of(bytes_of(*index))); !status) return status;
  }
  const std::string key = remote_layout::object_key(folder, segment.name, remote_layout::kLog);
  if (present.contains(key) && present.at(key) == segment.bytes) return {};
  SegmentStream stream(source, folder, segment);
  return target.put(key,
                    {segment.bytes, [&](int64_t, MutableBytes into) { return stream.read(into); }});
}

Status copy_objects(ObjectStore& source, ObjectStore& target, const std::string& folder,
                    const Manifest& manifest) {
  const Result<ObjectSizes> present = list_segment_objects(target, folder);
  if (!present) return present.error();
  const PageReader copy_page = [&](const RemoteName& name) {
    auto page = read_manifest_page(source, folder, name);
    const std::string key = remote_layout::object_key(folder, name, remote_layout::kPage);
    if (!page || present->contains(key)) return page;
    const std::string content = encode_manifest_page(**page);
    if (const Status put = target.put(key, body_of(bytes_of(content))); !put) page = put.error();
    return page;
  };
  Status copied;
  const Status visited =
      visit_segments(manifest, manifest.start, copy_page, [&](const RemoteSegment& segment) {
        copied = copy_segment(source, target, folder, segment, *present);
        return copied.ok();
      });
  return visited ? copied : visited;
}

Result<Manifest> commit_copy(ObjectStore& target, const std::string& folder, Manifest manifest,
                             const std::string& version) {
  manifest.superseded.clear();
  const std::string key = remote_layout::manifest_key(folder);
  const auto written = target.put_if(key, bytes_of(encode_manifest(manifest)), version);
  if (!written) return written.error();
  if (*written) return manifest;
  // The condition also fails for the retry of a write that succeeded.
  const Result<StoredManifest> stored = read_manifest(target, folder);
  if (!stored) return stored.error();
  if (stored->manifest == manifest) return manifest;
  return Error{ErrorCode::INVALID_UPDATE_VERSION,
               object_url(target, key) + " changed during the copy. Run the command again"};
}

// The source must continue the target's log. It may start later only by the retention of the same
// cluster, as when a copy is resumed.
Status check_replacement(ObjectStore& source, const Manifest& manifest, const ObjectStore& target,
                         const Manifest& old, const std::string& folder) {
  if (manifest == old || (old.empty() && old.superseded.empty())) return {};
  bool continues = false;
  const auto compare = [&](const RemoteSegment& segment) {
    continues = !old.segments.empty() && segment == old.segments.back();
    return false;
  };
  Status status =
      visit_segments(manifest, Offset(old.end.value - 1), page_reader(source, folder), compare);
  if (!status) return status;
  const bool is_same_cluster =
      int64_t{manifest.leader_epoch.value} - old.leader_epoch.value < kEpochsSkipped;
  if (continues && old.superseded.empty() && (manifest.start <= old.start || is_same_cluster))
    return {};
  return invalid_request(object_url(target, folder) + " has records that " + source.url() +
                         " lacks. To keep them, restore with --url " + target.url() +
                         ". To replace them, delete that folder first");
}

}  // namespace

Status check_partition_copy(ObjectStore& source, ObjectStore& target, const std::string& folder) {
  const Result<StoredManifest> old = read_manifest(target, folder);
  if (!old) return old.error();
  const Result<StoredManifest> stored = read_required_manifest(source, folder);
  if (!stored) return stored.error();
  return check_replacement(source, stored->manifest, target, old->manifest, folder);
}

Result<Manifest> copy_partition(ObjectStore& source, ObjectStore& target, const std::string& folder,
                                std::ostream& out) {
  const Result<StoredManifest> existing = read_manifest(target, folder);
  if (!existing) return existing.error();
  const Manifest& old = existing->manifest;
  Status status;
  std::string failed_version;
  for (int round = 0; round < kCopyRoundsMax; ++round) {
    const Result<StoredManifest> stored = read_required_manifest(source, folder);
    if (!stored) return stored.error();
    if (!status && (!stored->exists() || stored->version == failed_version)) break;
    const Manifest& manifest = stored->manifest;
    if (manifest == old) return manifest;
    if (const Status safe = check_replacement(source, manifest, target, old, folder); !safe)
      return safe.error();
    if (round == 0) {
      out << "Copying " << counted_noun(manifest.segment_count(), "segment") << " with "
          << manifest.bytes() << " bytes to " << object_url(target, folder) << std::endl;
    }
    status = copy_objects(source, target, folder, manifest);
    if (status) return commit_copy(target, folder, manifest, existing->version);
    if (status.code() != kMissingObject) break;
    failed_version = stored->version;
  }
  return status.error();
}

}  // namespace quokka
