// The pure rules that compare a manifest with a replica's log, and those of retention.
// ManifestWriter and TieredPartition perform their results. PURE.
#pragma once

#include <optional>
#include <span>

#include "broker/epochs/leader_epochs.h"
#include "coord/remote/manifest_edits.h"
#include "protocol/base/time.h"

namespace quokka::manifest_rules {

using Epochs = std::span<const EpochStart>;

// The offset below which the remote log and a replica's log have the same records. As in
// replication, that is the end of their latest common leader epoch. It is below manifest.end for a
// lagging follower, and after an unclean leader election.
Offset common_end(const Manifest& manifest, Epochs epochs, Offset log_end);

// The offset below which a replica may delete its local segments.
Offset uploaded_end(const Manifest& manifest, Epochs epochs, Offset log_start,
                    Offset high_watermark);

std::vector<RemoteEpoch> remote_epochs(Epochs epochs);

// A negative limit means that there is none.
struct Retention {
  int64_t ms = -1;
  int64_t bytes = -1;

  // `bytes_after` is the size of the log without this segment and the older ones.
  bool has_expired(int64_t timestamp, int64_t bytes_after, WallTime now) const {
    return (ms >= 0 && now.ms - timestamp > ms) || (bytes >= 0 && bytes_after >= bytes);
  }
};

// The log start offset after retention. `local_only_bytes` must not count uploaded records. A gap
// expires only with the segment after it, because its objects may still arrive.
Result<Offset> retained_start(const Manifest& manifest, Retention retention,
                              int64_t local_only_bytes, WallTime now, const PageReader& pages);

// The base offset from which `manifest.segments` shows whether an object is listed.
Offset inline_base(const Manifest& manifest);
// True if the upload must have records that a log with these epochs does not have, because the log
// continues in a later epoch than that of the upload's writer.
bool has_other_records(const RemoteName& upload, Epochs epochs);

}  // namespace quokka::manifest_rules
