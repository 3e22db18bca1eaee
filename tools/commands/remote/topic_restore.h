// quokka remote restore.
#pragma once

#include <ostream>

#include "tools/commands/remote/restore_plan.h"

namespace quokka {

// A restore raises the leader epochs by this much, because clients may have seen leaders of the
// former cluster that never wrote a manifest.
inline constexpr int32_t kEpochsSkipped = 1000;

struct RestoreOrder {
  TopicSelection topics = {};
  RestoreOverrides overrides = {};
  // The id that the store gets if it is taken over. nullopt forbids a take-over.
  std::optional<Uuid> new_store_id = {};
  bool is_dry_run = false;
  bool accepts_gaps = false;
  std::optional<RemoteName> superseded = {};  // see RepairOptions::history
  Duration timeout = Duration::seconds(300);  // of each wait for the cluster
};

// `target` is the store that the cluster's brokers use, and may be the same as `source`. New topics
// are checked before anything is written. A topic that the cluster already has with its id is only
// read and checked, after the others are created, so another run continues one that was
// interrupted.
Status restore_topics(TieredCluster& cluster, ObjectStore& source, ObjectStore& target,
                      const RestoreOrder& order, std::ostream& out);

}  // namespace quokka
