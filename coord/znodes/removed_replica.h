// /cluster/quokka_removed_replicas/<broker>/<topic>: the replicas that the controller has removed
// while their broker could not delete the logs. Kafka ignores these znodes.
//
//     record := {"version":1,"topic_ids":{"<topic id>":{"<partition>":<leader epoch>,...},...}
//                [,"distrusted":{"<partition>":<Distrust>,...}]}
//
// With "distrusted", the version is 2. Release 0.4.0 then skips the record instead of dropping it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace quokka::znodes {

inline constexpr std::string_view kRemovedReplicas = "/cluster/quokka_removed_replicas";

// After a restore of ZooKeeper, a log may differ from another one within a leader epoch, which no
// truncation would repair. If it loses the election, it is removed, but its replica stays assigned.
enum class Distrust : uint8_t {
  none = 0,
  if_mixed = 1,  // The log is removed if may_have_reused_epochs() when its broker returns.
  always = 2,
};

struct RemovedReplica {
  TopicId topic_id;
  // The leader epoch in which the replica was removed, or -2 if its topic was deleted.
  LeaderEpoch leader_epoch;
  Distrust distrust = Distrust::none;

  bool operator==(const RemovedReplica&) const = default;
};
using RemovalRecord = std::map<PartitionIndex, RemovedReplica>;

std::string removal_records_path(BrokerId broker);
std::string removal_record_path(BrokerId broker, std::string_view topic);

std::string encode_removal_record(const RemovalRecord& record);
// `path` appears only in the error message.
Result<RemovalRecord> parse_removal_record(std::string_view path, std::string_view text);

}  // namespace quokka::znodes
