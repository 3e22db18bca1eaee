#include "broker/remote/upload_adopter.h"

#include <algorithm>

#include "broker/remote/history_proof.h"
#include "coord/remote/manifest_edits.h"

namespace quokka {
namespace {

// Only a few leaders upload the same offset, so this many names before it include all of them.
constexpr int kNamesToSearch = 10'000;

// The complete uploads that have `offset`, those of the latest leader first.
std::vector<RemoteName> uploads_at(const StoredUploads& uploads, Offset offset) {
  std::vector<RemoteName> found;
  auto at = uploads.lower_bound({offset.next(), Offset(0), LeaderEpoch(-1), 0});
  for (int left = kNamesToSearch; at != uploads.begin() && left > 0; --left) {
    --at;
    if (at->first.end > offset && is_complete(at->second)) found.push_back(at->first);
  }
  std::ranges::sort(found, std::greater(), [&](const RemoteName& name) {
    return std::tuple(name.leader_epoch, uploads.at(name).modified_ms, name.end, name.nonce);
  });
  return found;
}

}  // namespace

Result<const ScannedSegment*> UploadAdopter::scan(const RemoteName& name,
                                                  const StoredUploads& uploads) {
  const int64_t modified_ms = uploads.at(name).modified_ms;
  auto known = scans_.find(name);
  if (known == scans_.end() || known->second.modified_ms != modified_ms) {
    const Status elected = PartitionTier(file_.partition()).check_elected(file_.epoch());
    if (!elected) return elected.error();
    Result<ScannedSegment> read = scan_segment(file_.context().store, file_.folder(), name);
    if (!read && read.code() != ErrorCode::CORRUPT_MESSAGE && read.code() != kMissingObject)
      return read.error();
    const Scan result{modified_ms, read ? std::optional(*std::move(read)) : std::nullopt};
    known = scans_.insert_or_assign(name, result).first;
  }
  return known->second.intact ? &*known->second.intact : nullptr;
}

Status UploadAdopter::add(Manifest& manifest, const ScannedSegment& scanned, Offset end) {
  RemoteSegment segment = scanned.segment;
  segment.end = end;
  if (Status status = manifest_edits::truncate(manifest, segment.name.base, file_.pages()); !status)
    return status;
  return manifest_edits::append(manifest, segment, scanned.epochs);
}

Status UploadAdopter::follow_log(Manifest& manifest, const StoredUploads& uploads,
                                 const TierFacts& facts, Offset goal) {
  for (Offset before; manifest.end < goal && std::exchange(before, manifest.end) != manifest.end;) {
    for (const RemoteName& name : uploads_at(uploads, manifest.end)) {
      const Result<const ScannedSegment*> scanned = scan(name, uploads);
      if (!scanned) return scanned.error();
      if (*scanned == nullptr) continue;
      Manifest alone;
      alone.start = alone.end = name.base;
      Status status = manifest_edits::append(alone, (*scanned)->segment, (*scanned)->epochs);
      if (!status) return status;
      const Result<Offset> end = proven_end(file_.context(), file_.partition(), facts, alone,
                                            facts.log_end, file_.pages());
      if (!end) return end.error();
      if (*end <= manifest.end) continue;
      if (status = add(manifest, **scanned, *end); !status) return status;
      break;
    }
  }
  return {};
}

}  // namespace quokka
