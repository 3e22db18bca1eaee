#include "coord/remote/manifest_edits.h"

#include <algorithm>
#include <iterator>

#include <fmt/core.h>

#include "protocol/base/invariants.h"

namespace quokka::manifest_edits {
namespace {

RemotePage summarize(const RemoteName& name, const RemoteSegments& segments, Offset start) {
  RemotePage page{name};
  for (const RemoteSegment& segment : segments) {
    if (segment.end <= start) continue;
    ++page.segments;
    page.bytes += segment.bytes;
    page.max_timestamp = std::max(page.max_timestamp, segment.max_timestamp);
  }
  return page;
}

void drop_segments_below_start(Manifest& manifest) {
  std::erase_if(manifest.segments,
                [&](const RemoteSegment& segment) { return segment.end <= manifest.start; });
}

}  // namespace

Status append(Manifest& manifest, const RemoteSegment& segment,
              std::span<const RemoteEpoch> epochs) {
  const CheckedEvent event(manifest);
  const Offset base = segment.name.base;
  const bool begins_at_end = manifest.empty() ? base <= manifest.end : base == manifest.end;
  if (!begins_at_end || segment.end <= manifest.end) {
    return Error{
        ErrorCode::CORRUPT_MESSAGE,
        fmt::format("the segment with the offsets from {} to below {} does not continue the "
                    "manifest, which ends at offset {}. Run `quokka remote repair` for the topic",
                    base.value, segment.end.value, manifest.end.value)};
  }
  for (size_t i = 0; i < epochs.size() && epochs[i].start < segment.end; ++i) {
    if (i + 1 < epochs.size() && epochs[i + 1].start <= manifest.end) continue;
    if (!manifest.epochs.empty() && epochs[i].epoch <= manifest.epochs.back().epoch) continue;
    manifest.epochs.push_back({epochs[i].epoch, std::max(epochs[i].start, manifest.end)});
  }
  std::erase_if(manifest.unlisted,
                [&](const UnlistedUpload& each) { return each.name == segment.name; });
  manifest.segments.push_back(segment);
  manifest.end = segment.end;
  return {};
}

Status truncate(Manifest& manifest, Offset end, const PageReader& pages) {
  const CheckedEvent event(manifest);
  if (end >= manifest.end) return {};
  end = std::max(end, manifest.start);
  const auto dropped = std::ranges::find_if(manifest.pages, [&](const RemotePage& page) {
    return std::max(page.name.base, manifest.start) >= end;
  });
  const bool splits_page = dropped != manifest.pages.begin() && std::prev(dropped)->name.end > end;
  if (splits_page) {
    const auto last = pages(std::prev(dropped)->name);
    if (!last) return last.error();
    manifest.segments = **last;
  }
  manifest.pages.erase(splits_page ? std::prev(dropped) : dropped, manifest.pages.end());
  std::erase_if(manifest.segments,
                [&](const RemoteSegment& segment) { return segment.name.base >= end; });
  if (!manifest.segments.empty()) manifest.segments.back().end = end;
  drop_segments_below_start(manifest);
  std::erase_if(manifest.epochs, [&](const RemoteEpoch& epoch) { return epoch.start >= end; });
  manifest.end = end;
  return {};
}

Status set_start(Manifest& manifest, Offset start, const PageReader& pages) {
  const CheckedEvent event(manifest);
  if (!manifest.empty()) start = std::max(start, manifest.start);
  const auto first = std::ranges::find_if(
      manifest.pages, [&](const RemotePage& page) { return page.name.end > start; });
  if (start != manifest.start && first != manifest.pages.end()) {
    const auto segments = pages(first->name);
    if (!segments) return segments.error();
    *first = summarize(first->name, **segments, start);
  }
  manifest.pages.erase(manifest.pages.begin(), first);
  manifest.start = start;
  drop_segments_below_start(manifest);

  std::vector<RemoteEpoch>& epochs = manifest.epochs;
  const auto above = std::ranges::upper_bound(epochs, start, {}, &RemoteEpoch::start);
  if (above != epochs.begin()) epochs.erase(epochs.begin(), std::prev(above))->start = start;
  if (manifest.empty()) {
    manifest.end = start;
    epochs.clear();
  }
  for (SupersededManifest& old : manifest.superseded)
    old.start = std::max(old.start, std::min(start, old.kept_from));
  std::erase_if(manifest.superseded,
                [](const SupersededManifest& old) { return old.start >= old.name.end; });
  return {};
}

RemoteSegments spill(Manifest& manifest, uint64_t nonce) {
  const CheckedEvent event(manifest);
  QUOKKA_CHECK_LE(kInlineSegmentsMax, manifest.segments.size());
  const auto end = manifest.segments.begin() + kPageSegments;
  RemoteSegments page(manifest.segments.begin(), end);
  manifest.segments.erase(manifest.segments.begin(), end);
  const RemoteName name{page.front().name.base, page.back().end, manifest.leader_epoch, nonce};
  manifest.pages.push_back(summarize(name, page, manifest.start));
  return page;
}

RemoteName supersede(Manifest& manifest, const Manifest& old, Offset kept_from, uint64_t nonce,
                     WallTime now) {
  const CheckedEvent event(manifest);
  std::vector<SupersededManifest>& list = manifest.superseded;
  if (list.size() >= kSupersededMax) list.erase(list.begin());
  list.push_back(
      {{old.start, old.end, manifest.leader_epoch, nonce}, old.start, kept_from, now.ms});
  return list.back().name;
}

}  // namespace quokka::manifest_edits
