// Cancels a recall before it fills this broker's disk.
#pragma once

#include <string>

#include "broker/remote/tier_context.h"
#include "coord/remote/tiering_status.h"
#include "coord/session/zookeeper_session.h"

namespace quokka {

// Uploads and local retention pause while a topic has quokka.remote.recall, and the command that
// set it may have been interrupted. This removes the key if a replica's records do not fit, or if
// its disk is nearly full. TieringSubsystem owns it, and calls it on the coordination loop.
class RecallGuard {
 public:
  RecallGuard(TierContext& context, ZookeeperSession& zookeeper, const TieringStatus& status)
      : context_(context), zookeeper_(zookeeper), status_(status) {}

  void poll();

 private:
  // Returns "" if the recall can go on.
  std::string obstacle(const PartitionTiering& replica) const;
  void cancel(const std::string& topic, const std::string& reason);

  TierContext& context_;
  ZookeeperSession& zookeeper_;
  const TieringStatus& status_;
  MonoTime due_{};
};

}  // namespace quokka
