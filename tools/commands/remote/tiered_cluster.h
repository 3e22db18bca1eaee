// The port through which restore and recall reach a cluster.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/properties.h"
#include "protocol/base/time.h"
#include "protocol/base/uuid.h"

namespace quokka {

struct TopicDefinition {
  std::string name;
  int32_t partitions = 0;
  int16_t replication_factor = 0;
  Properties configs;
  // The replicas of each partition. If it is empty, the cluster places them.
  std::vector<std::vector<BrokerId>> assignment = {};
};

// A log that a broker has on its disk, although the cluster has no such replica.
struct UnassignedLog {
  TopicPartition partition;
  TopicId topic_id;
  LeaderEpoch last_epoch;
  Offset end;
};

// It has an entry for every live broker.
using UnassignedLogs = std::map<BrokerId, std::vector<UnassignedLog>>;

struct ServedOffsets {
  Offset start, end;
};

// A replica as Metadata and DescribeLogDirs describe it.
struct TieredReplica {
  PartitionIndex partition;
  BrokerId broker;
  LeaderEpoch leader_epoch;
  bool is_leader = false;
  bool is_in_sync = false;
  bool is_reported = false;  // Its broker responded, and has the log.
  bool is_moving = false;    // by a reassignment of the partition, or between log directories
  bool is_recalling = false;
  int64_t remote_only_offsets = -1;
  int64_t remote_size = -1;
  std::string error = {};
  int64_t local_size = 0, upload_lag_bytes = 0;
  std::string log_directory = {};
  int64_t free_bytes = -1;  // of that directory's disk

  bool operator==(const TieredReplica&) const = default;
};

using ReplicaSurvey = std::vector<TieredReplica>;
// nullopt removes a key.
using ConfigEdits = std::map<std::string, std::optional<std::string>>;

// The methods block. One thread uses it.
class TieredCluster {
 public:
  virtual ~TieredCluster() = default;

  virtual Result<std::string> cluster_id() = 0;
  // Returns the quokka.remote.storage.url of a broker, or an error if it has no tiered storage.
  virtual Result<std::string> store_url() = 0;
  // Returns nullopt if the topic does not exist.
  virtual Result<std::optional<TopicId>> topic_id(const std::string& topic) = 0;
  virtual Status create_topic(const TopicDefinition& topic, bool validate_only) = 0;
  virtual Result<std::vector<ServedOffsets>> offsets(const std::string& topic,
                                                     int32_t partitions) = 0;
  // Fetches from the leader. Returns false if the response has no batch.
  virtual Result<bool> has_batch(const TopicPartition& partition, Offset offset) = 0;
  virtual Result<UnassignedLogs> unassigned_logs() = 0;

  virtual Result<Properties> topic_overrides(const std::string& topic) = 0;
  // It makes one attempt, because the reason for a change may no longer hold at a retry.
  virtual Status alter_topic(const std::string& topic, const ConfigEdits& edits) = 0;
  // Has an entry for every assigned replica, ordered by partition.
  virtual Result<ReplicaSurvey> survey(const std::string& topic) = 0;

  virtual MonoTime now() const = 0;
  virtual WallTime wall_now() const = 0;
  virtual void pause(Duration duration) = 0;
};

}  // namespace quokka
