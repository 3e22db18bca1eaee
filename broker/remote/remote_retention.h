// Raises the start offset of a remote log, and deletes the objects that have lost their use.
#pragma once

#include "broker/remote/manifest_file.h"
#include "broker/remote/stored_uploads.h"

namespace quokka {

// Objects are deleted after the manifest that drops them, unless the store is too full to take it.
// ManifestWriter owns it, and calls it on one pool thread at a time. The methods block.
class RemoteRetention {
 public:
  explicit RemoteRetention(ManifestFile& file) : file_(file) {}

  // Applies retention, the log's start offset and the end of grace periods to the manifest. It
  // sends no request if nothing has changed.
  Status expire(const TierFacts& facts);
  // Deletes what expire() and earlier leaders have left. The next call tries again after a failure.
  Status clean_up(const TierFacts& facts);
  // Deletes expired segments when the store is too full to accept a new manifest.
  Status make_room(const TierFacts& facts);
  // Serves remote.log.delete.on.disable. An empty manifest stays, because it fences former leaders.
  Status purge(const TierFacts& facts);
  // The records that expire() or purge() would delete without the DeletionHold.
  Result<ExpiredRecords> preview(const TierFacts& facts);

  // Raises the start of `next` to the log start offset. Nothing proves why that has risen unless
  // this replica has served the DeleteRecords request, so other records get a grace period.
  Status follow_log_start(Manifest& next, const TierFacts& facts);
  // Begins the grace period of the uploads that end above `from` and that `next` does not account
  // for. Returns false if `next` has no room for all of them.
  bool note_unlisted(Manifest& next, const StoredUploads& uploads, Offset from) const;
  // A new leader finishes the deletions of its predecessor.
  void on_claimed() { has_expired_ = true; }

 private:
  // The start offset that retention and DeleteRecords justify.
  Result<Offset> justified_start(const Manifest& manifest, const TierFacts& facts);
  Result<bool> is_dispensable(const RemoteName& name, const TierFacts& facts);
  // Ends the grace periods of the objects below `end` that the purge covers.
  Status release_for_purge(Manifest& next, Offset end, const TierFacts& facts);
  Status remove_unlisted(const TierFacts& facts);
  Status remove_below(Offset start);

  ManifestFile& file_;
  bool has_expired_ = false;  // There may be objects below the start offset.
};

}  // namespace quokka
