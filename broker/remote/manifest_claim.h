// Makes a partition's manifest, its objects and a new leader's log agree.
#pragma once

#include <optional>

#include "broker/remote/remote_retention.h"
#include "broker/remote/upload_adopter.h"
#include "coord/remote/manifest_repair.h"

namespace quokka {

// Any of the three may be older than the others. The claim repairs what it can prove and deletes
// nothing. Otherwise it returns a tiering_conflict(). ManifestWriter owns it until the claim has
// succeeded, and calls it on one pool thread at a time. The methods block.
class ManifestClaim {
 public:
  ManifestClaim(ManifestFile& file, RemoteRetention& retention)
      : file_(file),
        retention_(retention),
        adopter_(file),
        repair_(file.context().store, file.folder(), {}) {}

  // For a deferred leader. Returns the records after which its log must continue, if there are any.
  Result<std::optional<RemotePrefix>> resume();
  // For a leader. It writes the manifest, which fences earlier leaders.
  Status claim();

 private:
  // Does what `quokka remote repair` does, unless an operator must accept a loss.
  Status repair();
  Result<StoredUploads> load();
  // Appends a producer boundary to the remote log, unless it has no transactions.
  Status commit_boundary(Manifest& next);
  // Returns false if the log has records that the remote log does not have.
  Result<bool> includes_log(const Manifest& next, const TierFacts& facts);
  Status reconcile_with_last_gap(Manifest& next, const TierFacts& facts);
  Status reconcile(Manifest& next, const TierFacts& facts);
  Status reach_local_log(Manifest& next, const StoredUploads& uploads, const TierFacts& facts);
  // The unlisted uploads that end above `kept_from` begin their grace period.
  Status commit(Manifest next, StoredUploads uploads, Offset kept_from);

  ManifestFile& file_;
  RemoteRetention& retention_;
  UploadAdopter adopter_;
  ManifestRepair repair_;
};

}  // namespace quokka
