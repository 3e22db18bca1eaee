#include "coord/remote/manifest.h"

#include <algorithm>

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
