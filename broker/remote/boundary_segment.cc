#include "broker/remote/boundary_segment.h"

namespace quokka {

Result<std::optional<RemoteSegment>> upload_boundary_segment(TierContext& /*context*/,
                                                             const std::string& /*folder*/,
                                                             const Manifest& /*manifest*/,
                                                             LeaderEpoch /*epoch*/) {
  return std::optional<RemoteSegment>();
}

}  // namespace quokka
