// /cluster/quokka_removed_replicas/<broker>/<topic>: the replicas that the controller has removed
// while their broker could not delete the logs. Kafka and earlier releases ignore these znodes.
//
//     record := {"version":1,"topic_ids":{"<topic id>":{"<partition>":<leader epoch>,...},...}}
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace quokka::znodes {

inline constexpr std::string_view kRemovedReplicas = "/cluster/quokka_removed_replicas";

struct RemovedReplica {
  TopicId topic_id;
  // The leader epoch in which a reassignment removed the replica, or -2 if its topic was deleted.
  LeaderEpoch leader_epoch;

  bool operator==(const RemovedReplica&) const = default;
};
using RemovalRecord = std::map<PartitionIndex, RemovedReplica>;

std::string removal_records_path(BrokerId broker);
std::string removal_record_path(BrokerId broker, std::string_view topic);

std::string encode_removal_record(const RemovalRecord& record);
// `path` appears only in the error message.
Result<RemovalRecord> parse_removal_record(std::string_view path, std::string_view text);

}  // namespace quokka::znodes
