#include "broker/remote/local_offload.h"

#include <algorithm>

#include "broker/remote/history_proof.h"
#include "broker/remote/manifest_rules.h"
#include "broker/remote/stored_uploads.h"
#include "coord/remote/layout.h"
#include "coord/remote/stored_documents.h"
#include "protocol/base/guard.h"

namespace quokka {
namespace {

// The mark must be durable before the log depends on remote storage.
Status record_remote_records(TierContext& context, Partition& partition, const Manifest& manifest,
                             Offset end) {
  int64_t largest = -1;
  for (const RemotePage& page : manifest.pages) largest = std::max(largest, page.max_timestamp);
  for (const RemoteSegment& each : manifest.segments) {
    if (each.name.base >= end) break;
    largest = std::max(largest, each.max_timestamp >= 0 ? each.max_timestamp : each.modified_ms);
  }
  PartitionTier(partition).update_record([&](TierRecord& record) {
    record.remote_end = end;
    record.remote_timestamp = largest;
  });
  const Result<Offset> flushed = context.directories.upkeep().flush(partition.log());
  return flushed ? Status() : flushed.error();
}

}  // namespace

std::optional<Offset> offloadable_end(const LocalRetention& local, const TierFacts& facts,
                                      const Manifest* manifest) {
  if (!is_copying(*facts.config) || facts.segments->size() == 1) return std::nullopt;
  Offset end = local.expired_end(facts);
  if (manifest != nullptr && guard_on("T12")) {
    end = std::min(end, manifest_rules::uploaded_end(*manifest, facts.epochs, facts.log_start,
                                                     facts.high_watermark));
  }
  if (end < (*facts.segments)[1]->base_offset()) return std::nullopt;
  const auto above = std::ranges::upper_bound(*facts.segments, end, {}, &Segment::base_offset);
  return (*std::prev(above))->base_offset();
}

Result<Offloaded> offload_segments(TierContext& context, Partition& partition,
                                   LocalRetention& local, const Manifest& manifest) {
  const PartitionTier tier(partition);
  const std::string folder =
      remote_layout::partition_folder(partition.name(), partition.topic_id());
  const PageReader pages = [&](const RemoteName& name) {
    return read_manifest_page(context.store, folder, name);
  };
  Offloaded result;
  Offset limit;
  {
    const TierFacts facts = tier.facts();
    const std::optional<Offset> wanted = offloadable_end(local, facts, &manifest);
    if (!wanted) return result;
    const Result<Offset> stored =
        stored_end(context.store, folder, manifest, facts.local_start, *wanted, pages);
    if (!stored) return stored.error();
    const Result<Offset> proven =
        proven_end(context, partition, facts, manifest, facts.high_watermark, pages);
    if (!proven) return proven.error();
    if (*stored < *wanted && guard_on("T30")) result.missing = *stored;
    result.has_diverged = !result.missing && *proven < *wanted && guard_on("T12");
    limit = std::min(result.missing.value_or(*wanted), guard_on("T12") ? *proven : *wanted);
    if (limit < (*facts.segments)[1]->base_offset()) return result;
  }
  Status status = record_remote_records(context, partition, manifest, limit);
  for (Offset last_start; status;) {
    const TierFacts facts = tier.facts();
    const std::optional<Offset> end = offloadable_end(local, facts, &manifest);
    const Offset start = facts.segments->front()->base_offset();
    if (!end || start >= limit || std::exchange(last_start, start) == start) return result;
    if (guard_on("T24")) status = context.identity.check();
    if (status) status = local.remove_below(facts, std::min(*end, limit));
  }
  return status.error();
}

}  // namespace quokka
