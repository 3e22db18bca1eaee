// Lists the logs in the log directories of a stopped broker.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace quokka {

struct LocalLogs {
  struct Topic {
    std::string name;
    TopicId id;  // zero if the logs are older than topic ids
    auto operator<=>(const Topic&) const = default;
  };

  std::string cluster_id;
  BrokerId broker;
  std::map<Topic, std::set<PartitionIndex>> topics;
};

// It skips logs that are deleted, set aside or being moved. It fails if a directory cannot be read,
// has no meta.properties, or belongs to another broker or cluster than the others.
Result<LocalLogs> read_local_logs(const std::vector<std::string>& directories);

}  // namespace quokka
