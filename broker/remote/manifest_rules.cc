#include "broker/remote/manifest_rules.h"

#include <algorithm>

#include "protocol/base/guard.h"

namespace quokka::manifest_rules {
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

Offset common_end(const Manifest& manifest, Epochs epochs, Offset log_end) {
  const Offset end = std::min(manifest.end, log_end);
  // Records of the old message formats have no epochs.
  if (!guard_on("T3") || manifest.epochs.empty() || epochs.empty()) return end;
  Offset remote_end = end;
  for (size_t i = manifest.epochs.size(); i-- > 0;) {
    const RemoteEpoch& remote = manifest.epochs[i];
    const auto next = std::ranges::upper_bound(epochs, remote.epoch, {}, &EpochStart::epoch);
    if (next != epochs.begin() && std::prev(next)->epoch == remote.epoch)
      return next == epochs.end() ? remote_end : std::min(remote_end, next->start);
    remote_end = std::min(remote_end, remote.start);
  }
  // The logs differ wherever both have epochs.
  return std::min(end, std::max(manifest.epochs.front().start, epochs.front().start));
}

Offset uploaded_end(const Manifest& manifest, Epochs epochs, Offset log_start,
                    Offset high_watermark) {
  if (manifest.empty() || manifest.start > log_start) return log_start;
  return common_end(manifest, epochs, high_watermark);
}

void append(Manifest& manifest, const RemoteSegment& segment, Epochs epochs) {
  QUOKKA_CHECK(manifest.empty() || segment.name.base == manifest.end, "the segment does not join");
  QUOKKA_CHECK(segment.end > manifest.end, "the segment adds no offsets");
  for (size_t i = 0; i < epochs.size() && epochs[i].start < segment.end; ++i) {
    if (i + 1 < epochs.size() && epochs[i + 1].start <= manifest.end) continue;
    if (!manifest.epochs.empty() && epochs[i].epoch <= manifest.epochs.back().epoch) continue;
    manifest.epochs.push_back({epochs[i].epoch, std::max(epochs[i].start, manifest.end)});
  }
  manifest.segments.push_back(segment);
  manifest.end = segment.end;
}

Status truncate(Manifest& manifest, Offset end, const PageReader& pages) {
  if (end >= manifest.end) return {};
  end = std::max(end, manifest.start);
  std::erase_if(manifest.pages, [&](const RemotePage& page) {
    return std::max(page.name.base, manifest.start) >= end;
  });
  if (!manifest.pages.empty() && manifest.pages.back().name.end > end) {
    const auto last = pages(manifest.pages.back().name);
    if (!last) return last.error();
    manifest.segments = **last;
    manifest.pages.pop_back();
  }
  std::erase_if(manifest.segments,
                [&](const RemoteSegment& segment) { return segment.name.base >= end; });
  if (!manifest.segments.empty()) manifest.segments.back().end = end;
  drop_segments_below_start(manifest);
  std::erase_if(manifest.epochs, [&](const RemoteEpoch& epoch) { return epoch.start >= end; });
  manifest.end = end;
  return {};
}

Status set_start(Manifest& manifest, Offset start, const PageReader& pages) {
  if (!manifest.empty()) start = std::max(start, manifest.start);
  const bool has_moved = std::exchange(manifest.start, start) != start;
  std::erase_if(manifest.pages, [&](const RemotePage& page) { return page.name.end <= start; });
  if (has_moved && !manifest.pages.empty()) {
    RemotePage& first = manifest.pages.front();
    const auto segments = pages(first.name);
    if (!segments) return segments.error();
    first = summarize(first.name, **segments, start);
  }
  drop_segments_below_start(manifest);

  std::vector<RemoteEpoch>& epochs = manifest.epochs;
  const auto above = std::ranges::upper_bound(epochs, start, {}, &RemoteEpoch::start);
  if (above != epochs.begin()) epochs.erase(epochs.begin(), std::prev(above))->start = start;
  if (manifest.empty()) {
    manifest.end = start;
    epochs.clear();
  }
  for (SupersededManifest& old : manifest.superseded) old.start = std::max(old.start, start);
  std::erase_if(manifest.superseded,
                [](const SupersededManifest& old) { return old.start >= old.name.end; });
  return {};
}

RemoteSegments spill(Manifest& manifest, uint64_t nonce) {
  QUOKKA_CHECK_LE(kInlineSegmentsMax, manifest.segments.size());
  const auto end = manifest.segments.begin() + kPageSegments;
  RemoteSegments page(manifest.segments.begin(), end);
  manifest.segments.erase(manifest.segments.begin(), end);
  const RemoteName name{page.front().name.base, page.back().end, manifest.leader_epoch, nonce};
  manifest.pages.push_back(summarize(name, page, manifest.start));
  return page;
}

RemoteName supersede(Manifest& manifest, const Manifest& old, uint64_t nonce) {
  std::vector<SupersededManifest>& list = manifest.superseded;
  if (list.size() >= kSupersededMax) list.erase(list.begin());
  list.push_back({{old.start, old.end, manifest.leader_epoch, nonce}, old.start});
  return list.back().name;
}

Result<Offset> retained_start(const Manifest& manifest, Retention retention,
                              int64_t local_only_bytes, WallTime now, const PageReader& pages) {
  Offset start = manifest.start;
  if (retention.ms < 0 && retention.bytes < 0) return start;
  int64_t bytes = manifest.bytes() + local_only_bytes;
  const Status status = visit_segments(manifest, start, pages, [&](const RemoteSegment& segment) {
    bytes -= segment.bytes;
    const int64_t time = segment.max_timestamp >= 0 ? segment.max_timestamp : segment.modified_ms;
    if (!retention.has_expired(time, bytes, now)) return false;
    start = segment.end;
    return true;
  });
  if (!status) return status.error();
  return start;
}

Offset inline_base(const Manifest& manifest) {
  return manifest.pages.empty() ? Offset(0) : manifest.pages.back().name.end;
}

bool is_garbage(const Manifest& manifest, const RemoteName& object) {
  if (guard_on("T22") && object.leader_epoch > manifest.leader_epoch) return false;
  if (object.end <= manifest.start) return true;
  if (object.base < inline_base(manifest)) return false;
  const auto may_list_it = [&](const SupersededManifest& old) {
    return object.leader_epoch <= old.name.leader_epoch && object.base < old.name.end;
  };
  return std::ranges::none_of(manifest.superseded, may_list_it) &&
         std::ranges::count(manifest.segments, object, &RemoteSegment::name) == 0;
}

}  // namespace quokka::manifest_rules
