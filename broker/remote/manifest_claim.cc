#include "broker/remote/manifest_claim.h"

#include <algorithm>

#include "broker/remote/boundary_segment.h"
#include "broker/remote/deletion_rule.h"
#include "broker/remote/history_proof.h"
#include "broker/remote/manifest_rules.h"
#include "broker/replica/replica_control.h"
#include "coord/remote/layout.h"
#include "coord/remote/tiering_status.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

// A broker that was down while tiering was enabled loads its log with a start offset of 0. Unlike a
// log with remote records, such a log has no leader epochs below its first segment.
bool expects_remote_records(const TierFacts& facts) {
  return facts.log_start < facts.local_start && !facts.epochs.empty() &&
         facts.epochs.front().start < facts.local_start;
}

template <class Predicate>
bool has_complete_upload(const StoredUploads& uploads, Predicate matches) {
  return std::ranges::any_of(
      uploads, [&](const auto& each) { return is_complete(each.second) && matches(each.first); });
}

bool is_accounted_for(const Manifest& manifest, const RemoteName& name) {
  const auto has_it = [&](const SupersededManifest& old) { return may_list(old, name); };
  return std::ranges::any_of(manifest.superseded, has_it) ||
         std::ranges::contains(manifest.unlisted, name, &UnlistedUpload::name);
}

// An old manifest may list objects that were deleted and then uploaded again under other names.
bool has_replaceable_entry(const Manifest& manifest, const StoredUploads& uploads) {
  return std::ranges::any_of(manifest.segments, [&](const RemoteSegment& entry) {
    return !has_objects_of(uploads, entry) &&
           has_complete_upload(uploads, [&](const RemoteName& name) {
             return name != entry.name && name.base < entry.end && name.end > entry.name.base;
           });
  });
}

// The records of a log that ends below the remote one have expired, unless they were written later.
bool has_only_earlier_epochs(const TierFacts& facts, const Manifest& manifest) {
  const LeaderEpoch first =
      manifest.epochs.empty() ? manifest.leader_epoch : manifest.epochs.front().epoch;
  return std::ranges::none_of(facts.epochs, [&](const EpochStart& each) {
    return each.start < facts.log_end && each.epoch > first;
  });
}

RemotePrefix prefix_of(const Manifest& manifest, const TierFacts& facts) {
  RemotePrefix remote{std::max(manifest.start, facts.log_start), manifest.end, {}, {}};
  for (const RemoteEpoch& entry : manifest.epochs) remote.epochs.assign(entry.epoch, entry.start);
  remote.epochs.truncate_from_start(remote.log_start);
  return remote;
}

}  // namespace

Status ManifestClaim::commit(Manifest next, StoredUploads uploads, Offset kept_from) {
  const Manifest& stored = *file_.manifest();
  // These are still listed, or they have expired or were superseded.
  for (const RemoteSegment& segment : stored.segments) uploads.erase(segment.name);
  if (!retention_.note_unlisted(next, uploads, kept_from) && next.start > stored.start) {
    return tiering_conflict(file_.url() + " omits too many of the partition's objects",
                            "run " + file_.repair_command("") + ", and again with --execute");
  }
  const Status status = file_.context().identity.check_writable();
  return status ? file_.commit(std::move(next)) : status;
}

Result<StoredUploads> ManifestClaim::load() {
  if (const Status status = file_.load(); !status) return status.error();
  return list_uploads(file_.context().store, file_.folder(),
                      manifest_rules::inline_base(*file_.manifest()));
}

Status ManifestClaim::repair() {
  TierContext& context = file_.context();
  const Result<RepairPlan> plan = repair_.plan(context.loop.wall_now());
  if (!plan) return plan.error();
  if (!plan->new_gaps.empty() || !plan->undecided.empty()) {
    const std::string loss =
        plan->new_gaps.empty()
            ? fmt::format("the outcome of the transaction at offset {} is",
                          plan->undecided[0].value)
            : fmt::format("the offsets {} to {} are", plan->new_gaps[0].first.value,
                          plan->new_gaps[0].end.value - 1);
    return tiering_conflict(
        fmt::format("{} omits the latest objects, and {} missing there", file_.url(), loss),
        "put the missing objects back, or accept their loss with " +
            file_.repair_command(" --accept-gaps --execute"));
  }
  if (!plan->is_needed()) return {};
  Status status = PartitionTier(file_.partition()).check_elected(file_.epoch());
  if (status) status = context.identity.check_writable();
  if (status) status = repair_.apply(*plan, context.store);
  if (status) {
    log_warn("{} was missing or old. It lists the objects up to offset {} again", file_.url(),
             plan->manifest.end.value - 1);
  }
  return status;
}

Result<std::optional<RemotePrefix>> ManifestClaim::resume() {
  const Result<StoredUploads> uploads = load();
  const PartitionTier tier(file_.partition());
  const TierFacts facts = tier.facts();
  const auto is_ahead = [&](const RemoteName& name) {
    return name.end > facts.log_end && !manifest_rules::has_other_records(name, facts.epochs);
  };
  if (uploads.code() == kTieringConflict) {
    // The manifest is damaged, but the objects still show whether the log is too short.
    const auto all = list_uploads(file_.context().store, file_.folder(), Offset(0));
    if (all && !has_complete_upload(*all, is_ahead) && facts.deferred_until) return {std::nullopt};
    if (all) (void)file_.partition().control().insist_on_waiting(file_.epoch());
  }
  if (!uploads) return uploads.error();
  Manifest next = *file_.manifest();
  const bool is_old = has_complete_upload(*uploads, [&](const RemoteName& name) {
    return name.end > next.end && is_ahead(name) && !next.has_abandoned(name);
  });
  if (next.end <= facts.log_end && !is_old) return {std::nullopt};

  Status status = file_.partition().control().insist_on_waiting(file_.epoch());
  if (status && is_old) status = repair();
  if (status && is_old) status = file_.load();
  if (status) status = file_.check_epoch();
  if (!status) return status.error();
  next = *file_.manifest();
  const Result<bool> continues = next.end > facts.log_end ? includes_log(next, facts) : false;
  if (!continues) return continues.error();
  if (!*continues) return {std::nullopt};

  Result<std::vector<ProducerEntry>> producers = std::vector<ProducerEntry>();
  if (file_.partition().state().is_mirror)
    producers = open_producers(file_.context(), file_.folder(), next);
  else if (status = commit_boundary(next); !status)
    return status.error();
  if (!producers) return producers.error();
  log_info("Restoring {} from remote storage: its local log ends at offset {}, and continues at {}",
           file_.partition().name(), facts.log_end, next.end);
  RemotePrefix prefix = prefix_of(next, facts);
  prefix.producers = *std::move(producers);
  return {std::move(prefix)};
}

Status ManifestClaim::commit_boundary(Manifest& next) {
  const auto boundary =
      upload_boundary_segment(file_.context(), file_.folder(), next, file_.epoch());
  if (!boundary) return boundary.error();
  if (!*boundary) return {};
  const RemoteEpoch own{file_.epoch(), next.end};
  Status status = manifest_edits::append(next, **boundary, {&own, 1});
  if (status) status = file_.context().identity.check_writable();
  return status ? file_.commit(next) : status;
}

Result<bool> ManifestClaim::includes_log(const Manifest& next, const TierFacts& facts) {
  if (facts.log_end <= next.start) return has_only_earlier_epochs(facts, next);
  const Result<Offset> proven =
      proven_end(file_.context(), file_.partition(), facts, next, facts.log_end, file_.pages());
  if (!proven) return proven.error();
  if (*proven < facts.log_end) return false;
  const Result<Offset> stored =
      stored_end(file_.context().store, file_.folder(), next,
                 std::max(facts.local_start, next.start), facts.log_end, file_.pages());
  if (!stored) return stored.error();
  if (*stored >= facts.log_end) return true;
  // If only a gap follows, the log has all records that still exist.
  bool has_later_records = false;
  const Status visited =
      visit_segments(next, facts.log_end, file_.pages(), [&](const RemoteSegment& segment) {
        has_later_records = !segment.is_gap();
        return !has_later_records;
      });
  if (!visited) return visited.error();
  if (!has_later_records) return false;
  return tiering_conflict(
      fmt::format("remote storage has records up to offset {}, but the leader's log ends at offset "
                  "{}. Its record at offset {} is missing in remote storage",
                  next.end.value - 1, facts.log_end.value, stored->value),
      "put the missing objects back and run " + file_.repair_command(" --execute") +
          ". To do without the local records instead, stop the replicas and move the partition's "
          "directories out of log.dirs");
}

Status ManifestClaim::claim() {
  Result<StoredUploads> uploads = load();
  if (!uploads) return uploads.error();
  // The log is examined after the store, so that it has all records that were uploaded.
  const PartitionTier tier(file_.partition());
  const TierFacts facts = tier.facts();
  LeaderEpoch upload_epoch;
  for (const auto& [name, upload] : *uploads)
    upload_epoch = std::max(upload_epoch, name.leader_epoch);
  Status status = file_.check_epoch(upload_epoch);
  if (status) status = tier.check_leading(file_.epoch());
  if (!status) return status;
  // Records that the log lacks are listed first, so that reconcile() keeps them as superseded. If
  // that is impossible, they stay as unlisted uploads.
  const auto is_foreign = [&](const RemoteName& name) {
    const Manifest& stored = *file_.manifest();
    return name.end > stored.end && !is_accounted_for(stored, name) &&
           (name.end > facts.log_end || manifest_rules::has_other_records(name, facts.epochs));
  };
  if (has_complete_upload(*uploads, is_foreign) ||
      has_replaceable_entry(*file_.manifest(), *uploads)) {
    if (status = repair(); !status && status.code() != kTieringConflict) return status;
    if (uploads = load(); !uploads) return uploads.error();
    if (status = file_.check_epoch(); !status) return status;
  }

  Manifest next = *file_.manifest();
  status = reconcile_with_last_gap(next, facts);
  if (!status) return status;
  if (const Offset from = manifest_rules::inline_base(next);
      from < manifest_rules::inline_base(*file_.manifest())) {
    uploads = list_uploads(file_.context().store, file_.folder(), from);
    if (!uploads) return uploads.error();
  }
  // The start offset of a manifest that has no record in common with the log may be that of another
  // history, and then says nothing about the objects below it.
  const Offset kept_from = next.empty() ? std::min(next.start, facts.log_start) : next.start;
  const Offset listed_end = next.end;
  const Status reached = reach_local_log(next, *uploads, facts);
  // Consumers need not wait for the records before a hole.
  const bool has_progress =
      reached.code() == kTieringConflict && !next.empty() && next.end > listed_end;
  // The repair can use more uploads, for example those whose indexes it must rebuild. Without a
  // manifest, it would take missing first segments for expired ones.
  if (reached.code() == kTieringConflict && !has_progress && file_.exists()) (void)repair();
  if (!reached && !has_progress) return reached;
  next.retention = retention_record(facts.record);
  status = commit(std::move(next), *std::move(uploads), kept_from);
  if (status) status = reached;
  return status
             ? file_.partition().control().raise_log_start(file_.epoch(), file_.manifest()->start)
             : status;
}

// Only the log knows the leader epochs of a gap at the end, and it may have some of its records.
Status ManifestClaim::reconcile_with_last_gap(Manifest& next, const TierFacts& facts) {
  const Offset gap_end = std::min(next.end, facts.local_start);
  Offset gap_base = next.end;
  for (auto each = next.segments.rbegin(); each != next.segments.rend() && each->is_gap(); ++each)
    gap_base = std::max(each->name.base, next.start);
  Status status = manifest_edits::truncate(next, gap_base, file_.pages());
  if (status) status = reconcile(next, facts);
  if (status && next.end >= gap_base && next.end < gap_end) {
    status = manifest_edits::append(next, gap_segment(next.end, gap_end),
                                    manifest_rules::remote_epochs(facts.epochs));
  }
  return status;
}

// Removes the remote records that the leader's log does not have. If a second unclean election has
// brought back an earlier history, the records that are missing are in a superseded manifest.
Status ManifestClaim::reconcile(Manifest& next, const TierFacts& facts) {
  const auto keep_common = [&](Manifest& manifest) -> Status {
    const Result<Offset> end = proven_end(file_.context(), file_.partition(), facts, manifest,
                                          facts.log_end, file_.pages());
    return end ? manifest_edits::truncate(manifest, *end, file_.pages()) : end.error();
  };
  const auto reach = [&](const Manifest& manifest) {
    return manifest.empty() ? facts.log_start : std::max(facts.log_start, manifest.end);
  };
  const Manifest before = next;
  if (Status status = keep_common(next); !status) return status;
  const Offset common = next.end;
  if (next.empty()) next.start = next.end = std::min(next.start, facts.local_start);
  for (const SupersededManifest& entry : before.superseded) {
    if (std::min(entry.name.end, facts.log_end) <= reach(next)) continue;
    Result<Manifest> old =
        read_superseded_manifest(file_.context().store, file_.folder(), entry.name);
    if (old.code() == kMissingObject) continue;  // an operator has deleted it
    if (!old) return old.error();
    Status status = manifest_edits::set_start(*old, entry.start, file_.pages());
    if (status) status = keep_common(*old);
    if (!status) return status;
    // The leader uploads again what it has, and what the store has lost.
    const Result<Offset> stored =
        stored_end(file_.context().store, file_.folder(), *old,
                   std::max({reach(next), facts.local_start, old->start}), old->end, file_.pages());
    if (!stored) return stored.error();
    if (status = manifest_edits::truncate(*old, *stored, file_.pages()); !status) return status;
    if (reach(*old) <= reach(next)) continue;
    next = *std::move(old);
    next.superseded = before.superseded;
    next.unlisted = before.unlisted;
  }
  if (common >= before.end) return {};
  const Result<std::string> url = file_.supersede(next, before, common);
  if (!url) return url.error();
  log_error(
      "The remote log of {} diverges from the leader's log, as after an unclean leader "
      "election. It ended at offset {}, and continues from offset {} now. The other records "
      "are not deleted before their retention and the grace period end, and {} lists them",
      file_.partition().name(), before.end, reach(next), *url);
  return {};
}

// The store has the only copy of the records below the local log start offset.
Status ManifestClaim::reach_local_log(Manifest& next, const StoredUploads& uploads,
                                      const TierFacts& facts) {
  const Offset listed_end = next.end;
  const auto adopt = [&] {
    return guard_on("T29") ? adopter_.follow_log(next, uploads, facts, facts.local_start)
                           : Status();
  };
  Status status;
  if (next.empty() && facts.log_start < next.start) {
    Manifest whole = next;
    whole.start = whole.end = facts.log_start;
    status = adopter_.follow_log(whole, uploads, facts, facts.local_start);
    if (whole.end >= next.start) next = std::move(whole);
  }
  if (status) status = adopt();
  if (status && next.end < facts.log_start) {
    status = retention_.follow_log_start(next, facts);
    if (status) status = adopt();
  }
  if (!status) return status;
  if (next.end >= facts.local_start) {
    if (!next.empty() && next.end > listed_end) {
      log_warn("{} was missing or old. It lists the objects up to offset {} again", file_.url(),
               next.end.value - 1);
    }
    return {};
  }
  const auto is_below = [&](const RemoteName& name) {
    return name.end > next.end && name.base < facts.local_start;
  };
  if (next.empty() && !expects_remote_records(facts) && !has_complete_upload(uploads, is_below)) {
    next.start = next.end = facts.local_start;
    return {};
  }
  return tiering_conflict(
      fmt::format("the leader's local log begins at offset {}, but remote storage has no intact "
                  "segment with offset {}",
                  facts.local_start.value, next.end.value),
      "put the missing objects back, or make a replica the leader that still has the records. "
      "Otherwise accept their loss with " +
          file_.repair_command(
              fmt::format(" --accept-gaps --end-offset {} --execute", facts.local_start.value)));
}

}  // namespace quokka
