#include "broker/remote/tiered_partition.h"

#include <algorithm>

#include "broker/remote/manifest_rules.h"
#include "broker/remote/segment_recall.h"
#include "broker/remote/segment_upload.h"
#include "coord/remote/layout.h"
#include "protocol/base/guard.h"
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
      copying_since_(context.loop.wall_now()) {}

TieredPartition::Upkeep TieredPartition::keep_up(bool is_store_usable) {
  PartitionTier tier(*partition_);
  TierFacts facts = tier.facts();
  drop_stale_writer(facts);
  if (facts.role == TierFacts::Role::none) return {};
  // Without a topic id, a recreated topic would find the objects of its predecessor.
  const bool has_id = !partition_->topic_id().is_zero();
  if (facts.role == TierFacts::Role::deferred_leader &&
      (!facts.config->remote_storage_enable || !has_id))
    return {report(tier.resume_leading(facts.leader_epoch, std::nullopt))};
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
  const Status status = keep_up_with_store(facts);
  const std::optional<int64_t> bytes = next_transfer(tier.facts());
  // The error of a transfer stands until the transfer succeeds.
  return {status && bytes ? status : report(status), bytes};
}

Status TieredPartition::keep_up_with_store(TierFacts& facts) {
  if (facts.role == TierFacts::Role::deferred_leader) {
    if (Status status = resume_leading(facts); !status) return status;
    facts = PartitionTier(*partition_).facts();
  }
  const Status led = facts.role == TierFacts::Role::leader ? after_write(lead(facts)) : Status();
  // Objects that cannot be deleted must not fill the local disk.
  const Status deleted = led || writer_ ? delete_local_segments() : led;
  return led ? deleted : led;
}

Status TieredPartition::resume_leading(const TierFacts& facts) {
  const auto remote = ManifestWriter(context_, *partition_, facts.leader_epoch).resume(facts);
  if (!remote) return remote.error();
  return PartitionTier(*partition_).resume_leading(facts.leader_epoch, *remote);
}

void TieredPartition::drop_stale_writer(const TierFacts& facts) {
  if (writer_ && facts.role == TierFacts::Role::leader && writer_->epoch() == facts.leader_epoch &&
      has_purged_ != facts.config->remote_storage_enable)
    return;
  writer_.reset();
  described_.reset();
}

Status TieredPartition::lead(const TierFacts& facts) {
  const LogConfig& config = *facts.config;
  if (!config.remote_storage_enable && !config.remote_log_delete_on_disable) return {};
  if (!writer_) {
    writer_.emplace(context_, *partition_, facts.leader_epoch);
    has_purged_ = !config.remote_storage_enable;
    if (Status status = has_purged_ ? writer_->purge() : writer_->claim(); !status) return status;
  }
  // The description tells tools why the records are gone. A topic that was never tiered has none.
  if (has_purged_) return writer_->manifest()->sequence > 0 ? describe_topic() : Status();
  if (Status status = describe_topic(); !status) return status;
  const Status expired = writer_->expire(facts);
  return expired ? writer_->clean_up() : expired;
}

Status TieredPartition::describe_topic() {
  if (partition_->name().partition.value != 0) return {};
  std::optional<RemoteTopic> topic = context_.describe_topic(partition_->topic_id());
  if (!topic || topic == described_) return {};
  const std::string content = encode_remote_topic(*topic);
  Status status = context_.identity.check();
  if (status) {
    status = context_.store.put(remote_layout::topic_key(topic->name, topic->id),
                                body_of(bytes_of(content)));
  }
  if (status) described_ = std::move(topic);
  return status;
}

// Each deletion rests on a manifest that was read just before it, also on the leader.
Status TieredPartition::delete_local_segments() {
  const PartitionTier tier(*partition_);
  const auto deletable_end = [this](const TierFacts& facts, const Manifest* manifest) {
    if (!is_copying(*facts.config) || facts.segments->size() == 1) return std::optional<Offset>();
    Offset end = local_.expired_end(facts);
    if (manifest != nullptr && guard_on("T12")) {
      end = std::min(end, manifest_rules::uploaded_end(*manifest, facts.epochs, facts.log_start,
                                                       facts.high_watermark));
    }
    return end >= (*facts.segments)[1]->base_offset() ? std::optional(end) : std::nullopt;
  };
  if (!deletable_end(tier.facts(), writer_ ? writer_->manifest().get() : nullptr)) return {};
  const Result<ManifestPtr> manifest = refresh_manifest();
  if (!manifest) return manifest.error();
  for (Offset last_start; true;) {
    const TierFacts facts = tier.facts();
    const std::optional<Offset> end = deletable_end(facts, manifest->get());
    const Offset start = facts.segments->front()->base_offset();
    if (!end || std::exchange(last_start, start) == start) return {};
    Status status = guard_on("T24") ? context_.identity.check() : Status();
    if (status) status = local_.remove_below(facts, *end);
    if (!status) return status;
  }
}

std::optional<int64_t> TieredPartition::next_transfer(const TierFacts& facts) const {
  if (wants_recall(facts)) {
    const ManifestPtr known = manifest();
    return known && !known->empty() ? known->bytes() / known->segment_count() : 0;
  }
  if (!writer_ || !is_copying(*facts.config)) return std::nullopt;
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
  if (writer_ && !writer_->is_valid()) writer_.reset();
  const MutexLock lock(mutex_);
  if (writer_) manifest_ = writer_->manifest();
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

Result<ManifestPtr> TieredPartition::refresh_manifest() {
  const ManifestPtr before = manifest();
  Result<StoredManifest> stored = read_manifest(context_.store, folder_);
  if (!stored) return stored.error();
  auto read = std::make_shared<const Manifest>(std::move(stored->manifest));
  const MutexLock lock(mutex_);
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
  PartitionTiering status;
  status.partition = partition_->name();
  status.log_directory = partition_->log()->health()->path();
  status.awaits_manifest = facts.role == TierFacts::Role::deferred_leader;
  status.is_leader = facts.role == TierFacts::Role::leader || status.awaits_manifest;
  status.is_paused = !is_copying(*facts.config);
  status.is_recalling = facts.config->quokka_remote_recall;
  status.log_start = facts.log_start;
  status.local_start = facts.local_start;
  status.local_bytes = facts.local_bytes;

  const MutexLock lock(mutex_);
  status.error = error_;
  if (context_.loop.now() - read_failed_at_ < Duration::seconds(60))
    status.read_error = read_error_;
  if (manifest_) {
    if (!manifest_->empty()) status.remote_end = manifest_->end;
    status.remote_bytes = manifest_->bytes();
    status.remote_segments = manifest_->segment_count();
  }
  if (!status.is_leader || !facts.config->remote_storage_enable) return status;
  const SegmentList& segments = *facts.segments;
  const Offset from = std::max(status.remote_end, facts.log_start);
  for (size_t i = segment_holding(segments, from); i + 1 < segments.size(); ++i) {
    const Segment::Seal& seal = *segments[i]->seal();
    status.lag_bytes += seal.bytes;
    if (status.lag_segments++ > 0) continue;
    const int64_t since = std::max(seal.modified_ms, copying_since_.ms);
    status.lag_time = Duration::millis(std::max<int64_t>(0, context_.loop.wall_now().ms - since));
    status.waits_for_transaction =
        facts.last_stable_offset < std::min(seal.next_offset, facts.high_watermark);
  }
  return status;
}

}  // namespace quokka
