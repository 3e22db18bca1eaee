// ZooKeeper's operations for coroutines.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "coord/session/ensure_path.h"
#include "protocol/base/async_call.h"

namespace quokka {

// Refers to a session and its loop, and is passed by value. It sets no watches, because a watch or
// a session event can be delivered before the coroutine sees an earlier response.
struct AsyncSession {
  struct Znode {
    ZkOutcome outcome;
    ZnodeData data;
    ZnodeStat stat;
  };

  Async<Znode> get(std::string path) const;
  // Returns nullopt only for a missing znode.
  Async<Result<ZnodeData>> read(std::string path) const;
  // A missing znode has no children.
  Async<Result<std::vector<std::string>>> list(std::string path) const;
  // Creates a persistent znode.
  Async<ZkOutcome> create(std::string path, std::string data) const;
  // Overwrites any version.
  Async<std::pair<ZkOutcome, ZnodeStat>> set(std::string path, std::string data) const;

  ZookeeperSession& session;
  Loop& loop;
};

}  // namespace quokka
