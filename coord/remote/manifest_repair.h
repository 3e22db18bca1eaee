// Makes the manifest of a partition agree with its objects. Nothing here deletes an object.
#pragma once

#include <set>

#include "coord/remote/upload_inventory.h"
#include "protocol/base/time.h"

namespace quokka {

struct OffsetSpan {
  Offset first, end;

  bool operator==(const OffsetSpan&) const = default;
};

// The offsets from `start` on for which `segments` have no batches. It omits those below the first
// object of a lost manifest, which have probably expired.
std::vector<OffsetSpan> gaps_in(const RemoteSegments& segments, Offset start);

struct RepairOptions {
  bool is_deep = false;  // It also downloads the segments that look intact.
  // An archived object counts as missing. Only a copy may set it, because an object that a manifest
  // no longer lists is deleted after the grace period.
  bool skips_archived = false;
  // The log ends as this superseded manifest or this upload does, if the partition has it.
  std::optional<RemoteName> history = {};
  // The log is known to reach this offset, so a gap follows if the objects end earlier.
  Offset end_min{0};
  // An unusable upload after the manifest's end becomes a gap if it ends above this offset. Only a
  // restore sets it, because a running leader uploads those records again.
  Offset unusable_lost_above{INT64_MAX};
};

struct RepairPlan {
  std::optional<VersionedObject> replaced;  // manifest.json, even if it is damaged
  Manifest manifest;                        // that replaces it
  bool writes_manifest = false;
  RemoteSegments segments;                         // all entries of `manifest`
  std::map<RemoteName, RemoteSegments> new_pages;  // of `manifest`
  std::optional<RemoteName> superseded;            // the name for the copy of `replaced`
  std::set<RemoteName> new_indexes;                // the offset index and the time index
  std::map<RemoteName, std::string> new_txn_indexes;

  // The operator must accept these two losses.
  std::vector<OffsetSpan> new_gaps;
  // The first offsets of the transactions that count as aborted, because neither a transaction
  // index nor a marker has their outcome.
  std::vector<Offset> undecided;

  std::vector<RemoteName> archived;  // entries that stay, although they cannot be read
  std::vector<std::string> findings;
  LeaderEpoch highest_epoch;  // of the manifest and all uploads
  bool has_history = false;   // RepairOptions::history was found

  bool is_needed() const {
    return writes_manifest || !new_indexes.empty() || !new_txn_indexes.empty();
  }
};

// Plans the repair of one partition, whose leader may be running. A second plan does not download
// the same segments again. One thread uses it, and the methods block.
class ManifestRepair {
 public:
  ManifestRepair(ObjectStore& store, const std::string& folder, RepairOptions options)
      : store_(store), folder_(folder), options_(options), inventory_(store, folder) {}

  ObjectStore& store() const { return store_; }
  const std::string& folder() const { return folder_; }

  // It only reads. The plan never lowers the start offset of a readable manifest.
  Result<RepairPlan> plan(WallTime now);
  // Makes later plans download this segment. Returns false if they do so already.
  bool suspect(const RemoteName& name) { return suspects_.insert(name).second; }
  // Writes the plan's objects to `target`, which has the .log objects, and then the manifest.
  // Returns INVALID_UPDATE_VERSION if the manifest is no longer the one that the plan replaces.
  Status apply(const RepairPlan& plan, ObjectStore& target);

 private:
  ObjectStore& store_;
  const std::string folder_;
  const RepairOptions options_;
  UploadInventory inventory_;
  std::set<RemoteName> suspects_;
};

}  // namespace quokka
