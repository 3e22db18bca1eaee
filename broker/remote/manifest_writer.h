// The only writer of a partition's manifest.
#pragma once

#include <memory>
#include <string>

#include "broker/remote/tier_context.h"
#include "broker/replica/partition_tier.h"
#include "coord/remote/stored_documents.h"

namespace quokka {

// Changes the remote log for the leader of one leader epoch. Every write of the manifest is
// conditional on the version that this writer saw last, so a former leader overwrites nothing.
// Objects are written before the manifest that lists them, and deleted after the one that drops
// them.
//
// Once is_valid() is false, the result of a write is unknown, and the writer must be replaced.
// TieredPartition owns it, and calls it on one pool thread at a time. The methods block.
class ManifestWriter {
 public:
  ManifestWriter(TierContext& context, Partition& partition, LeaderEpoch epoch);

  // For a deferred leader. Returns the records after which its log must continue, if there are any.
  Result<std::optional<RemotePrefix>> resume(const TierFacts& facts);
  // Exactly one of these two comes first. claim() makes the manifest agree with the leader's log,
  // and fences earlier writers. purge() deletes all segments.
  Status claim();
  Status purge();

  // Applies retention and the log's start offset. It sends no request if nothing has changed.
  Status expire(const TierFacts& facts);
  // Deletes the objects that claim() and expire() have left without a use. Uploads can go on after
  // a failure, and the next call tries again.
  Status clean_up();
  // Uploads the next segment if there is one.
  Status upload(const TierFacts& facts);

  bool is_valid() const { return is_valid_; }
  LeaderEpoch epoch() const { return epoch_; }
  const ManifestPtr& manifest() const { return manifest_; }

 private:
  Status load();
  Status reconcile(const TierFacts& facts, Manifest& next);
  Status commit(Manifest next);
  Status put_document(const RemoteName& name, std::string_view suffix, const std::string& content);
  // Deletes the garbage among the objects with base offsets in [from, to).
  Status sweep(Offset from, Offset to);
  Status sweep_abandoned();
  PageReader pages();

  TierContext& context_;
  Partition& partition_;
  const LeaderEpoch epoch_;
  const std::string folder_;
  ManifestPtr manifest_;
  std::string version_;  // empty while the store has no manifest
  bool is_valid_ = false;
  bool has_expired_ = false, has_abandoned_ = false;  // objects that clean_up() must look for
  // Retention looks at the first page in every interval.
  RemoteName cached_name_;
  std::shared_ptr<const RemoteSegments> cached_page_;
};

// Checks the identity of the store, and reads the manifest for the leader of `epoch`. It fails if a
// later leader has written it, or if it is missing although the partition has objects.
Result<StoredManifest> read_manifest_as_leader(TierContext& context, const Partition& partition,
                                               LeaderEpoch epoch);

}  // namespace quokka
