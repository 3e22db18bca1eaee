#include "broker/remote/remote_retention.h"

#include <algorithm>

#include "broker/remote/manifest_rules.h"
#include "broker/remote/object_remover.h"
#include "broker/remote/segment_upload.h"
#include "broker/replica/replica_control.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr size_t kUnlistedMax = 10'000;

// A segment that is uploaded in part does not count, so retention errs towards keeping records.
int64_t local_only_bytes(const TierFacts& facts, Offset remote_end) {
  int64_t bytes = facts.local_bytes;
  for (const SegmentPtr& segment : *facts.segments) {
    if (!guard_on("T1") || segment->base_offset() >= remote_end) break;
    bytes = segment->sealed() ? bytes - segment->seal()->bytes : 0;
  }
  return bytes;
}

// The end of all records that the manifest knows, including superseded ones.
Offset known_end(const Manifest& manifest) {
  Offset end = manifest.end;
  for (const SupersededManifest& old : manifest.superseded) end = std::max(end, old.name.end);
  return end;
}

// A recall fills a gap with a segment whose modification time is 0. That still shows the gap if a
// repair has closed it in the manifest since.
bool lacks_records_of(const TierFacts& facts, const Manifest& manifest, const RemoteName& upload) {
  const auto is_gap_in_it = [&](const RemoteSegment& entry) {
    return entry.is_gap() && entry.name.base < upload.end && upload.base < entry.end;
  };
  if (std::ranges::any_of(manifest.segments, is_gap_in_it)) return true;
  const auto is_filler = [&](const SegmentPtr& segment) {
    return segment->sealed() && segment->seal()->modified_ms == 0 &&
           segment->base_offset() < upload.end && upload.base < segment->seal()->next_offset;
  };
  const auto from = facts.segments->begin() +
                    static_cast<ptrdiff_t>(segment_holding(*facts.segments, upload.base));
  const auto to =
      std::ranges::lower_bound(from, facts.segments->end(), upload.end, {}, &Segment::base_offset);
  return manifest_rules::has_other_records(upload, facts.epochs) ||
         std::any_of(from, to, is_filler);
}

// After a recall over a gap, the manifest must first list the objects that the purge keeps.
bool may_purge_without_write(const Manifest& manifest, const TierFacts& facts) {
  return !facts.config->quokka_remote_recall ||
         !lacks_records_of(facts, manifest,
                           {manifest.start, manifest.end, LeaderEpoch(INT32_MAX), 0});
}

// A recall asks only to delete what the replicas have. Returns false if `next` has no room for the
// rest.
bool keep_unrecalled(Manifest& next, const StoredUploads& uploads, const TierFacts& facts,
                     WallTime now) {
  for (const auto& [name, upload] : uploads) {
    const auto keeps_it = [&found = name](const SupersededManifest& old) {
      return protects(old, found);
    };
    if (upload.log_bytes <= 0 || name.end <= facts.log_start ||
        !lacks_records_of(facts, next, name) || std::ranges::any_of(next.superseded, keeps_it) ||
        std::ranges::contains(next.unlisted, name, &UnlistedUpload::name))
      continue;
    if (next.unlisted.size() >= kUnlistedMax) return false;
    next.unlisted.push_back({name, now.ms});
  }
  return true;
}

}  // namespace

Result<Offset> RemoteRetention::justified_start(const Manifest& manifest, const TierFacts& facts) {
  Offset start = std::max(manifest.start, std::min(facts.record.requested_start, facts.log_start));
  // An old manifest still lists the pages that have expired since.
  for (const RemotePage& page : manifest.pages) {
    if (page.name.end > facts.log_start) break;
    if (file_.pages()(page.name).code() == kMissingObject) start = std::max(start, page.name.end);
  }
  const LogConfig& config = *facts.config;
  if (!config.cleanup_delete) return start;
  Manifest rest = manifest;
  if (const Status status = manifest_edits::set_start(rest, start, file_.pages()); !status)
    return status.error();
  const Result<Offset> retained = manifest_rules::retained_start(
      rest, {config.retention_ms, config.retention_bytes}, local_only_bytes(facts, manifest.end),
      file_.context().loop.wall_now(), file_.pages());
  if (!retained) return retained;
  if (file_.context().hold().holds_retention())
    return std::max(start, std::min(*retained, facts.log_start));
  // The high watermark of a new leader may still be below the end of the remote log.
  return std::max(start, std::min(*retained, facts.high_watermark));
}

Status RemoteRetention::follow_log_start(Manifest& next, const TierFacts& facts) {
  const Result<Offset> justified = justified_start(next, facts);
  if (!justified) return justified.error();
  Status status = manifest_edits::set_start(next, *justified, file_.pages());
  if (!status || next.start >= facts.log_start) return status;
  std::optional<Offset> first_stored;
  if (!next.empty()) {
    const auto uploads =
        list_uploads(file_.context().store, file_.folder(), Offset(0), facts.log_start);
    if (!uploads) return uploads.error();
    for (const auto& [name, upload] : *uploads) {
      if (name.end > next.start && name.end <= facts.log_start && name.base < next.end &&
          upload.log_bytes > 0 && !first_stored)
        first_stored = std::max(name.base, next.start);
    }
  }
  if (first_stored) {
    Manifest old = next;
    status = manifest_edits::set_start(old, *first_stored, file_.pages());
    if (status) status = manifest_edits::truncate(old, facts.log_start, file_.pages());
    if (!status) return status;
    const Result<std::string> url = file_.supersede(next, old, old.start);
    if (!url) return url.error();
    log_warn(
        "The log start offset of {} has risen to {}, but this replica has seen no request to "
        "delete "
        "the remote records from offset {} on. They stay for the grace period, and {} lists them",
        file_.partition().name(), facts.log_start, old.start, *url);
  }
  return manifest_edits::set_start(next, facts.log_start, file_.pages());
}

Status RemoteRetention::expire(const TierFacts& facts) {
  TierContext& context = file_.context();
  const ManifestPtr before = file_.manifest();
  Manifest next = *before;
  next.retention = retention_record(facts.record);
  Status status;
  if (facts.conflict == ConfigConflict::none) {
    for (SupersededManifest& old : next.superseded) {
      if (!context.hold().is_active() &&
          has_grace_ended(old.since_ms, context.settings.grace, context.loop.wall_now()))
        old.kept_from = old.name.end;
    }
    status = follow_log_start(next, facts);
  }
  if (status && next != *before) {
    status = context.identity.check_writable();
    if (status) status = file_.commit(std::move(next));
  }
  if (!status) return status;
  const Manifest& after = *file_.manifest();
  has_expired_ |= after.start != before->start || after.superseded != before->superseded;
  if (const int64_t segments = before->segment_count() - after.segment_count(); segments > 0) {
    log_info("Deleting {} remote segments of {} with {} bytes; the log start offset is {} now",
             segments, file_.partition().name(), before->bytes() - after.bytes(), after.start);
  }
  return file_.partition().control().raise_log_start(file_.epoch(), after.start);
}

Result<ExpiredRecords> RemoteRetention::preview(const TierFacts& facts) {
  const ManifestPtr manifest = file_.manifest();
  if (!manifest || facts.conflict != ConfigConflict::none) return ExpiredRecords();
  const PartitionLog& shared = *file_.partition().log();
  const LogConfigPtr config = [&shared] {
    const StateLock lock(*shared.mutex);
    return shared.log->tiering().mark().wanted();
  }();
  if (!config->remote_storage_enable) {
    if (!config->remote_log_delete_on_disable || config->quokka_remote_recall)
      return ExpiredRecords();
    return ExpiredRecords{manifest->end - manifest->start, manifest->bytes(), config};
  }
  if (!config->cleanup_delete) return ExpiredRecords();
  const Result<Offset> start = manifest_rules::retained_start(
      *manifest, {config->retention_ms, config->retention_bytes},
      local_only_bytes(facts, manifest->end), file_.context().loop.wall_now(), file_.pages());
  if (!start) return start.error();
  Manifest rest = *manifest;
  if (const Status status = manifest_edits::set_start(rest, *start, file_.pages()); !status)
    return status.error();
  return ExpiredRecords{*start - manifest->start, manifest->bytes() - rest.bytes(), config};
}

Status RemoteRetention::remove_below(Offset start) {
  return ObjectRemover(file_.context(),
                       {.manifest = file_.manifest().get(), .unwritten_start = start})
      .sweep(file_.folder(), Offset(0), start);
}

Status RemoteRetention::clean_up(const TierFacts& facts) {
  if (facts.conflict != ConfigConflict::none || file_.context().hold().is_active()) return {};
  if (has_expired_ && file_.manifest()->start > Offset(0)) {
    if (Status status = remove_below(file_.manifest()->start); !status) return status;
  }
  has_expired_ = false;
  return remove_unlisted(facts);
}

Status RemoteRetention::make_room(const TierFacts& facts) {
  const ManifestPtr manifest = file_.manifest();
  const PartitionTier tier(file_.partition());
  Status status = tier.check_leading(file_.epoch());
  if (!status || facts.conflict != ConfigConflict::none || file_.context().hold().holds_retention())
    return status;
  if (!facts.config->remote_storage_enable)
    return facts.config->remote_log_delete_on_disable && may_purge_without_write(*manifest, facts)
               ? remove_below(manifest->end)
               : Status();
  const Result<Offset> justified = justified_start(*manifest, facts);
  if (!justified) return justified.error();
  const Offset common = manifest_rules::common_end(*manifest, facts.epochs, facts.log_end);
  const Offset start = std::max(manifest->start, std::min(*justified, common));
  if (start <= common) status = file_.partition().control().raise_log_start(file_.epoch(), start);
  return status ? remove_below(start) : status;
}

Status RemoteRetention::release_for_purge(Manifest& next, Offset end, const TierFacts& facts) {
  const TierContext& context = file_.context();
  const WallTime now = context.loop.wall_now();
  const bool is_recall = facts.config->quokka_remote_recall;
  for (SupersededManifest& old : next.superseded)
    if (!is_recall || has_grace_ended(old.since_ms, context.settings.grace, now))
      old.kept_from = old.name.end;
  std::erase_if(next.unlisted, [&](const UnlistedUpload& each) {
    return each.name.end <= end && !(is_recall && lacks_records_of(facts, next, each.name));
  });
  if (!is_recall) return {};
  const auto uploads = list_uploads(context.store, file_.folder(), Offset(0));
  if (!uploads) return uploads.error();
  if (keep_unrecalled(next, *uploads, facts, now)) return {};
  return invalid_config("the recall has left out too many objects. Cancel it, and run " +
                        file_.repair_command(""));
}

// The request covers the offsets that the manifest or the log know. Any others get a grace period.
// The start offset never passes that of the log, because tiering may be enabled again at any step.
Status RemoteRetention::purge(const TierFacts& facts) {
  TierContext& context = file_.context();
  const auto commit = [&](const Manifest& manifest) {
    const Status status = context.identity.check_writable();
    return status ? file_.commit(manifest) : status;
  };
  Manifest next = *file_.manifest();
  const Offset end = std::max(known_end(next), facts.log_end);
  const LogConfig& config = *facts.config;
  next.retention = {config.changed_ms, config.retention_ms, config.retention_bytes,
                    context.hold().confirmed_generation()};
  Status status;
  if (!next.empty() || !next.superseded.empty()) {
    log_info("Deleting the {} remote segments of {} because of remote.log.delete.on.disable",
             next.segment_count(), file_.partition().name());
    status = release_for_purge(next, end, facts);
    if (status) status = commit(next);
    if (status) status = remove_below(end);
    if (!status) return status;
  }
  const auto uploads = list_uploads(context.store, file_.folder(), Offset(0));
  if (!uploads) return uploads.error();
  if (!file_.exists() && uploads->empty()) return {};
  const bool was_empty = next.empty();
  Manifest empty;
  empty.retention = next.retention;
  empty.unlisted = next.unlisted;
  for (SupersededManifest old : next.superseded) {
    old.start = std::max(old.start, old.kept_from);
    if (old.start < old.name.end) empty.superseded.push_back(old);
  }
  const bool has_room = note_unlisted(empty, *uploads, was_empty ? next.start : end);
  empty.start = empty.end = has_room ? facts.log_start : std::min(next.start, facts.log_start);
  status = commit(empty);
  return status ? remove_below(was_empty ? empty.start : end) : status;
}

bool RemoteRetention::note_unlisted(Manifest& next, const StoredUploads& uploads,
                                    Offset from) const {
  std::set<RemoteName> known;
  for (const RemoteSegment& segment : next.segments) known.insert(segment.name);
  for (const RemotePage& page : next.pages) known.insert(page.name);
  std::erase_if(next.unlisted, [&](const auto& each) { return !known.insert(each.name).second; });
  const Offset inline_base = manifest_rules::inline_base(next);
  for (const auto& [name, upload] : uploads) {
    const auto has_it = [&found = name](const SupersededManifest& old) {
      return may_list(old, found);
    };
    if (name.end <= from || name.base < inline_base || name.leader_epoch > file_.epoch() ||
        known.contains(name) || std::ranges::any_of(next.superseded, has_it))
      continue;
    if (next.unlisted.size() >= kUnlistedMax) return false;
    next.unlisted.push_back({name, file_.context().loop.wall_now().ms});
  }
  return true;
}

Result<bool> RemoteRetention::is_dispensable(const RemoteName& name, const TierFacts& facts) {
  const Manifest& manifest = *file_.manifest();
  if (!facts.config->remote_storage_enable || name.end <= manifest.start) return true;
  if (name.end > manifest.end || manifest_rules::has_other_records(name, facts.epochs))
    return false;
  bool is_listed = false;
  const Status visited =
      visit_segments(manifest, name.base, file_.pages(), [&](const RemoteSegment& segment) {
        is_listed = segment.name == name;
        return false;
      });
  if (!visited) return visited.error();
  if (is_listed || std::ranges::contains(manifest.pages, name, &RemotePage::name)) return false;
  const Result<Offset> end =
      stored_end(file_.context().store, file_.folder(), manifest,
                 std::max(name.base, manifest.start), name.end, file_.pages());
  if (!end) return end.error();
  return *end >= name.end;
}

Status RemoteRetention::remove_unlisted(const TierFacts& facts) {
  TierContext& context = file_.context();
  const ManifestPtr manifest = file_.manifest();
  DeletionGrounds grounds{.manifest = manifest.get()};
  for (const UnlistedUpload& each : manifest->unlisted) {
    if (!has_grace_ended(each.since_ms, context.settings.grace, context.loop.wall_now())) continue;
    const Result<bool> is_due = is_dispensable(each.name, facts);
    if (!is_due) return is_due.error();
    if (*is_due) grounds.dispensable.insert(each.name);
  }
  const std::set<RemoteName>& names = grounds.dispensable;
  if (names.empty()) return {};
  log_info("Deleting {} abandoned uploads of {}, because their grace period has ended",
           names.size(), file_.partition().name());
  // The write proves that no repair has listed these uploads in the meantime.
  Status status = context.identity.check_writable();
  if (status) status = file_.commit(*manifest);
  if (status)
    status = ObjectRemover(context, grounds)
                 .sweep(file_.folder(), names.begin()->base, names.rbegin()->base.next());
  if (!status) return status;
  Manifest next = *manifest;
  std::erase_if(next.unlisted, [&](const auto& each) { return names.contains(each.name); });
  return file_.commit(std::move(next));
}

}  // namespace quokka
