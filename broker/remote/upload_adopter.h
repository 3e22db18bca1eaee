// Extends an old or missing manifest by the unlisted uploads that have the records of a log.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "broker/remote/manifest_file.h"
#include "broker/remote/stored_uploads.h"
#include "coord/remote/segment_scan.h"

namespace quokka {

// Unlike ManifestRepair, it follows the history of the leader's log, even if the store has a later
// one. It downloads and verifies each upload before it adds it. It remembers the results, because a
// claim that ends in a conflict is retried. It writes nothing. ManifestClaim owns it; the methods
// block.
class UploadAdopter {
 public:
  explicit UploadAdopter(ManifestFile& file) : file_(file) {}

  // Adds the uploads that have the records of the leader's log, until `manifest` reaches `goal` or
  // no upload joins it.
  Status follow_log(Manifest& manifest, const StoredUploads& uploads, const TierFacts& facts,
                    Offset goal);

 private:
  struct Scan {
    int64_t modified_ms = -1;
    std::optional<ScannedSegment> intact;
  };

  // Returns nullptr if the upload is damaged.
  Result<const ScannedSegment*> scan(const RemoteName& name, const StoredUploads& uploads);
  Status add(Manifest& manifest, const ScannedSegment& scanned, Offset end);

  ManifestFile& file_;
  std::map<RemoteName, Scan> scans_;
};

}  // namespace quokka
