// Decides with which configs and replicas a topic is restored, and whether that is safe.
#pragma once

#include "coord/remote/manifest_repair.h"
#include "tools/commands/remote/store_catalog.h"
#include "tools/commands/remote/tiered_cluster.h"

namespace quokka {

struct RestoreOverrides {
  Properties configs = {};
  std::optional<int16_t> replication_factor = {};
};

// The part of a partition's remote log that a restore decides on and checks.
struct RemoteExtent {
  Offset first_record, end;  // They are equal if it has no records.
  int64_t oldest_ms = 0;     // the time by which the first segment with records expires
  RetentionRecord retention = {};
};

RemoteExtent extent_of(const RepairPlan& plan);
// True if retention with these configs may delete the first records at once.
bool may_expire(const RemoteExtent& extent, const Properties& configs, WallTime now);

// Fails if retention.ms would delete records at once, unless the overrides have that key.
Result<TopicDefinition> plan_restore(const CatalogTopic& topic,
                                     const std::vector<RemoteExtent>& partitions,
                                     const RestoreOverrides& overrides, WallTime now);

// Assigns the partitions to the brokers that still have their logs, which may have records that
// the store lacks. The most complete log leads. It does nothing if the topic has no such logs.
// Returns their highest leader epoch.
LeaderEpoch place_on_unassigned_logs(TopicDefinition& topic, const TopicId& id,
                                     const UnassignedLogs& logs);

}  // namespace quokka
