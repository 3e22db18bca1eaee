#include "broker/remote/manifest_rules.h"

#include <algorithm>

#include "protocol/base/guard.h"

namespace quokka::manifest_rules {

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

std::vector<RemoteEpoch> remote_epochs(Epochs epochs) {
  std::vector<RemoteEpoch> converted;
  for (const EpochStart& entry : epochs) converted.push_back({entry.epoch, entry.start});
  return converted;
}

Result<Offset> retained_start(const Manifest& manifest, Retention retention,
                              int64_t local_only_bytes, WallTime now, const PageReader& pages) {
  Offset start = manifest.start;
  if (retention.ms < 0 && retention.bytes < 0) return start;
  int64_t bytes = manifest.bytes() + local_only_bytes;
  const Status status = visit_segments(manifest, start, pages, [&](const RemoteSegment& segment) {
    if (segment.is_gap()) return true;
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

bool has_other_records(const RemoteName& upload, Epochs epochs) {
  const auto later = std::ranges::upper_bound(epochs, upload.leader_epoch, {}, &EpochStart::epoch);
  return later != epochs.end() && later->start < upload.end;
}

}  // namespace quokka::manifest_rules
