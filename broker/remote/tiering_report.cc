#include "broker/remote/tiering_report.h"

#include <algorithm>

#include "broker/remote/deletion_rule.h"
#include "broker/remote/local_retention.h"
#include "broker/remote/manifest_rules.h"
#include "broker/remote/segment_upload.h"
#include "coord/remote/layout.h"

namespace quokka {
namespace {

Error config_conflict(const std::string& topic, const TierFacts& facts) {
  const std::string retention =
      fmt::format("retention.ms={},retention.bytes={}", facts.record.retention_ms,
                  facts.record.retention_bytes);
  const std::string command = fmt::format(
      "run `kafka-configs.sh --bootstrap-server HOST:PORT --alter --topic {} --add-config "
      "remote.storage.enable=true,cleanup.policy=delete,{}`",
      topic, retention);
  if (facts.conflict == ConfigConflict::shorter_retention) {
    return tiering_conflict(
        "the topic's config in ZooKeeper is older than the last one that the "
        "partition had, and would delete more than " +
            retention,
        "if this lasts, " + command);
  }
  const char* otherwise =
      facts.record.changed_ms == TierRecord::kDisputed
          ? "You can turn tiering off afterwards"
          : "If it was turned off on purpose, set remote.log.delete.on.disable=true instead";
  return tiering_conflict(
      "the partition is tiered, but the topic's config in ZooKeeper says that it is not, as after "
      "the restore of an older backup",
      command + ", and set the local retention again. " + otherwise);
}

std::optional<SetAsideRecords> latest_set_aside(const TierContext& context,
                                                const Manifest& manifest, const TierFacts& facts) {
  const Duration grace = context.settings.grace;
  std::optional<SetAsideRecords> latest;
  const auto note = [&](const RemoteName& name, Offset start, int64_t since_ms) {
    if (has_grace_ended(since_ms, grace, context.loop.wall_now())) return;
    const WallTime until{since_ms + grace.to_millis()};
    if (!latest || until.ms > latest->kept_until.ms)
      latest = {remote_layout::name_text(name), start, name.end, until};
  };
  for (const SupersededManifest& old : manifest.superseded)
    if (old.kept_from < old.name.end) note(old.name, old.kept_from, old.since_ms);
  for (const UnlistedUpload& each : manifest.unlisted) {
    if (manifest_rules::has_other_records(each.name, facts.epochs) &&
        each.name.end > manifest.start)
      note(each.name, each.name.base, each.since_ms);
  }
  return latest;
}

// It uses modification times, because the largest timestamp of a segment may need a disk read.
int64_t expired_bytes_from(size_t first, const TierFacts& facts, WallTime now) {
  const manifest_rules::Retention retention = local_retention_of(*facts.config);
  const SegmentList& segments = *facts.segments;
  int64_t bytes_after = facts.local_bytes, expired = 0;
  for (size_t i = 0; i + 1 < segments.size(); ++i) {
    const Segment::Seal& seal = *segments[i]->seal();
    bytes_after -= seal.bytes;
    if (!retention.has_expired(seal.modified_ms, bytes_after, now)) break;
    if (i >= first) expired += seal.bytes;
  }
  return expired;
}

}  // namespace

PartitionTiering report_tiering(const TierContext& context, const Partition& partition,
                                const TierFacts& facts, const Manifest* manifest,
                                WallTime copying_since) {
  PartitionTiering status;
  status.partition = partition.name();
  status.log_directory = partition.log()->health()->path();
  status.is_leader =
      facts.role == TierFacts::Role::leader || facts.role == TierFacts::Role::deferred_leader;
  status.awaits_manifest = facts.role == TierFacts::Role::deferred_leader && !facts.deferred_until;
  status.is_paused = !is_copying(*facts.config);
  status.is_recalling = facts.config->quokka_remote_recall;
  status.log_start = facts.log_start;
  status.local_start = facts.local_start;
  status.local_bytes = facts.local_bytes;
  if (facts.conflict != ConfigConflict::none)
    status.conflict = config_conflict(partition.name().topic, facts);
  if (manifest != nullptr) {
    if (!manifest->empty()) status.remote_end = manifest->end;
    status.remote_bytes = manifest->bytes();
    status.remote_segments = manifest->segment_count();
    if (status.is_leader) status.set_aside = latest_set_aside(context, *manifest, facts);
  }
  if (!status.is_leader || !facts.config->remote_storage_enable) return status;
  if (const SpaceStatus space = partition.log()->health()->space().status();
      space.disk.total_bytes > 0)
    status.room_bytes = std::max<int64_t>(0, space.disk.free_bytes - space.reserve_bytes);
  const SegmentList& segments = *facts.segments;
  const Offset from = std::max(status.remote_end, facts.log_start);
  const size_t first = segment_holding(segments, from);
  status.overdue_bytes = expired_bytes_from(first, facts, context.loop.wall_now());
  for (size_t i = first; i + 1 < segments.size(); ++i) {
    const Segment::Seal& seal = *segments[i]->seal();
    status.lag_bytes += seal.bytes;
    if (status.lag_segments++ > 0) continue;
    const int64_t since = std::max(seal.modified_ms, copying_since.ms);
    status.lag_time = Duration::millis(std::max<int64_t>(0, context.loop.wall_now().ms - since));
    status.waits_for_transaction =
        facts.last_stable_offset < std::min(seal.next_offset, facts.high_watermark);
  }
  return status;
}

}  // namespace quokka
