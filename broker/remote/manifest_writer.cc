#include "broker/remote/manifest_writer.h"

#include <algorithm>

#include "broker/remote/boundary_segment.h"
#include "broker/remote/manifest_rules.h"
#include "broker/remote/object_remover.h"
#include "broker/remote/segment_upload.h"
#include "coord/remote/layout.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

// A segment that is uploaded in part does not count, so retention errs towards keeping records.
int64_t local_only_bytes(const TierFacts& facts, Offset remote_end) {
  int64_t bytes = facts.local_bytes;
  for (const SegmentPtr& segment : *facts.segments) {
    if (!guard_on("T1") || segment->base_offset() >= remote_end) break;
    bytes = segment->sealed() ? bytes - segment->seal()->bytes : 0;
  }
  return bytes;
}

// A broker that was down while tiering was enabled loads its log with a start offset of 0. Unlike a
// log with remote records, such a log has no leader epochs below its first segment.
bool expects_remote_records(const TierFacts& facts) {
  return facts.log_start < facts.local_start && !facts.epochs.empty() &&
         facts.epochs.front().start < facts.local_start;
}

}  // namespace

Result<StoredManifest> read_manifest_as_leader(TierContext& context, const Partition& partition,
                                               LeaderEpoch epoch) {
  const std::string folder =
      remote_layout::partition_folder(partition.name(), partition.topic_id());
  if (const Status status = context.identity.check(); !status) return status.error();
  Result<StoredManifest> stored = read_manifest(context.store, folder);
  if (!stored) return stored;
  const std::string url = object_url(context.store, remote_layout::manifest_key(folder));
  if (guard_on("T23") && stored->manifest.leader_epoch > epoch) {
    if (context.request_leader_epoch)
      context.request_leader_epoch(partition.name(), epoch, stored->manifest.leader_epoch);
    return Error{ErrorCode::UNKNOWN_LEADER_EPOCH,
                 fmt::format("{} was written in leader epoch {}, but this broker leads in epoch {}",
                             url, stored->manifest.leader_epoch.value, epoch.value)};
  }
  if (stored->exists()) return stored;
  bool has_objects = false;
  const Status listed =
      context.store.list({remote_layout::segments_folder(folder)}, [&](const ListedObject& object) {
        has_objects = remote_layout::parse_name(object.key).has_value();
        return !has_objects;
      });
  if (!listed) return listed.error();
  if (!has_objects) return stored;
  return Error{kMissingObject, url +
                                   " is missing, although the partition has segments there. "
                                   "Restore it, or delete the partition's folder"};
}

ManifestWriter::ManifestWriter(TierContext& context, Partition& partition, LeaderEpoch epoch)
    : context_(context),
      partition_(partition),
      epoch_(epoch),
      folder_(remote_layout::partition_folder(partition.name(), partition.topic_id())) {}

PageReader ManifestWriter::pages() {
  return [this](const RemoteName& name) -> Result<std::shared_ptr<const RemoteSegments>> {
    if (name == cached_name_) return cached_page_;
    auto page = read_manifest_page(context_.store, folder_, name);
    if (page) {
      cached_name_ = name;
      cached_page_ = *page;
    }
    return page;
  };
}

Status ManifestWriter::load() {
  Result<StoredManifest> stored = read_manifest_as_leader(context_, partition_, epoch_);
  if (!stored) return stored.error();
  manifest_ = std::make_shared<const Manifest>(std::move(stored->manifest));
  version_ = stored->version;
  return {};
}

Status ManifestWriter::commit(Manifest next) {
  if (Status leading = PartitionTier(partition_).check_elected(epoch_); !leading) return leading;
  next.sequence = manifest_->sequence + 1;
  next.leader_epoch = epoch_;
  const std::string key = remote_layout::manifest_key(folder_), content = encode_manifest(next);
  if (std::ssize(content) > kRemoteDocumentBytesMax) {
    return invalid_config(
        fmt::format("the manifest is full with {} segments. Lower the topic's "
                    "retention, and raise its segment.bytes",
                    manifest_->segment_count()));
  }
  is_valid_ = false;
  const auto version = context_.store.put_if(key, bytes_of(content), version_);
  if (!version) return version.error();
  if (!*version) {
    return Error{ErrorCode::INVALID_UPDATE_VERSION,
                 object_url(context_.store, key) + " has changed since it was read"};
  }
  manifest_ = std::make_shared<const Manifest>(std::move(next));
  version_ = **version;
  is_valid_ = true;
  return {};
}

Status ManifestWriter::put_document(const RemoteName& name, std::string_view suffix,
                                    const std::string& content) {
  return context_.store.put(remote_layout::object_key(folder_, name, suffix),
                            body_of(bytes_of(content)));
}

Result<std::optional<RemotePrefix>> ManifestWriter::resume(const TierFacts& facts) {
  if (Status status = load(); !status) return status.error();
  if (manifest_->end <= facts.log_end) return std::optional<RemotePrefix>();
  const auto boundary = upload_boundary_segment(context_, folder_, *manifest_, epoch_);
  if (!boundary) return boundary.error();
  if (*boundary) {
    Manifest next = *manifest_;
    const RemoteEpoch own{epoch_, next.end};
    manifest_edits::append(next, **boundary, {&own, 1});
    if (Status status = commit(std::move(next)); !status) return status.error();
  }
  RemotePrefix remote{std::max(manifest_->start, facts.log_start), manifest_->end, {}, {}};
  for (const RemoteEpoch& entry : manifest_->epochs) remote.epochs.assign(entry.epoch, entry.start);
  remote.epochs.truncate_from_start(remote.log_start);
  log_info("Restoring {} from remote storage: its local log continues at offset {}",
           partition_.name(), remote.end);
  return std::optional(std::move(remote));
}

Status ManifestWriter::claim() {
  if (Status status = load(); !status) return status;
  // The log is examined after the manifest, so that it has all records that the manifest can list.
  PartitionTier tier(partition_);
  const TierFacts facts = tier.facts();
  if (Status leading = tier.check_leading(epoch_); !leading) return leading;
  if (version_.empty() && expects_remote_records(facts)) {
    return Error{
        kMissingObject,
        fmt::format("{} is missing, so the records below offset {} cannot be read. Restore "
                    "the partition's folder, or delete them with kafka-delete-records.sh",
                    object_url(context_.store, remote_layout::manifest_key(folder_)),
                    facts.local_start.value)};
  }
  Manifest next = *manifest_;
  next.leader_epoch = epoch_;
  Status status = reconcile(facts, next);
  const Offset start = next.empty() ? facts.local_start : next.start;
  if (status) status = manifest_edits::set_start(next, start, pages());
  if (status) status = commit(std::move(next));
  has_abandoned_ = true;
  has_expired_ = !manifest_->pages.empty();
  return status ? tier.raise_log_start(epoch_, manifest_->start) : status;
}

Status ManifestWriter::clean_up() {
  if (!has_expired_ && !has_abandoned_) return {};
  Status status = context_.identity.check();
  if (status && has_expired_) status = sweep(Offset(0), manifest_->start);
  if (status) has_expired_ = false;
  if (status && has_abandoned_) status = sweep_abandoned();
  if (status) has_abandoned_ = false;
  return status;
}

// Removes the remote records that the leader's log does not have. If a second unclean election has
// brought back an earlier history, the records that are missing are in a superseded manifest.
Status ManifestWriter::reconcile(const TierFacts& facts, Manifest& next) {
  const auto keep_common = [&](Manifest& manifest) {
    const Offset end = manifest_rules::common_end(manifest, facts.epochs, facts.log_end);
    return manifest_edits::truncate(manifest, end, pages());
  };
  const auto reach = [&](const Manifest& manifest) {
    return manifest.empty() ? facts.log_start : std::max(facts.log_start, manifest.end);
  };
  if (Status status = keep_common(next); !status) return status;
  bool is_changed = next.end < manifest_->end;
  for (const SupersededManifest& entry : manifest_->superseded) {
    if (std::min(entry.name.end, facts.log_end) <= reach(next)) continue;
    Result<Manifest> old = read_superseded_manifest(context_.store, folder_, entry.name);
    if (old.code() == kMissingObject) continue;  // an operator has deleted it
    if (!old) return old.error();
    if (Status status = manifest_edits::set_start(*old, entry.start, pages()); !status)
      return status;
    if (Status status = keep_common(*old); !status) return status;
    if (reach(*old) <= reach(next)) continue;
    next = *std::move(old);
    next.leader_epoch = epoch_;
    next.superseded = manifest_->superseded;
    is_changed = true;
  }
  if (!is_changed || manifest_->empty()) return {};
  const RemoteName name = manifest_edits::supersede(
      next, *manifest_, manifest_->end, context_.random.next(), context_.loop.wall_now());
  log_error(
      "The remote log of {} diverges from the leader's log, as after an unclean leader "
      "election. It ended at offset {}, and continues from offset {} now. The other records "
      "are not deleted before their retention ends, and {} lists them",
      partition_.name(), manifest_->end, reach(next),
      object_url(context_.store,
                 remote_layout::object_key(folder_, name, remote_layout::kSuperseded)));
  return put_document(name, remote_layout::kSuperseded, encode_manifest(*manifest_));
}

// An empty manifest stays, because it fences former leaders.
Status ManifestWriter::purge() {
  Status status = load();
  is_valid_ = status && version_.empty();
  if (!status || version_.empty()) return status;
  const TierFacts facts = PartitionTier(partition_).facts();
  if (facts.config->remote_storage_enable)
    return Error{ErrorCode::FENCED_LEADER_EPOCH, "tiered storage was enabled again"};
  if (!manifest_->empty()) {
    log_info("Deleting the {} remote segments of {} because of remote.log.delete.on.disable",
             manifest_->segment_count(), partition_.name());
  }
  Manifest empty;
  empty.start = empty.end = facts.local_start;
  status = commit(std::move(empty));
  if (status) status = sweep_abandoned();
  is_valid_ = status.ok();
  return status;
}

Status ManifestWriter::expire(const TierFacts& facts) {
  const LogConfig& config = *facts.config;
  manifest_rules::Retention retention;
  if (config.cleanup_delete) retention = {config.retention_ms, config.retention_bytes};
  const Result<Offset> retained =
      manifest_rules::retained_start(*manifest_, retention, local_only_bytes(facts, manifest_->end),
                                     context_.loop.wall_now(), pages());
  if (!retained) return retained.error();
  // The high watermark of a new leader may still be below the end of the remote log.
  const Offset start = std::max(std::min(*retained, facts.high_watermark), facts.log_start);
  PartitionTier tier(partition_);
  if (start <= manifest_->start) return tier.raise_log_start(epoch_, manifest_->start);

  const ManifestPtr before = manifest_;
  Manifest next = *before;
  Status status = manifest_edits::set_start(next, start, pages());
  if (status) status = context_.identity.check();
  if (status) status = commit(std::move(next));
  if (status) status = tier.raise_log_start(epoch_, start);
  if (status) has_expired_ = true;
  const int64_t segments = before->segment_count() - manifest_->segment_count();
  if (status && segments > 0) {
    log_info("Deleting {} remote segments of {} with {} bytes; the log start offset is {} now",
             segments, partition_.name(), before->bytes() - manifest_->bytes(), start);
  }
  return status;
}

Status ManifestWriter::upload(const TierFacts& facts) {
  // If the log start offset has passed the remote log, expire() comes first.
  if (manifest_->end < facts.log_start || !is_uploadable(facts, manifest_->end)) return {};
  if (Status status = context_.identity.check(); !status) return status;
  is_valid_ = false;  // until the commit, so that a new writer removes a failed upload
  Manifest next = *manifest_;
  if (next.segments.size() >= manifest_edits::kInlineSegmentsMax) {
    // This is the last chance to recognize the late uploads of former leaders in that range.
    // Those that it misses stay until their retention ends.
    (void)sweep_abandoned();
    const std::string page =
        encode_manifest_page(manifest_edits::spill(next, context_.random.next()));
    if (Status status = put_document(next.pages.back().name, remote_layout::kPage, page); !status)
      return status;
  }
  const Result<RemoteSegment> segment = upload_segment(context_, partition_, facts, next);
  if (segment) manifest_edits::append(next, *segment, manifest_rules::remote_epochs(facts.epochs));
  Status status = segment ? commit(std::move(next)) : segment.error();
  if (status.code() != ErrorCode::FENCED_LEADER_EPOCH)
    context_.copies.count(status.ok(), status ? segment->bytes : 0);
  if (status) {
    log_info("Copied offsets {} to {} of {} with {} bytes to remote storage", segment->name.base,
             segment->end.value - 1, partition_.name(), segment->bytes);
  }
  return status;
}

Status ManifestWriter::sweep(Offset from, Offset to) {
  ObjectRemover remover(context_);
  const ListQuery query{remote_layout::segments_folder(folder_),
                        remote_layout::key_before(folder_, from)};
  const Status listed = context_.store.list(query, [&](const ListedObject& object) {
    const std::optional<RemoteName> name = remote_layout::parse_name(object.key);
    if (name && name->base >= to) return false;
    return !name || !manifest_rules::is_garbage(*manifest_, *name) || remover.add(object);
  });
  return listed ? remover.finish() : listed;
}

Status ManifestWriter::sweep_abandoned() {
  if (Status status = sweep(manifest_rules::inline_base(*manifest_), Offset(INT64_MAX)); !status)
    return status;
  return context_.store.abort_uploads(
      remote_layout::segments_folder(folder_), [this](const std::string& key) {
        const std::optional<RemoteName> name = remote_layout::parse_name(key);
        return name && name->leader_epoch <= epoch_;
      });
}

}  // namespace quokka
