#include "broker/remote/remote_truncation.h"

#include <algorithm>

#include "broker/log/record_copy.h"
#include "broker/remote/boundary_segment.h"
#include "broker/remote/manifest_file.h"
#include "coord/remote/manifest_edits.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

// Removes the producers from `open` that have a marker among the local batches in [from, end).
Status drop_ended(std::vector<ProducerEntry>& open, const PartitionLog& log, Offset from,
                  Offset end) {
  while (!open.empty() && from < end) {
    const Result<std::vector<uint8_t>> batches = read_local_batches(log, from, 1 << 20);
    if (!batches) return batches.error();
    if (batches->empty()) break;
    for (BatchCursor cursor(*batches); const auto batch = cursor.next();) {
      from = batch->next_offset();
      if (from > end || !batch->is_control()) continue;
      std::erase_if(open,
                    [&](const auto& each) { return each.producer_id == batch->producer_id(); });
    }
  }
  return {};
}

// The transaction indexes in the store have the outcomes of the transactions that are open at
// `offset`. The source may have ended those differently, so their uploaded batches go too.
Result<RemotePrefix> cut_manifest(ManifestFile& file, Manifest& next, Offset offset) {
  const auto cut_at = [&](Offset end) -> Result<std::vector<ProducerEntry>> {
    const Status status = manifest_edits::truncate(next, end, file.pages());
    return status ? open_producers(file.context(), file.folder(), next) : status.error();
  };
  Result<std::vector<ProducerEntry>> open = cut_at(offset);
  if (!open) return open.error();
  if (const Status status = drop_ended(*open, *file.partition().log(), next.end, offset); !status)
    return status.error();
  if (!open->empty() && guard_on("M4 transactions")) {
    for (const ProducerEntry& each : *open) offset = std::min(offset, each.open_transaction_start);
    if (open = cut_at(offset); !open) return open.error();
  }
  if (offset > std::max(next.start, PartitionTier(file.partition()).facts().log_start))
    return RemotePrefix{{}, offset, {}, *std::move(open)};
  if (open = cut_at(Offset(0)); !open) return open.error();
  next.start = next.end = Offset(0);
  return RemotePrefix{{}, Offset(0), {}, {}};
}

}  // namespace

Result<RemotePrefix> truncate_remote_log(TierContext& context, Partition& partition,
                                         LeaderEpoch epoch, Offset offset, bool is_dry_run) {
  ManifestFile file(context, partition, epoch);
  Status status = file.load();
  if (status) status = file.check_epoch();
  if (status) status = context.identity.check_writable();
  if (!status) return status.error();
  const Manifest before = *file.manifest();
  // The claim has made the manifest agree with the leader's log.
  if (before.leader_epoch != epoch)
    return Error{ErrorCode::LEADER_NOT_AVAILABLE,
                 "Its leader has not taken over " + file.url() +
                     " yet. If this lasts, `quokka explain` says why."};
  Manifest next = before;
  Result<RemotePrefix> kept = cut_manifest(file, next, offset);
  if (!kept || is_dry_run) return kept;

  const Offset from = std::max(before.start, kept->end);
  const Result<std::string> url =
      from < before.end ? file.supersede(next, before, from) : std::string();
  if (!url) return url.error();
  if (guard_on("M4 uploads")) next.truncated_in = epoch;
  if (status = file.commit_without_role(std::move(next)); !status) return status.error();
  if (!url->empty())
    log_warn(
        "Removed offsets {} to {} from the remote log of the mirror {}. The records are not "
        "deleted before their retention and the grace period end, and {} lists them",
        from, before.end.value - 1, partition.name(), *url);
  return kept;
}

}  // namespace quokka
