#include "broker/remote/manifest_writer.h"

#include "broker/remote/manifest_rules.h"
#include "broker/remote/segment_upload.h"
#include "coord/remote/layout.h"
#include "protocol/base/log.h"

namespace quokka {

ManifestClaim& ManifestWriter::claim_in_progress() {
  return claim_ ? *claim_ : claim_.emplace(file_, retention_);
}

Status ManifestWriter::keep_up() {
  const Status status = tend();
  if (status.code() != kStoreFull || !file_.manifest()) return status;
  const Status freed = retention_.make_room(PartitionTier(file_.partition()).facts());
  return freed ? status : freed;
}

Status ManifestWriter::establish() {
  const PartitionTier tier(file_.partition());
  state_ = State::unclaimed;
  if (!tier.facts().config->remote_storage_enable) {
    Status status = file_.load();
    if (status) status = file_.check_epoch();
    if (!status) return status;
    // The manifest may have shown that the request is older than the latest config.
    if (const TierFacts facts = tier.facts(); !facts.config->remote_storage_enable) {
      if (!facts.config->remote_log_delete_on_disable || file_.context().hold().is_active())
        return {};
      status = retention_.purge(facts);
      if (status) state_ = State::purged;
      has_unfinished_uploads_ = file_.exists();
      return status;
    }
  }
  if (Status status = claim_in_progress().claim(); !status) return status;
  claim_.reset();
  retention_.on_claimed();
  state_ = State::tiered;
  has_unfinished_uploads_ = true;
  return {};
}

Status ManifestWriter::tend() {
  const PartitionTier tier(file_.partition());
  const auto is_established = [this](const TierFacts& facts) {
    return is_claimed() && facts.config->remote_storage_enable == (state_ == State::tiered);
  };
  Status status = is_established(tier.facts()) ? Status() : establish();
  const TierFacts facts = tier.facts();
  if (!status || !is_established(facts)) return status;
  if (state_ == State::tiered) status = retention_.expire(facts);
  if (status) status = retention_.clean_up(facts);
  return status && has_unfinished_uploads_ ? abort_uploads() : status;
}

// An unfinished multipart upload is no object, and nobody can read it.
Status ManifestWriter::abort_uploads() {
  const Status status = file_.context().store.abort_uploads(
      remote_layout::segments_folder(file_.folder()), [this](const std::string& key) {
        const std::optional<RemoteName> name = remote_layout::parse_name(key);
        return name && name->leader_epoch <= epoch();
      });
  has_unfinished_uploads_ = !status;
  return status;
}

Status ManifestWriter::upload(const TierFacts& facts) {
  if (!is_claimed() || state_ != State::tiered) return {};
  TierContext& context = file_.context();
  Manifest next = *manifest();
  // If the log start offset has passed the remote log, retention comes first.
  if (next.end < facts.log_start || !is_uploadable(facts, next.end)) return {};
  if (Status status = context.identity.check_writable(); !status) return status;
  if (next.segments.size() >= manifest_edits::kInlineSegmentsMax) {
    // The commit writes a page, so this is the last chance to notice the late uploads of former
    // leaders in that range. Those that it misses stay until their retention ends.
    const auto uploads =
        list_uploads(context.store, file_.folder(), manifest_rules::inline_base(next));
    if (uploads) (void)retention_.note_unlisted(next, *uploads, next.start);
  }
  if (!nonce_) nonce_ = context.random.next();
  const Result<RemoteSegment> segment =
      upload_segment(context, file_.partition(), facts, next, *nonce_);
  Status status =
      segment ? manifest_edits::append(next, *segment, manifest_rules::remote_epochs(facts.epochs))
              : segment.error();
  if (status) status = file_.commit(std::move(next));
  if (status.code() != ErrorCode::FENCED_LEADER_EPOCH)
    context.copies.count(status.ok(), status ? segment->bytes : 0);
  if (!status) {
    give_up_claim();  // The next claim notes what the attempt has left.
    return status;
  }
  nonce_.reset();
  log_info("Copied offsets {} to {} of {} with {} bytes to remote storage", segment->name.base,
           segment->end.value - 1, file_.partition().name(), segment->bytes);
  return {};
}

Status ManifestWriter::upload_again_from(Offset offset) {
  log_error("The objects with offset {} of {} are missing, so they are uploaded again", offset,
            file_.partition().name());
  Manifest next = *manifest();
  Status status = manifest_edits::truncate(next, offset, file_.pages());
  if (status) status = file_.context().identity.check_writable();
  if (status) status = file_.commit(std::move(next));
  give_up_claim();
  return status ? keep_up() : status;
}

}  // namespace quokka
