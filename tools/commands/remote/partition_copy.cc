#include "tools/commands/remote/partition_copy.h"

#include <algorithm>

#include "coord/remote/layout.h"
#include "coord/remote/manifest_assembly.h"
#include "tools/commands/balance/report_text.h"
#include "tools/commands/remote/store_catalog.h"
#include "tools/commands/remote/store_repair.h"

namespace quokka {
namespace {

// How often a copy continues with a new plan because retention has overtaken it.
constexpr int kCopyRoundsMax = 100;

// Objects are immutable and their names are unique, so one that the target has is complete.
Status copy_segment(const ManifestRepair& source, const RepairPlan& plan, ObjectStore& target,
                    const RemoteSegment& segment, const SegmentObjects& present) {
  const std::string& folder = source.folder();
  for (const std::string_view suffix : index_suffixes(segment)) {
    const std::string key = remote_layout::object_key(folder, segment.name, suffix);
    const bool is_rebuilt = suffix == remote_layout::kTxnIndex
                                ? plan.new_txn_indexes.contains(segment.name)
                                : plan.new_indexes.contains(segment.name);
    if (is_rebuilt || present.contains(key)) continue;
    const Result<std::string> index = read_remote_index(source.store(), folder, segment, suffix);
    if (!index) return index.error();
    if (Status status = target.put(key, body_of(bytes_of(*index))); !status) return status;
  }
  const std::string key = remote_layout::object_key(folder, segment.name, remote_layout::kLog);
  if (present.contains(key) && present.at(key).bytes == segment.bytes) return {};
  SegmentStream stream(source.store(), folder, segment);
  return target.put(key,
                    {segment.bytes, [&](int64_t, MutableBytes into) { return stream.read(into); }});
}

// Returns false if the source has lost or damaged an object, so that it needs a new plan.
Result<bool> copy_objects(ManifestRepair& source, const RepairPlan& plan, ObjectStore& target) {
  const std::string& folder = source.folder();
  const Result<SegmentObjects> present = list_segment_objects(target, folder);
  if (!present) return present.error();
  bool is_complete = true;
  for (const RemoteSegment& segment : plan.segments) {
    if (segment.is_gap()) continue;
    const Status copied = copy_segment(source, plan, target, segment, *present);
    if (copied) continue;
    if (!is_damage(copied.code()) || !source.suspect(segment.name)) return copied.error();
    is_complete = false;
  }
  for (const RemotePage& page : plan.manifest.pages) {
    const std::string key = remote_layout::object_key(folder, page.name, remote_layout::kPage);
    if (plan.new_pages.contains(page.name) || present->contains(key)) continue;
    const auto segments = read_manifest_page(source.store(), folder, page.name);
    if (is_damage(segments.code())) return false;
    if (!segments) return segments.error();
    const std::string content = encode_manifest_page(**segments);
    if (const Status put = target.put(key, body_of(bytes_of(content))); !put) return put.error();
  }
  return is_complete;
}

// The source must continue the target's log. It may start later only if the target is an unused
// copy of the same store, because retention goes on while a restore is interrupted.
Status check_replacement(const ManifestRepair& source, const RepairPlan& plan, ObjectStore& target,
                         const Manifest& old) {
  const Result<FlatManifest> flat = flatten_manifest(target, source.folder(), old);
  if (!flat) return flat.error();
  const Manifest& manifest = plan.manifest;
  const bool is_resumed = old.copied_from == manifest.copied_from;
  const auto is_kept = [&](const RemoteSegment& segment) {
    if (segment.bytes == 0) return true;
    if (segment.end <= manifest.start) return is_resumed && old.end > manifest.start;
    const auto same = std::ranges::lower_bound(plan.segments, segment.end, {}, &RemoteSegment::end);
    return same != plan.segments.end() && same->name == segment.name &&
           (manifest.start <= old.start || is_resumed);
  };
  if (old.superseded.empty() && flat->lost_pages.empty() &&
      std::ranges::all_of(flat->segments, is_kept))
    return {};
  return invalid_request(object_url(target, source.folder()) + " has records that " +
                         source.store().url() + " lacks. To keep them, restore with --url " +
                         target.url() + ". To replace them, delete that folder first");
}

// Makes the plan one for the target. It stays as it is if that has the source's manifest.
Status aim_at(ObjectStore& target, const ManifestRepair& source, RepairPlan& plan) {
  const std::string key = remote_layout::manifest_key(source.folder());
  const auto stored = target.get(key, kRemoteDocumentBytesMax);
  if (!stored) return stored.error();
  const std::optional<VersionedObject> origin = std::exchange(plan.replaced, *stored);
  if (origin ? *stored && origin->content == (*stored)->content : !*stored) return {};
  Result<Manifest> old = Manifest();
  if (*stored) old = parse_manifest(object_url(target, key), (*stored)->content);
  if (!old) return old.error();
  const Result<VersionedMarker> owner = read_store_marker(source.store());
  if (!owner) return owner.error();
  Manifest& manifest = plan.manifest;
  manifest.copied_from = owner->marker.store_id.str();
  if (Status safe = check_replacement(source, plan, target, *old); !safe) return safe;
  manifest.superseded.clear();
  manifest.unlisted.clear();
  plan.superseded.reset();
  const int64_t sequence = std::exchange(manifest.sequence, old->sequence);
  plan.writes_manifest = manifest != *old;
  if (plan.writes_manifest) manifest.sequence = std::max(sequence, old->sequence + 1);
  plan.highest_epoch = std::max(plan.highest_epoch, old->leader_epoch);
  return {};
}

}  // namespace

Status check_partition_copy(const ManifestRepair& source, const RepairPlan& plan,
                            ObjectStore& target) {
  RepairPlan aimed = plan;
  return aim_at(target, source, aimed);
}

Result<RepairPlan> copy_partition(ManifestRepair& source, ObjectStore& target, bool accepts_gaps,
                                  WallTime now, std::ostream& out) {
  const std::string url = object_url(target, source.folder());
  for (int round = 0; round < kCopyRoundsMax; ++round) {
    Result<RepairPlan> plan = source.plan(now);
    if (!plan) return plan;
    Status status = check_losses(source, *plan, accepts_gaps);
    if (status) status = aim_at(target, source, *plan);
    if (!status) return status.error();
    if (round == 0 && plan->is_needed()) {
      out << "Preparing " << counted_noun(plan->manifest.segment_count(), "segment") << " with "
          << plan->manifest.bytes() << " bytes in " << url << std::endl;
    }
    const Result<bool> is_complete = copy_objects(source, *plan, target);
    if (!is_complete) return is_complete.error();
    if (!*is_complete) continue;
    if (status = source.apply(*plan, target); !status) return status.error();
    return plan;
  }
  return Error{kMissingObject,
               "Retention deletes the objects faster than they are copied to " + url};
}

}  // namespace quokka
