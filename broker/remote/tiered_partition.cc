#include "broker/remote/tiered_partition.h"

#include "broker/remote/local_offload.h"
#include "broker/remote/manifest_rules.h"
#include "broker/remote/remote_truncation.h"
#include "broker/remote/segment_recall.h"
#include "broker/remote/segment_upload.h"
#include "broker/remote/tiering_report.h"
#include "coord/remote/layout.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

bool wants_recall(const TierFacts& facts) {
  return facts.role != TierFacts::Role::none && facts.config->quokka_remote_recall &&
         facts.log_start < facts.local_start;
}

}  // namespace

TieredPartition::TieredPartition(TierContext& context, PartitionPtr partition)
    : context_(context),
      partition_(std::move(partition)),
      folder_(remote_layout::partition_folder(partition_->name(), partition_->topic_id())),
      local_(context, *partition_),
      copying_since_(context.loop.wall_now()) {
  PartitionLog& shared = *partition_->log();
  const StateLock lock(*shared.mutex);
  shared.truncate_remote = [&context, weak = std::weak_ptr(partition_), name = partition_->name()](
                               LeaderEpoch epoch, Offset offset, bool is_dry_run) {
    const PartitionPtr replica = weak.lock();
    return replica ? truncate_remote_log(context, *replica, epoch, offset, is_dry_run)
                   : role_has_changed(name);
  };
}

TieredPartition::Upkeep TieredPartition::keep_up(bool is_store_usable) {
  Upkeep upkeep = serve_role(is_store_usable);
  const TierFacts facts = PartitionTier(*partition_).facts();
  if (facts.conflict == ConfigConflict::shorter_retention &&
      facts.record.changed_ms != TierRecord::kDisputed && context_.look_for_config)
    context_.look_for_config(partition_->name().topic, retention_record(facts.record));
  return upkeep;
}

TieredPartition::Upkeep TieredPartition::serve_role(bool is_store_usable) {
  PartitionTier tier(*partition_);
  // A recall or DeleteRecords may have ended the need for the remote records.
  tier.update_record([](TierRecord&) {});
  const TierFacts facts = tier.facts();
  drop_stale_writer(facts);
  if (facts.role == TierFacts::Role::none) return {};
  // Without a topic id, a recreated topic would find the objects of its predecessor.
  const bool has_id = !partition_->topic_id().is_zero();
  if (facts.role == TierFacts::Role::deferred_leader &&
      (!facts.config->remote_storage_enable || !has_id))
    return {report(tier.resume_leading(facts.leader_epoch))};
  if (!has_id) {
    return {report(invalid_config(
        "the topic has no id. Raise inter.broker.protocol.version to 2.8 or higher"))};
  }
  if (!is_copying(*facts.config)) {
    const MutexLock lock(mutex_);
    copying_since_ = context_.loop.wall_now();
  } else if (Status rolled = local_.roll_if_due(facts.role == TierFacts::Role::leader); !rolled) {
    return {report(std::move(rolled))};
  }
  if (!is_store_usable) return {};
  if (facts.role == TierFacts::Role::deferred_leader) {
    // An empty transfer puts the claim behind the other leaders that still wait.
    const Status resumed = report(resume_leading(facts));
    const bool leads = tier.facts().role == TierFacts::Role::leader;
    return {resumed, leads ? std::optional<int64_t>(0) : std::nullopt};
  }
  const Status status = keep_up_with_store(facts);
  const std::optional<int64_t> bytes = next_transfer(tier.facts());
  // The error of a transfer stands until the transfer succeeds.
  return {status && bytes ? status : report(status), bytes};
}

Status TieredPartition::keep_up_with_store(const TierFacts& facts) {
  const Status led = facts.role == TierFacts::Role::leader ? after_write(lead(facts)) : Status();
  // Neither a full store nor objects that cannot be deleted must fill the local disk.
  const bool may_delete = led || led.code() == kStoreFull || (writer_ && writer_->is_claimed());
  const Status deleted = may_delete ? delete_local_segments() : led;
  const Status counted = count_held_records();
  if (!led) return led;
  return deleted ? counted : deleted;
}

// The count may read pages of the manifest, so a diagnosis cannot wait for it.
Status TieredPartition::count_held_records() {
  const LogConfigPtr wanted = wanted_config();
  Result<ExpiredRecords> held = ExpiredRecords();
  const TierFacts facts = PartitionTier(*partition_).facts();
  const bool counts =
      context_.hold().awaits_confirmation() && facts.role == TierFacts::Role::leader;
  if (writer_ && counts) held = writer_->preview(facts);
  const bool uses_store = wanted->remote_storage_enable || wanted->remote_log_delete_on_disable;
  const bool is_counted =
      held && counts && (writer_ ? writer_->manifest() != nullptr : !uses_store);
  const MutexLock lock(mutex_);
  counted_under_ = is_counted ? wanted : nullptr;
  if (!held) return held.error();
  held_records_ = *std::move(held);
  return {};
}

LogConfigPtr TieredPartition::wanted_config() const {
  const PartitionLog& shared = *partition_->log();
  const StateLock lock(*shared.mutex);
  return shared.log->tiering().mark().wanted();
}

bool TieredPartition::has_counted_held_records() const {
  const LogConfigPtr wanted = wanted_config();
  const MutexLock lock(mutex_);
  return counted_under_ && *counted_under_ == *wanted;
}

ExpiredRecords TieredPartition::held_records() const {
  const MutexLock lock(mutex_);
  return held_records_;
}

ManifestWriter& TieredPartition::writer_for(const TierFacts& facts) {
  return writer_ ? *writer_ : writer_.emplace(context_, *partition_, facts.leader_epoch);
}

Status TieredPartition::resume_leading(const TierFacts& facts) {
  const auto remote = writer_for(facts).resume();
  if (!remote) return remote.error();
  PartitionTier tier(*partition_);
  const Status restarted = *remote
                               ? tier.restart_after(facts.leader_epoch, **remote,
                                                    context_.directories.upkeep(), context_.loop)
                               : Status();
  return restarted ? tier.resume_leading(facts.leader_epoch) : restarted;
}

void TieredPartition::drop_stale_writer(const TierFacts& facts) {
  const bool is_elected =
      facts.role == TierFacts::Role::leader || facts.role == TierFacts::Role::deferred_leader;
  if (writer_ && is_elected && writer_->epoch() == facts.leader_epoch) return;
  writer_.reset();
  described_.reset();
}

Status TieredPartition::lead(const TierFacts& facts) {
  const LogConfig& config = *facts.config;
  if (!config.remote_storage_enable && !config.remote_log_delete_on_disable) return {};
  ManifestWriter& writer = writer_for(facts);
  // A read has found another manifest in the store, as after a repair or a restore of the bucket.
  if (const ManifestPtr read = manifest();
      read && writer.is_claimed() && read != writer.manifest() && *read != *writer.manifest())
    writer.give_up_claim();
  const Status status = writer.keep_up();
  // After a purge, the description tells tools why the records are gone. A topic that was never
  // tiered has none. A config that is in conflict or unconfirmed must not replace the stored one.
  if (!writer.is_claimed() || writer.manifest()->sequence == 0 || context_.hold().is_active() ||
      PartitionTier(*partition_).facts().conflict != ConfigConflict::none)
    return status;
  const Status described = describe_topic();
  return status ? described : status;
}

Status TieredPartition::describe_topic() {
  if (partition_->name().partition.value != 0) return {};
  std::optional<RemoteTopic> topic = context_.describe_topic(partition_->topic_id());
  if (!topic || topic == described_) return {};
  const std::string content = encode_remote_topic(*topic);
  Status status = context_.identity.check_writable();
  if (status) {
    status = context_.store.put(remote_layout::topic_key(topic->name, topic->id),
                                body_of(bytes_of(content)));
  }
  if (status) described_ = std::move(topic);
  return status;
}

// Each deletion rests on a manifest that was read just before it, also on the leader.
Status TieredPartition::delete_local_segments() {
  const bool is_writer = writer_ && writer_->is_claimed();
  const Manifest* written = is_writer ? writer_->manifest().get() : nullptr;
  if (!offloadable_end(local_, PartitionTier(*partition_).facts(), written)) return {};
  const Result<ManifestPtr> manifest = refresh_manifest();
  if (!manifest) return manifest.error();
  const auto claim_again = [this] {
    writer_->give_up_claim();
    return after_write(writer_->keep_up());
  };
  if (is_writer && **manifest != *written) return claim_again();
  const Result<Offloaded> result = offload_segments(context_, *partition_, local_, **manifest);
  if (!result) return result.error();
  if (is_writer && result->has_diverged) return claim_again();
  if (!result->missing) return {};
  if (is_writer) return after_write(writer_->upload_again_from(*result->missing));
  return tiering_conflict(
      fmt::format("the manifest lists offset {}, but its objects are missing. This replica keeps "
                  "its local copy",
                  result->missing->value),
      "put the objects back, or make this replica the leader, which uploads them again");
}

std::optional<int64_t> TieredPartition::next_transfer(const TierFacts& facts) const {
  if (wants_recall(facts)) {
    const ManifestPtr known = manifest();
    return known && !known->empty() ? known->bytes() / known->segment_count() : 0;
  }
  if (!writer_ || !writer_->is_claimed() || !is_copying(*facts.config)) return std::nullopt;
  const Offset from = writer_->manifest()->end;
  if (from < facts.log_start || !is_uploadable(facts, from)) return std::nullopt;
  const Segment& segment = *(*facts.segments)[segment_holding(*facts.segments, from)];
  return segment.sealed() ? segment.seal()->bytes : 0;
}

Status TieredPartition::transfer() {
  const TierFacts facts = PartitionTier(*partition_).facts();
  drop_stale_writer(facts);
  if (wants_recall(facts)) {
    const Result<ManifestPtr> manifest = refresh_manifest();
    if (!manifest) return report(manifest.error());
    return report(recall_segment(context_, *partition_, facts, **manifest));
  }
  if (!writer_ || !is_copying(*facts.config)) return {};
  return report(after_write(writer_->upload(facts)));
}

Status TieredPartition::after_write(Status status) {
  const MutexLock lock(mutex_);
  if (writer_ && writer_->is_claimed()) manifest_ = writer_->manifest();
  return status;
}

// Work that a change of the role or the log has overtaken is no failure.
Status TieredPartition::report(Status status) {
  if (status.code() == ErrorCode::FENCED_LEADER_EPOCH) return {};
  const MutexLock lock(mutex_);
  error_ = status ? std::nullopt : std::optional(status.error());
  return status;
}

ManifestPtr TieredPartition::manifest() const {
  const MutexLock lock(mutex_);
  return manifest_;
}

bool TieredPartition::is_manifest_fresh() const {
  const MutexLock lock(mutex_);
  return refreshed_at_ && context_.loop.now() - *refreshed_at_ < Duration::seconds(5);
}

Result<ManifestPtr> TieredPartition::refresh_manifest() {
  const ManifestPtr before = manifest();
  Result<StoredManifest> stored = read_manifest(context_.store, folder_);
  if (!stored) return stored.error();
  auto read = std::make_shared<const Manifest>(std::move(stored->manifest));
  const MutexLock lock(mutex_);
  refreshed_at_ = context_.loop.now();
  if (stored->exists() && (manifest_ == before || read->sequence > manifest_->sequence))
    manifest_ = read;
  return read;
}

Offset TieredPartition::readable_end(const Manifest& manifest) const {
  const PartitionLog& log = *partition_->log();
  const StateLock lock(*log.mutex);
  return manifest_rules::common_end(manifest, log.log->epochs().entries(), log.log->log_end());
}

void TieredPartition::on_read_failed(const Error& error) {
  log_warn_every(Duration::seconds(10), "Failed to read {} from remote storage: {}",
                 partition_->name(), error.message);
  const MutexLock lock(mutex_);
  read_error_ = error;
  read_failed_at_ = context_.loop.now();
}

PartitionTiering TieredPartition::status() const {
  const TierFacts facts = PartitionTier(*partition_).facts();
  const MutexLock lock(mutex_);
  PartitionTiering status =
      report_tiering(context_, *partition_, facts, manifest_.get(), copying_since_);
  if (error_ && error_->code == kTieringConflict) {
    status.conflict = error_;
  } else {
    status.error = error_;
  }
  if (context_.loop.now() - read_failed_at_ < Duration::seconds(60))
    status.read_error = read_error_;
  return status;
}

}  // namespace quokka
