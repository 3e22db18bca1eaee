// Ends the producer state of a remote log whose later records are lost.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/producer/producer_states.h"
#include "broker/remote/tier_context.h"
#include "coord/remote/manifest.h"

namespace quokka {

// Uploads a segment with a producer boundary at manifest.end, for the leader of `epoch`. The caller
// adds it to the manifest. Returns nullopt if the log shows no sign of transactions. It blocks.
Result<std::optional<RemoteSegment>> upload_boundary_segment(TierContext& context,
                                                             const std::string& folder,
                                                             const Manifest& manifest,
                                                             LeaderEpoch epoch);

// A mirror must not get a boundary, because the next offsets belong to its source. It continues
// with these producers instead, whose transactions are open at manifest.end. The source's markers
// or a promotion end them. It blocks.
Result<std::vector<ProducerEntry>> open_producers(TierContext& context, const std::string& folder,
                                                  const Manifest& manifest);

}  // namespace quokka
