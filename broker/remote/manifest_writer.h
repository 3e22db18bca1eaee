// The work of a partition's leader on its remote log.
#pragma once

#include <optional>

#include "broker/remote/manifest_claim.h"

namespace quokka {

// Claims the manifest for one leader epoch, and then uploads and expires segments. After a write
// with an unknown result it claims the manifest again, which also invalidates that write.
// TieredPartition owns it, and calls it on one pool thread at a time. The methods block.
class ManifestWriter {
 public:
  ManifestWriter(TierContext& context, Partition& partition, LeaderEpoch epoch)
      : file_(context, partition, epoch) {}

  // For a deferred leader. Returns the records after which its log must continue, if there are any.
  Result<std::optional<RemotePrefix>> resume() { return claim_in_progress().resume(); }
  // Claims or purges the manifest if that is due, applies retention and deletes objects. It sends
  // no request if nothing has changed. Uploads can go on after a failure if is_claimed() holds.
  Status keep_up();
  // Uploads the next segment if there is one.
  Status upload(const TierFacts& facts);
  // Makes the next uploads begin at `offset`, whose listed objects are missing. The local log must
  // have the records from there on.
  Status upload_again_from(Offset offset);
  Result<ExpiredRecords> preview(const TierFacts& facts) { return retention_.preview(facts); }
  // Somebody else has changed the manifest.
  void give_up_claim() { state_ = State::unclaimed; }

  bool is_claimed() const { return state_ != State::unclaimed && file_.is_current(); }
  LeaderEpoch epoch() const { return file_.epoch(); }
  const ManifestPtr& manifest() const { return file_.manifest(); }

 private:
  enum class State { unclaimed, tiered, purged };

  ManifestClaim& claim_in_progress();
  Status establish();
  Status tend();
  Status abort_uploads();

  ManifestFile file_;
  RemoteRetention retention_{file_};
  std::optional<ManifestClaim> claim_;
  State state_ = State::unclaimed;
  bool has_unfinished_uploads_ = false;
  // The retry of an upload overwrites the objects of the failed attempt, and leaves no garbage.
  std::optional<uint64_t> nonce_;
};

}  // namespace quokka
