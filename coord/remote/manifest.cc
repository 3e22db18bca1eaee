#include "coord/remote/manifest.h"

#include <algorithm>

#include "protocol/base/check.h"

namespace quokka {

int64_t Manifest::bytes() const {
  int64_t sum = 0;
  for (const RemotePage& page : pages) sum += page.bytes;
  for (const RemoteSegment& segment : segments) sum += segment.bytes;
  return sum;
}

int64_t Manifest::segment_count() const {
  auto count = static_cast<int64_t>(segments.size());
  for (const RemotePage& page : pages) count += page.segments;
  return count;
}

void Manifest::check_invariants() const {
  // Replicas delete their local segments below `end`, so every offset must be in exactly one entry.
  std::optional<Offset> next;
  const auto follow = [&](Offset entry_base, Offset entry_end) {
    QUOKKA_CHECK_EQ(next ? entry_base : std::max(entry_base, start), next.value_or(start));
    QUOKKA_CHECK_LT(std::max(entry_base, start), entry_end);
    next = entry_end;
  };
  for (const RemotePage& page : pages) {
    follow(page.name.base, page.name.end);
    QUOKKA_CHECK_GE(page.segments, 1);
  }
  for (const RemoteSegment& segment : segments) {
    follow(segment.name.base, segment.end);
    QUOKKA_CHECK_LE(segment.end, segment.name.end);
  }
  QUOKKA_CHECK_EQ(next.value_or(start), end);
  // manifest_rules::common_end() derives from the epochs which local records are uploaded.
  for (size_t i = 0; i < epochs.size(); ++i) {
    QUOKKA_CHECK_GE(epochs[i].start, i == 0 ? start : epochs[i - 1].start.next());
    QUOKKA_CHECK_LT(epochs[i].start, end);
    if (i > 0) QUOKKA_CHECK_LT(epochs[i - 1].epoch, epochs[i].epoch);
  }
}

Status visit_segments(const Manifest& manifest, Offset from, const PageReader& pages,
                      const std::function<bool(const RemoteSegment&)>& visit) {
  from = std::max(from, manifest.start);
  const auto visit_all = [&](const RemoteSegments& segments) {
    const auto first = std::ranges::upper_bound(segments, from, {}, &RemoteSegment::end);
    return std::all_of(first, segments.end(), std::cref(visit));
  };
  const auto end_of = [](const RemotePage& page) { return page.name.end; };
  for (auto page = std::ranges::upper_bound(manifest.pages, from, {}, end_of);
       page != manifest.pages.end(); ++page) {
    const auto segments = pages(page->name);
    if (!segments) return segments.error();
    if (!visit_all(**segments)) return {};
  }
  visit_all(manifest.segments);
  return {};
}

}  // namespace quokka
