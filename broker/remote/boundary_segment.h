// Ends the producer state of a remote log whose later records are lost.
#pragma once

#include <optional>
#include <string>

#include "broker/remote/tier_context.h"
#include "coord/remote/manifest.h"

namespace quokka {

// Uploads a segment with a producer boundary at manifest.end, for the leader of `epoch`. The caller
// adds it to the manifest. Returns nullopt if the log is known to have no producer ids. It blocks.
Result<std::optional<RemoteSegment>> upload_boundary_segment(TierContext& context,
                                                             const std::string& folder,
                                                             const Manifest& manifest,
                                                             LeaderEpoch epoch);

}  // namespace quokka
