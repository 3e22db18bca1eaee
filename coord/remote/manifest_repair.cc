#include "coord/remote/manifest_repair.h"

#include <fmt/core.h>

#include <algorithm>

#include "coord/remote/history_choice.h"
#include "coord/remote/layout.h"
#include "coord/remote/manifest_assembly.h"
#include "coord/remote/manifest_edits.h"
#include "coord/remote/transaction_outcomes.h"
#include "protocol/base/crc32c.h"

namespace quokka {
namespace {

constexpr int kRepairPlansMax = 20;

// Without a manifest, nothing says whether the offsets below the first object have expired. A
// higher start offset would let brokers delete their local copies, and objects that arrive later.
RemoteSegment unknown_prefix(Offset base, Offset end) {
  RemoteSegment gap = gap_segment(base, end);
  gap.name.nonce = 1;
  return gap;
}

bool is_unknown_prefix(const RemoteSegment& segment) {
  return segment == unknown_prefix(segment.name.base, segment.end);
}

// Makes one plan, in the order of its methods.
class RepairPlanner {
 public:
  RepairPlanner(const ManifestRepair& repair, const RepairOptions& options,
                UploadInventory& inventory, const std::set<RemoteName>& suspects)
      : store_(repair.store()),
        folder_(repair.folder()),
        options_(options),
        inventory_(inventory),
        suspects_(suspects) {}

  Result<RepairPlan> run(WallTime now) {
    Status status = read_current();
    // The listing comes second, so that it has all objects that the manifest can list.
    if (status) status = inventory_.refresh();
    if (status) status = choose_base();
    if (!status) return status.error();
    HistoryChoice history(inventory_, base_, listed_.segments, options_.skips_archived);
    status = extend(history);
    if (status) status = check_entries();
    if (status) status = fill_gaps(history);
    if (status) status = rebuild_txn_indexes();
    if (!status) return status.error();
    for (const auto& [name, reason] : history.rejected()) note("Not using an upload: {}", reason);
    finish(now);
    return std::move(plan_);
  }

 private:
  template <class... Arguments>
  void note(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    plan_.findings.push_back(fmt::format(format, std::forward<Arguments>(arguments)...));
  }

  Status read_current() {
    const std::string key = remote_layout::manifest_key(folder_);
    const auto object = store_.get(key, kRemoteDocumentBytesMax);
    if (!object) return object.error();
    plan_.replaced = *object;
    if (!*object) return {};
    Result<Manifest> parsed = parse_manifest(object_url(store_, key), (*object)->content);
    if (parsed.code() == ErrorCode::CORRUPT_MESSAGE) {
      note("The manifest is damaged: {}", parsed.error().message);
      return {};
    }
    if (!parsed) return parsed.error();
    Result<FlatManifest> flat = flatten_manifest(store_, folder_, *parsed);
    if (!flat) return flat.error();
    current_ = base_ = *std::move(parsed);
    listed_ = *std::move(flat);
    current_segments_ = listed_.segments;
    return {};
  }

  Status choose_base() {
    if (!plan_.replaced && !inventory_.uploads().empty()) note("The manifest is missing");
    if (!options_.history) return {};
    const RemoteName& name = *options_.history;
    plan_.has_history = inventory_.find(name).log_bytes > 0;
    if (!std::ranges::contains(inventory_.superseded_manifests(), name)) return {};
    Result<Manifest> old = read_superseded_manifest(store_, folder_, name);
    if (!old) return old.error();
    for (const SupersededManifest& entry : base_.superseded)
      if (entry.name == name) old->start = std::max(old->start, entry.start);
    Result<FlatManifest> flat = flatten_manifest(store_, folder_, *old);
    if (!flat) return flat.error();
    base_.start = old->start;
    base_.end = old->end;
    base_.epochs = old->epochs;
    listed_ = *std::move(flat);
    plan_.has_history = is_superseded_ = true;
    return {};
  }

  Result<std::set<RemoteName>> superseded_uploads() {
    std::set<RemoteName> names;
    for (const SupersededManifest& entry : base_.superseded) {
      const Result<Manifest> old = read_superseded_manifest(store_, folder_, entry.name);
      if (is_damage(old.code())) continue;
      const auto flat = old ? flatten_manifest(store_, folder_, *old) : old.error();
      if (!flat) return flat.error();
      for (const RemoteSegment& segment : flat->segments) names.insert(segment.name);
    }
    return names;
  }

  Result<SegmentChain> choose_continuation(HistoryChoice& history) {
    if (is_superseded_) return SegmentChain{base_.end};
    if (plan_.has_history) {
      if (options_.history->end > base_.start) return history.ending_with(*options_.history);
      return invalid_request("That upload lies below the log start offset of its partition");
    }
    const Result<std::set<RemoteName>> excluded = superseded_uploads();
    if (!excluded) return excluded.error();
    Result<SegmentChain> chain = history.continuation(*excluded);
    if (!chain) return chain;
    const Offset end = chain->segments.empty() ? chain->base : chain->segments.back().end;
    Offset lost_end = options_.end_min;
    // Without a manifest, an upload that cannot be used may have been the end of the log.
    for (const auto& [name, reason] : history.rejected()) {
      const bool is_lost = name.end > options_.unusable_lost_above && may_continue(base_, name) &&
                           !excluded->contains(name);
      if (!current_ || is_lost) lost_end = std::max(lost_end, name.end);
    }
    if (lost_end > end) chain->segments.push_back(gap_segment(end, lost_end));
    return chain;
  }

  Status extend(HistoryChoice& history) {
    Result<SegmentChain> chain = choose_continuation(history);
    if (!chain) return chain.error();
    RemoteSegments& added = chain->segments;
    if (!current_ && !is_superseded_ && !added.empty()) {
      if (added.size() > 1 && added.front().is_gap()) added.erase(added.begin());
      Offset first = added.front().name.base;
      for (const auto& [name, reason] : history.rejected()) first = std::min(first, name.base);
      if (first < added.front().name.base)
        added.insert(added.begin(), gap_segment(first, added.front().name.base));
      if (first > base_.start) {
        added.insert(added.begin(), unknown_prefix(base_.start, first));
        note(
            "No object has the offsets {} to {}. They are lost, unless retention or DeleteRecords "
            "has removed them",
            base_.start.value, first.value - 1);
      }
    }
    for (RemoteSegment segment : listed_.segments) {
      segment.end = std::min(segment.end, chain->base);
      if (segment.end > std::max(segment.name.base, base_.start)) plan_.segments.push_back(segment);
    }
    kept_ = plan_.segments.size();
    for (const RemoteEpoch& epoch : base_.epochs)
      if (epoch.start < chain->base) epochs_.push_back(epoch);
    if (!added.empty()) take(*chain, plan_.segments);
    return {};
  }

  void take(const SegmentChain& chain, RemoteSegments& segments) {
    segments.insert(segments.end(), chain.segments.begin(), chain.segments.end());
    epochs_.insert(epochs_.end(), chain.epochs.begin(), chain.epochs.end());
    size_t uploads = 0;
    for (const RemoteSegment& segment : chain.segments) {
      if (segment.is_gap()) continue;
      ++uploads;
      const ExaminedUpload& upload = **inventory_.examine(segment.name);
      if (!upload.has_indexes) plan_.new_indexes.insert(segment.name);
      if (segment.aborted_transactions == 0) unproven_.insert(segment.name);
    }
    if (uploads == 0) return;
    const auto first = std::ranges::find(chain.segments, false, &RemoteSegment::is_gap);
    note("Offsets {} to {} are in segments that the manifest does not list ({} in all)",
         std::max(first->name.base, base_.start).value, chain.segments.back().end.value - 1,
         uploads);
  }

  Status check_entries() {
    for (const auto& [name, reason] : listed_.lost_pages) note("{}", reason);
    for (RemoteSegment& segment : std::span(plan_.segments).first(kept_)) {
      const Status status = segment.bytes == 0 ? Status() : check_entry(segment);
      if (status) continue;
      if (!is_damage(status.code())) return status;
      note("{}", status.error().message);
      lost_.insert(segment.name);
      segment = gap_segment(segment.name.base, segment.end);
    }
    return {};
  }

  Status check_entry(RemoteSegment& segment) {
    const RemoteName& name = segment.name;
    const StoredUpload stored = inventory_.find(name);
    const auto damaged = [&](const char* defect) {
      const std::string key = remote_layout::object_key(folder_, name, remote_layout::kLog);
      return Error{ErrorCode::CORRUPT_MESSAGE, object_url(store_, key) + " " + defect};
    };
    if (stored.log_bytes < 0) return damaged("is missing");
    if (stored.log_bytes != segment.bytes) return damaged("has a wrong size");
    if (stored.is_archived) {
      if (options_.skips_archived) return damaged("is archived");
      plan_.archived.push_back(name);
      return {};
    }
    const bool needs_txn_index = segment.aborted_transactions > 0;
    if (stored.has_index && stored.has_time_index && (stored.has_txn_index || !needs_txn_index) &&
        !options_.is_deep && !suspects_.contains(name))
      return {};
    const Result<const ExaminedUpload*> upload = inventory_.examine(name);
    if (!upload) return upload.error();
    const SegmentChecksums& found = (*upload)->scanned.segment.checksums;
    if (found.log != segment.checksums.log) return damaged("has a wrong checksum");
    if (!(*upload)->has_indexes) plan_.new_indexes.insert(name);
    segment.checksums.index = found.index;
    segment.checksums.time_index = found.time_index;
    if (needs_txn_index && found.txn_index != segment.checksums.txn_index) unproven_.insert(name);
    return {};
  }

  Status fill_gaps(HistoryChoice& history) {
    const RemoteSegments before = std::exchange(plan_.segments, {});
    const std::vector<RemoteEpoch> recorded = epochs_;
    const auto kept_end = before.begin() + static_cast<ptrdiff_t>(kept_);
    for (auto next = before.begin(); next != kept_end;) {
      const auto end = std::find_if(next, kept_end, [](const auto& s) { return s.bytes > 0; });
      if (end == next) {
        plan_.segments.push_back(*next++);
        continue;
      }
      const Offset base = std::max(next->name.base, base_.start);
      const Result<SegmentChain> chain = history.fill(base, std::prev(end)->end, recorded);
      if (!chain) return chain.error();
      if (chain->segments.front().is_gap() && chain->segments.size() == 1)
        plan_.segments.insert(plan_.segments.end(), next, end);
      else
        take(*chain, plan_.segments);
      if (RemoteSegment& first = plan_.segments.front();
          is_unknown_prefix(*next) && first.is_gap() && first.end <= next->end)
        first = unknown_prefix(first.name.base, first.end);
      next = end;
    }
    plan_.segments.insert(plan_.segments.end(), kept_end, before.end());
    return {};
  }

  Status rebuild_txn_indexes() {
    for (size_t i = 0; i < plan_.segments.size(); ++i) {
      RemoteSegment& segment = plan_.segments[i];
      if (!unproven_.contains(segment.name)) continue;
      const ExaminedUpload& upload = **inventory_.examine(segment.name);
      auto found =
          find_transaction_outcomes(inventory_, upload, std::span(plan_.segments).subspan(i + 1));
      if (!found) return found.error();
      std::vector<AbortedEntry>& aborted = found->aborted;
      if (std::ssize(aborted) != segment.aborted_transactions ||
          (aborted.empty() && !upload.has_txn_index)) {
        aborted.insert(aborted.end(), found->undecided.begin(), found->undecided.end());
        for (const AbortedEntry& each : found->undecided)
          plan_.undecided.push_back(each.first_offset);
      }
      const std::string index = encode_txn_index(aborted);
      segment.aborted_transactions = static_cast<int32_t>(aborted.size());
      segment.checksums.txn_index = crc32c(bytes_of(index));
      if (!index.empty()) plan_.new_txn_indexes[segment.name] = index;
    }
    return {};
  }

  // The first offset from which the current manifest has intact records that the new one lacks.
  std::optional<Offset> displaced_from() const {
    std::map<RemoteName, Offset> ends;
    for (const RemoteSegment& segment : plan_.segments) ends[segment.name] = segment.end;
    for (const RemoteSegment& old : current_segments_) {
      const Offset end = ends.contains(old.name) ? ends.at(old.name) : old.name.base;
      if (old.bytes > 0 && end < old.end && !lost_.contains(old.name)) return end;
    }
    return std::nullopt;
  }

  void find_new_gaps() {
    RemoteSegments accepted = listed_.segments;
    std::erase_if(accepted, [&](const RemoteSegment& segment) {
      return segment.bytes > 0 || std::ranges::any_of(listed_.lost_pages, [&](const auto& page) {
               return page.first.end == segment.end;
             });
    });
    const std::vector<OffsetSpan> old_gaps = gaps_in(accepted, base_.start);
    for (OffsetSpan gap : gaps_in(plan_.segments, base_.start)) {
      for (const OffsetSpan& old : old_gaps) {
        if (old.end <= gap.first || old.first >= gap.end) continue;
        if (old.first > gap.first) plan_.new_gaps.push_back({gap.first, old.first});
        gap.first = old.end;
      }
      if (gap.first < gap.end) plan_.new_gaps.push_back(gap);
    }
  }

  void finish(WallTime now) {
    find_new_gaps();
    plan_.highest_epoch = base_.leader_epoch;
    for (const auto& [name, upload] : inventory_.uploads())
      plan_.highest_epoch = std::max(plan_.highest_epoch, name.leader_epoch);
    Manifest& manifest = plan_.manifest = base_;
    plan_.new_pages = assemble_manifest(manifest, plan_.segments, epochs_, listed_.pages);
    plan_.writes_manifest = current_ ? manifest != *current_ : plan_.replaced || !manifest.empty();
    if (!plan_.writes_manifest) return;
    // The time exceeds the sequence of a lost manifest, which brokers may still have in memory.
    manifest.sequence = std::max(manifest.sequence + 1, now.ms);
    manifest.leader_epoch = std::max(plan_.highest_epoch, LeaderEpoch(0));
    std::set<RemoteName> names;
    for (const RemoteSegment& segment : plan_.segments) names.insert(segment.name);
    for (const RemotePage& page : manifest.pages) names.insert(page.name);
    std::erase_if(manifest.unlisted, [&](const auto& each) { return names.contains(each.name); });
    if (const std::optional<Offset> from = displaced_from()) {
      plan_.superseded = manifest_edits::supersede(manifest, *current_, *from,
                                                   crc32c(bytes_of(plan_.replaced->content)), now);
      note("The manifest has other records from offset {} on. They stay as the superseded {}",
           from->value, remote_layout::name_text(*plan_.superseded));
    }
  }

  ObjectStore& store_;
  const std::string& folder_;
  const RepairOptions& options_;
  UploadInventory& inventory_;
  const std::set<RemoteName>& suspects_;

  std::optional<Manifest> current_;  // nullopt if it is missing or damaged
  RemoteSegments current_segments_;
  Manifest base_;  // the manifest that is repaired, whose entries are in listed_
  FlatManifest listed_;
  bool is_superseded_ = false;  // The entries are those of RepairOptions::history.

  RepairPlan plan_;
  size_t kept_ = 0;  // the number of entries in the plan that are from listed_, until fill_gaps()
  std::vector<RemoteEpoch> epochs_;
  std::set<RemoteName> lost_;      // entries that have become gaps
  std::set<RemoteName> unproven_;  // entries whose transaction index may be lost
};

Status write_new_indexes(ObjectStore& store, const std::string& folder,
                         const RemoteSegment& segment) {
  const auto content = read_segment_content(store, folder, segment.name, segment.bytes);
  if (!content) return content.error();
  const auto put = [&](std::string_view suffix, const std::string& index) {
    return store.put(remote_layout::object_key(folder, segment.name, suffix),
                     body_of(bytes_of(index)));
  };
  const Status status = put(remote_layout::kIndex, content->index);
  return status ? put(remote_layout::kTimeIndex, content->time_index) : status;
}

Status replace_manifest(ObjectStore& store, const std::string& folder, const RepairPlan& plan) {
  const std::string key = remote_layout::manifest_key(folder);
  const std::string content = encode_manifest(plan.manifest);
  if (std::ssize(content) > kRemoteDocumentBytesMax)
    return invalid_request(object_url(store, folder) +
                           " has more segments than a manifest can list");
  if (const auto valid = parse_manifest("The repaired " + key, content); !valid)
    return valid.error();
  if (plan.replaced) {
    const Bytes old = bytes_of(plan.replaced->content);
    const std::string copy =
        plan.superseded
            ? remote_layout::object_key(folder, *plan.superseded, remote_layout::kSuperseded)
            : fmt::format("{}manifest-{:08x}.replaced.json", folder, crc32c(old));
    if (Status status = store.put(copy, body_of(old)); !status) return status;
  }
  const auto written =
      store.put_if(key, bytes_of(content), plan.replaced ? plan.replaced->version : "");
  if (!written) return written.error();
  if (*written) return {};
  // The condition also fails for the retry of a write that succeeded.
  const auto stored = store.get(key, kRemoteDocumentBytesMax);
  if (!stored) return stored.error();
  if (*stored && (*stored)->content == content) return {};
  return Error{ErrorCode::INVALID_UPDATE_VERSION,
               object_url(store, key) + " has changed in the meantime. Run the command again"};
}

}  // namespace

std::vector<OffsetSpan> gaps_in(const RemoteSegments& segments, Offset start) {
  std::vector<OffsetSpan> gaps;
  for (const RemoteSegment& segment : segments) {
    if (segment.bytes > 0 || segment.end <= start || is_unknown_prefix(segment)) continue;
    if (gaps.empty() || gaps.back().end != segment.name.base)
      gaps.push_back({std::max(segment.name.base, start), segment.end});
    gaps.back().end = segment.end;
  }
  return gaps;
}

// A leader changes the manifest before it deletes objects, so an object is lost only if the
// manifest is still the same after the listing.
Result<RepairPlan> ManifestRepair::plan(WallTime now) {
  const std::string key = remote_layout::manifest_key(folder_);
  for (int round = 0; round < kRepairPlansMax; ++round) {
    Result<RepairPlan> planned = RepairPlanner(*this, options_, inventory_, suspects_).run(now);
    if (!planned || !planned->is_needed()) return planned;
    const auto after = store_.get(key, kRemoteDocumentBytesMax);
    if (!after) return after.error();
    if (after->value_or(VersionedObject()).version ==
        planned->replaced.value_or(VersionedObject()).version)
      return planned;
  }
  return Error{ErrorCode::INVALID_UPDATE_VERSION,
               object_url(store_, key) +
                   " keeps changing. Pause the uploads with remote.log.copy.disable=true"};
}

Status ManifestRepair::apply(const RepairPlan& plan, ObjectStore& target) {
  const auto put = [&](const RemoteName& name, std::string_view suffix, const std::string& text) {
    return target.put(remote_layout::object_key(folder_, name, suffix), body_of(bytes_of(text)));
  };
  Status status;
  for (const RemoteSegment& segment : plan.segments) {
    const RemoteName& name = segment.name;
    const bool has_txn_index = plan.new_txn_indexes.contains(name);
    if (has_txn_index || plan.new_indexes.contains(name)) inventory_.forget(name);
    if (status && has_txn_index)
      status = put(name, remote_layout::kTxnIndex, plan.new_txn_indexes.at(name));
    if (status && plan.new_indexes.contains(name))
      status = write_new_indexes(target, folder_, segment);
  }
  for (const auto& [name, segments] : plan.new_pages)
    if (status) status = put(name, remote_layout::kPage, encode_manifest_page(segments));
  return status && plan.writes_manifest ? replace_manifest(target, folder_, plan) : status;
}

}  // namespace quokka
