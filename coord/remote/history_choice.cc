#include "coord/remote/history_choice.h"

#include <algorithm>
#include <tuple>

#include "coord/remote/layout.h"

namespace quokka {

LeaderEpoch remote_epoch_at(const std::vector<RemoteEpoch>& epochs, Offset offset) {
  const auto later = std::ranges::upper_bound(epochs, offset, {}, &RemoteEpoch::start);
  return later == epochs.begin() ? LeaderEpoch() : std::prev(later)->epoch;
}

bool may_continue(const Manifest& manifest, const RemoteName& upload) {
  if (upload.end <= manifest.start || manifest.has_abandoned(upload)) return false;
  if (upload.leader_epoch > manifest.leader_epoch || manifest.empty()) return true;
  return upload.base >= manifest.end &&
         upload.leader_epoch >= remote_epoch_at(manifest.epochs, manifest.end);
}

// A chain while it grows towards lower offsets. Its vectors are in reverse order until the end.
struct HistoryChoice::Search {
  SegmentChain chain;
  Offset floor;
  LeaderEpoch epoch_max{INT32_MAX};  // of the record before the chain
  // It is set while a hole is filled. Otherwise the chain ends at an entry of the manifest.
  const std::vector<RemoteEpoch>* recorded = nullptr;
  bool has_joined = false;
};

HistoryChoice::HistoryChoice(UploadInventory& inventory, const Manifest& known,
                             const RemoteSegments& listed, bool skips_archived)
    : inventory_(inventory), known_(known), listed_(listed) {
  std::set<RemoteName> names;
  // Another history can use the rest of an upload that the manifest has truncated.
  for (const RemoteSegment& segment : listed)
    if (segment.end == segment.name.end) names.insert(segment.name);
  for (const auto& [name, upload] : inventory.uploads()) {
    if (upload.log_bytes > 0 && name.end > known.start && !names.contains(name)) {
      if (!skips_archived || !upload.is_archived)
        unlisted_.emplace(name.end, name);
      else if (may_continue(known, name))
        rejected_[name] = "the upload " + remote_layout::name_text(name) + " is archived";
    }
    offsets_max_ = std::max(offsets_max_, name.end - name.base);
  }
}

// Returns nullptr if the upload is damaged.
Result<const ExaminedUpload*> HistoryChoice::usable(const RemoteName& name) {
  Result<const ExaminedUpload*> upload = inventory_.examine(name);
  if (!is_damage(upload.code())) return upload;
  rejected_[name] = upload.error().message;
  return static_cast<const ExaminedUpload*>(nullptr);
}

Result<std::optional<RemoteName>> HistoryChoice::first_usable(
    const std::vector<RemoteName>& names) {
  for (const RemoteName& name : names) {
    const Result<const ExaminedUpload*> upload = usable(name);
    if (!upload) return upload.error();
    if (*upload == nullptr) continue;
    if ((*upload)->can_end_log()) return std::optional(name);
    rejected_[name] = "the upload " + remote_layout::name_text(name) +
                      " has transactions, and its indexes are incomplete";
  }
  return std::optional<RemoteName>();
}

// The uploads with the offset before `end`. Those of the latest writer come first.
std::vector<RemoteName> HistoryChoice::covering(Offset end) const {
  std::vector<RemoteName> names;
  for (auto each = unlisted_.lower_bound(end);
       each != unlisted_.end() && each->first - end < offsets_max_; ++each)
    if (each->second.base < end) names.push_back(each->second);
  std::ranges::sort(names, std::greater<>(), [&](const RemoteName& name) {
    const StoredUpload upload = inventory_.find(name);
    return std::tuple(name.leader_epoch, name.end == end, upload.has_time_index,
                      upload.has_txn_index, name);
  });
  return names;
}

void HistoryChoice::prepend(Search& search, const ScannedSegment& scanned) {
  SegmentChain& chain = search.chain;
  chain.segments.emplace_back(scanned.segment).end = chain.base;
  for (auto each = scanned.epochs.rbegin(); each != scanned.epochs.rend(); ++each) {
    if (each->start >= chain.base) continue;
    chain.epochs.push_back(*each);
    search.epoch_max = each->epoch;
  }
  chain.base = scanned.segment.name.base;
}

// Finds the predecessor of the chain, and returns false if there is none. The one whose record has
// the highest possible epoch wins. Among equal ones, it is the one that needs no truncation, and
// then the manifest's entry.
Result<bool> HistoryChoice::step(Search& search) {
  const Offset end = search.chain.base, last(end.value - 1);
  const auto entry = std::ranges::lower_bound(listed_, end, {}, &RemoteSegment::end);
  const LeaderEpoch listed_epoch = remote_epoch_at(known_.epochs, last);
  const bool may_join =
      search.recorded == nullptr && entry != listed_.end() && listed_epoch <= search.epoch_max;
  std::optional<std::pair<LeaderEpoch, bool>> best;
  if (may_join) best.emplace(listed_epoch, entry->end == end);
  const ScannedSegment* chosen = nullptr;
  for (const RemoteName& name : covering(end)) {
    const bool is_exact = name.end == end;
    if ((best && std::pair(name.leader_epoch, is_exact) <= *best) ||
        (may_join && name.leader_epoch <= known_.leader_epoch) ||
        (name.base < search.floor && search.floor > known_.start))
      continue;
    const Result<const ExaminedUpload*> upload = usable(name);
    if (!upload) return upload.error();
    if (*upload == nullptr) continue;
    const LeaderEpoch epoch = remote_epoch_at((*upload)->scanned.epochs, last);
    if (epoch > search.epoch_max || (best && std::pair(epoch, is_exact) <= *best) ||
        (search.recorded != nullptr && epoch < remote_epoch_at(*search.recorded, last)))
      continue;
    best.emplace(epoch, is_exact);
    chosen = &(*upload)->scanned;
  }
  if (chosen != nullptr) prepend(search, *chosen);
  search.has_joined = may_join && chosen == nullptr;
  return best.has_value();
}

Result<SegmentChain> HistoryChoice::walk(Search search) {
  SegmentChain& chain = search.chain;
  while (chain.base > search.floor && !search.has_joined) {
    const Result<bool> found = step(search);
    if (!found) return found.error();
    if (*found) continue;
    Offset base = search.floor, end = chain.base;
    if (const auto next = unlisted_.lower_bound(end); next != unlisted_.begin())
      base = std::max(base, std::prev(next)->first);
    if (search.recorded == nullptr) {
      // The chain can join the manifest's records up to their first epoch that is too high.
      const auto later =
          std::ranges::upper_bound(known_.epochs, search.epoch_max, {}, &RemoteEpoch::epoch);
      const Offset common = later == known_.epochs.end() ? known_.end : later->start;
      if (common < end) base = std::max(base, common);
    }
    if (!chain.segments.empty() && chain.segments.back().is_gap()) {
      end = chain.segments.back().end;
      chain.segments.pop_back();
    }
    chain.segments.push_back(gap_segment(base, end));
    chain.base = base;
  }
  std::ranges::reverse(chain.segments);
  std::ranges::reverse(chain.epochs);
  return std::move(chain);
}

Result<SegmentChain> HistoryChoice::ending_with(const RemoteName& last) {
  Search search{{last.end}, known_.start};
  const Result<const ExaminedUpload*> upload = inventory_.examine(last);
  if (!upload) return upload.error();
  prepend(search, (*upload)->scanned);
  return walk(std::move(search));
}

Result<SegmentChain> HistoryChoice::continuation(const std::set<RemoteName>& excluded) {
  std::vector<RemoteName> by_end;
  for (auto each = unlisted_.rbegin(); each != unlisted_.rend(); ++each)
    if (may_continue(known_, each->second) && !excluded.contains(each->second))
      by_end.push_back(each->second);
  std::vector<RemoteName> by_epoch = by_end;
  std::ranges::stable_sort(by_epoch, std::greater<>(), &RemoteName::leader_epoch);

  // The latest leader's history comes first. A longer one replaces it if it contains it.
  SegmentChain chosen{known_.end};
  for (const std::vector<RemoteName>* names : {&by_epoch, &by_end}) {
    const auto last = first_usable(*names);
    if (!last) return last.error();
    const bool is_first = chosen.segments.empty();
    const Offset end = is_first ? known_.end : chosen.segments.back().end;
    const bool is_later = *last && is_first && (*last)->leader_epoch > known_.leader_epoch;
    if (!*last || (!is_later && (*last)->end <= end)) continue;
    Result<SegmentChain> chain = ending_with(**last);
    if (!chain) return chain;
    const auto last_epoch = [this, record = Offset(end.value - 1)](const SegmentChain& each) {
      return remote_epoch_at(record < each.base ? known_.epochs : each.epochs, record);
    };
    const bool contains = (is_first && known_.empty()) || last_epoch(*chain) == last_epoch(chosen);
    if (is_later || contains) chosen = *std::move(chain);
  }
  return chosen;
}

Result<SegmentChain> HistoryChoice::fill(Offset base, Offset end,
                                         const std::vector<RemoteEpoch>& epochs) {
  Search search{{end}, base};
  search.recorded = &epochs;
  // The epochs of a gap are a lower bound, because its own may be unknown.
  const auto later = std::ranges::lower_bound(epochs, end, {}, &RemoteEpoch::start);
  const bool is_followed = end < known_.end && remote_epoch_at(epochs, end).value >= 0;
  if (is_followed) search.epoch_max = remote_epoch_at(epochs, end);
  if (!is_followed && later != epochs.end()) search.epoch_max = later->epoch;
  return walk(std::move(search));
}

}  // namespace quokka
