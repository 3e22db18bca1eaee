// Finds and explains the records on this broker's disks that no partition serves: -stray
// directories, and logs that the cluster's metadata does not assign to the broker.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/disk/disk.h"
#include "coord/causes/problem.h"
#include "coord/view/cluster_view.h"
#include "protocol/records/stray_note.h"

namespace quokka {

// A broker lists this many findings of each kind, and adds one with the total if it has more.
inline constexpr size_t kLeftoversListedMax = 10;

struct StrayFacts {
  TopicPartition partition;
  std::string path;
  StrayNote note;
  std::optional<int64_t> bytes;  // of its segments; nullopt if they cannot be listed
};
struct StrayListing {
  std::vector<StrayFacts> strays;
  MonoTime expires;
};
// Blocks on the disk. The more entries a log directory has, the later its listing expires. Until
// then, this only drops the strays that were removed.
StrayListing refresh_strays(Disk& disk, const std::string& log_directory, StrayListing known,
                            MonoTime now);
Problems explain_strays(BrokerId self, std::vector<const StrayFacts*> strays);

// False while the view lacks the broker, because it may then lack partitions too.
bool is_log_unassigned(const ClusterView& view, BrokerId self, const TopicPartition& partition);

struct UnassignedLogFacts {
  std::string log_directory;
  MonoTime since;
};
using UnassignedLogs = std::map<TopicPartition, UnassignedLogFacts>;
// Leaves out the logs of the last minute, which an ordinary creation or deletion explains.
Problems explain_unassigned_logs(BrokerId self, const UnassignedLogs& logs,
                                 const Question& question, MonoTime now);

}  // namespace quokka
