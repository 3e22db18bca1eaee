// Chooses which of a partition's overlapping uploads form its log.
#pragma once

#include <set>

#include "coord/remote/upload_inventory.h"

namespace quokka {

// The epoch of the record at `offset`, or -1 if it is unknown.
LeaderEpoch remote_epoch_at(const std::vector<RemoteEpoch>& epochs, Offset offset);

// Tells from the name alone whether an unlisted upload may be newer than the manifest.
bool may_continue(const Manifest& manifest, const RemoteName& upload);

// Entries that follow each other from `base` on. They are gaps, or uploads that were examined.
struct SegmentChain {
  Offset base;
  RemoteSegments segments = {};
  std::vector<RemoteEpoch> epochs = {};  // ascending; an epoch may be repeated
};

// Every upload begins where its writer's manifest ended, so a history is followed backwards from
// its last upload. As in replication, the latest leader decides, leader epochs never fall within a
// log, and two logs with the same epoch at an offset are equal up to there.
//
// It lives for one plan of ManifestRepair. The methods block.
class HistoryChoice {
 public:
  // `listed` has all entries of `known`. The arguments must outlive this object.
  HistoryChoice(UploadInventory& inventory, const Manifest& known, const RemoteSegments& listed,
                bool skips_archived);

  // Returns the entries that replace those of the manifest from the chain's base on. The history
  // does not end with an upload in `excluded`.
  Result<SegmentChain> continuation(const std::set<RemoteName>& excluded);
  // Returns the history that ends with this upload, even if it is not the latest.
  Result<SegmentChain> ending_with(const RemoteName& last);
  // Covers [base, end) with unlisted uploads that agree with `epochs`, and the rest with gaps.
  Result<SegmentChain> fill(Offset base, Offset end, const std::vector<RemoteEpoch>& epochs);

  // The uploads that were wanted but cannot be used, with the reasons.
  const std::map<RemoteName, std::string>& rejected() const { return rejected_; }

 private:
  struct Search;

  Result<const ExaminedUpload*> usable(const RemoteName& name);
  Result<std::optional<RemoteName>> first_usable(const std::vector<RemoteName>& names);
  std::vector<RemoteName> covering(Offset end) const;
  static void prepend(Search& search, const ScannedSegment& scanned);
  Result<bool> step(Search& search);
  Result<SegmentChain> walk(Search search);

  UploadInventory& inventory_;
  const Manifest& known_;
  const RemoteSegments& listed_;
  std::multimap<Offset, RemoteName> unlisted_;  // by their end offsets
  int64_t offsets_max_ = 0;                     // of any upload
  std::map<RemoteName, std::string> rejected_;
};

}  // namespace quokka
