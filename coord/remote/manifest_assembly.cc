#include "coord/remote/manifest_assembly.h"

#include <algorithm>
#include <span>

#include "coord/remote/manifest_edits.h"
#include "coord/remote/segment_stream.h"
#include "protocol/base/crc32c.h"

namespace quokka {
namespace {

void add_page(Manifest& manifest, const RemoteName& name, const RemoteSegments& segments) {
  RemotePage& page = manifest.pages.emplace_back(RemotePage{name, std::ssize(segments)});
  for (const RemoteSegment& segment : segments) {
    page.bytes += segment.bytes;
    page.max_timestamp = std::max(page.max_timestamp, segment.max_timestamp);
  }
}

// Moves the oldest entries to new pages until at most `kept` remain.
void spill_pages(Manifest& manifest, size_t kept, PageContents& pages) {
  std::span<const RemoteSegment> rest = manifest.segments;
  while (rest.size() > kept) {
    const auto moved = rest.first(std::min(rest.size(), manifest_edits::kPageSegments));
    const RemoteSegments page(moved.begin(), moved.end());
    const RemoteName name{page.front().name.base, page.back().end,
                          std::max(manifest.leader_epoch, LeaderEpoch(0)),
                          crc32c(bytes_of(encode_manifest_page(page)))};
    add_page(manifest, name, page);
    pages[name] = page;
    rest = rest.subspan(moved.size());
  }
  manifest.segments = RemoteSegments(rest.begin(), rest.end());
}

std::vector<RemoteEpoch> ascending_epochs(std::vector<RemoteEpoch> epochs, Offset start,
                                          Offset end) {
  std::ranges::sort(epochs, {}, [](const RemoteEpoch& e) { return std::pair(e.epoch, e.start); });
  std::vector<RemoteEpoch> ascending;
  for (RemoteEpoch each : epochs) {
    each.start = std::max(each.start, start);
    if (each.start >= end || (!ascending.empty() && ascending.back().epoch == each.epoch)) continue;
    while (!ascending.empty() && ascending.back().start >= each.start) ascending.pop_back();
    ascending.push_back(each);
  }
  return ascending;
}

}  // namespace

Result<FlatManifest> flatten_manifest(ObjectStore& store, const std::string& folder,
                                      const Manifest& manifest) {
  FlatManifest flat;
  const auto add = [&](RemoteSegments segments) {
    std::erase_if(segments, [&](const RemoteSegment& each) { return each.end <= manifest.start; });
    flat.segments.insert(flat.segments.end(), segments.begin(), segments.end());
    return segments;
  };
  for (const RemotePage& page : manifest.pages) {
    if (page.name.end <= manifest.start) continue;
    const auto segments = read_manifest_page(store, folder, page.name);
    if (segments) {
      flat.pages[page.name] = add(**segments);
    } else if (is_damage(segments.code())) {
      flat.lost_pages[page.name] = segments.error().message;
      add({gap_segment(std::max(page.name.base, manifest.start), page.name.end)});
    } else {
      return segments.error();
    }
  }
  add(manifest.segments);
  return flat;
}

PageContents assemble_manifest(Manifest& manifest, const RemoteSegments& segments,
                               std::vector<RemoteEpoch> epochs, const PageContents& stored) {
  PageContents pages;
  manifest.pages.clear();
  manifest.segments.clear();
  auto page = stored.begin();
  for (auto next = segments.begin(); next != segments.end();) {
    while (page != stored.end() && page->second.front().end < next->end) ++page;
    if (page == stored.end() || segments.end() - next < std::ssize(page->second) ||
        !std::equal(page->second.begin(), page->second.end(), next)) {
      manifest.segments.push_back(*next++);
      continue;
    }
    spill_pages(manifest, 0, pages);
    add_page(manifest, page->first, page->second);
    next += std::ssize(page->second);
  }
  spill_pages(manifest, manifest_edits::kInlineSegmentsMax, pages);
  manifest.end = segments.empty() ? manifest.start : segments.back().end;
  manifest.epochs = ascending_epochs(std::move(epochs), manifest.start, manifest.end);
  return pages;
}

}  // namespace quokka
