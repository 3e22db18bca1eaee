// Like compare_and_set(), but for a change that depends on several znodes.
#pragma once

#include <string>
#include <vector>

#include "coord/session/compare_and_set.h"

namespace quokka {

// One transaction must stay below ZooKeeper's limit of 1 MB.
inline constexpr size_t kRecoveryOpsMax = 1000;

using StoredZnodes = std::vector<StoredZnode>;

// Reads the znodes without watches, so the result includes all earlier writes of the session.
void read_znodes(ZookeeperSession& session, const std::vector<std::string>& paths,
                 Function<void(Result<StoredZnodes>)> done);

// Reads the znodes, and performs the operations that `edit` returns in one transaction. It repeats
// both until `edit` returns none, so `edit` must recognize its own result. Parents must exist.
using ZnodesEdit = Function<Result<std::vector<ZkOp>>(const StoredZnodes& now)>;
void edit_znodes(ZookeeperSession& session, std::vector<std::string> paths, ZnodesEdit edit,
                 Function<void(Status)> done, int attempts_left = kZnodeAttemptsMax);

}  // namespace quokka
