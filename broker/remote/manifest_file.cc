#include "broker/remote/manifest_file.h"

#include "coord/remote/layout.h"
#include "coord/remote/manifest_edits.h"
#include "coord/remote/tiering_status.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/guard.h"
#include "protocol/base/invariants.h"

namespace quokka {

ManifestFile::ManifestFile(TierContext& context, Partition& partition, LeaderEpoch epoch)
    : context_(context),
      partition_(partition),
      epoch_(epoch),
      folder_(remote_layout::partition_folder(partition.name(), partition.topic_id())) {}

std::string ManifestFile::url() const {
  return object_url(context_.store, remote_layout::manifest_key(folder_));
}

std::string ManifestFile::repair_command(std::string_view options) const {
  return fmt::format(
      "`quokka remote repair --config server.properties --topic {} --partition {}{}`",
      partition_.name().topic, partition_.name().partition.value, options);
}

PageReader ManifestFile::pages() {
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

Status ManifestFile::load() {
  is_current_ = false;
  if (Status status = context_.identity.check(); !status) return status;
  Result<StoredManifest> stored = read_manifest(context_.store, folder_);
  if (stored.code() == ErrorCode::CORRUPT_MESSAGE) {
    return tiering_conflict(stored.error().message,
                            "run " + repair_command("") + ", and again with --execute");
  }
  if (!stored) return stored.error();
  manifest_ = std::make_shared<const Manifest>(std::move(stored->manifest));
  version_ = stored->version;
  is_current_ = true;

  PartitionTier tier(partition_);
  const RetentionRecord& retention = manifest_->retention;
  if (retention.changed_ms <= tier.facts().config->changed_ms) return {};
  tier.update_record([&](TierRecord& record) {
    if (retention.generation < record.generation || retention.changed_ms <= record.changed_ms)
      return;
    record.generation = retention.generation;
    record.changed_ms = retention.changed_ms;
    record.retention_ms = retention.ms;
    record.retention_bytes = retention.bytes;
  });
  return {};
}

Status ManifestFile::check_epoch(LeaderEpoch upload_epoch) const {
  const LeaderEpoch latest = std::max(manifest_->leader_epoch, upload_epoch);
  if (!guard_on("T23") || latest <= epoch_) return {};
  // Two clusters that share a store would otherwise outbid each other without end.
  if (context_.request_leader_epoch && !has_written_)
    context_.request_leader_epoch(partition_.name(), epoch_, latest);
  return Error{ErrorCode::UNKNOWN_LEADER_EPOCH,
               fmt::format("{} was written in leader epoch {}, but this broker leads in epoch {}{}",
                           object_url(context_.store, folder_), latest.value, epoch_.value,
                           has_written_ ? ". If this lasts, make sure that no other cluster uses "
                                          "the store, and move the leadership"
                                        : "")};
}

Status ManifestFile::commit(Manifest next) {
  const Status status = PartitionTier(partition_).check_elected(epoch_);
  return status ? commit_without_role(std::move(next)) : status;
}

Status ManifestFile::commit_without_role(Manifest next) {
  QUOKKA_CHECK(is_current_, "the manifest was not read after a failed write");
  // Callers also assign to the fields directly.
  if (InvariantChecks::are_on()) next.check_invariants();
  Status status = check_epoch();
  if (!status) return status;
  next.sequence = manifest_->sequence + 1;
  next.leader_epoch = epoch_;
  next.copied_from.clear();
  while (next.segments.size() > manifest_edits::kInlineSegmentsMax) {
    const std::string page =
        encode_manifest_page(manifest_edits::spill(next, context_.random.next()));
    status = put_document(next.pages.back().name, remote_layout::kPage, page);
    if (!status) return status;
  }
  const std::string key = remote_layout::manifest_key(folder_), content = encode_manifest(next);
  if (std::ssize(content) > kRemoteDocumentBytesMax) {
    return invalid_config(
        fmt::format("the manifest is full with {} segments. Lower the topic's "
                    "retention, and raise its segment.bytes",
                    manifest_->segment_count()));
  }
  is_current_ = false;
  const auto version = context_.store.put_if(key, bytes_of(content), version_);
  if (!version) return version.error();
  if (!*version)
    return Error{ErrorCode::INVALID_UPDATE_VERSION, url() + " has changed since it was read"};
  manifest_ = std::make_shared<const Manifest>(std::move(next));
  version_ = **version;
  is_current_ = has_written_ = true;
  return {};
}

Result<std::string> ManifestFile::supersede(Manifest& next, const Manifest& old, Offset kept_from) {
  next.leader_epoch = epoch_;
  // The retry of a claim overwrites its copy, because the name depends only on the content.
  const std::string content = encode_manifest(old);
  const RemoteName name = manifest_edits::supersede(next, old, kept_from, crc32c(bytes_of(content)),
                                                    context_.loop.wall_now());
  const Status status = put_document(name, remote_layout::kSuperseded, content);
  if (!status) return status.error();
  return object_url(context_.store,
                    remote_layout::object_key(folder_, name, remote_layout::kSuperseded));
}

Status ManifestFile::put_document(const RemoteName& name, std::string_view suffix,
                                  const std::string& content) {
  return context_.store.put(remote_layout::object_key(folder_, name, suffix),
                            body_of(bytes_of(content)));
}

}  // namespace quokka
