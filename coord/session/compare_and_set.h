// Reads a znode, computes a change from it and writes the change if the znode is still the same.
// The controller's changes of partition states are batched, and do not use this.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coord/session/zookeeper_session.h"
#include "protocol/base/result.h"

namespace quokka {

// A znode as one attempt has read it. Its operations fail if the znode has changed since.
struct StoredZnode {
  std::string path;
  bool exists = false;
  ZnodeData data;
  ZnodeStat stat;

  // Sets the znode, or creates it together with its missing parents.
  ZkOp put(std::string wanted) const;
  // These require that the znode exists.
  ZkOp remove() const { return ZkOp::remove(path, stat.version); }
  ZkOp check() const { return ZkOp::check(path, stat.version); }
};

struct Notification {
  std::string prefix;  // its path without the sequence number
  std::string data;
};

// One transaction. If it has neither operations nor a notification, the update succeeds at once.
struct ZnodeWrite {
  // One operation of the StoredZnode, and optionally checks of other znodes.
  std::vector<ZkOp> ops{};
  // It is part of the transaction, because a failure between two writes would leave a change that
  // the running brokers never apply. A missing parent is created.
  std::optional<Notification> notification{};
  // The policy for an unknown outcome. After a connection loss the znode is read again. If this
  // function finds the write in it, the notification is repeated and the update succeeds. Otherwise
  // the edit runs again, possibly on top of its own write. Leave it empty if the write claims
  // something exclusively, because another writer may have stored the same bytes.
  Function<bool(const StoredZnode& now)> was_performed{};
  // The update ends with this error if the check of another znode fails.
  std::optional<Error> if_check_fails{};
};

// Is called once for each attempt. An error ends the update.
using ZnodeEdit = Function<Result<ZnodeWrite>(const StoredZnode& now)>;

// Znodes that must still exist when ZooKeeper performs the write.
struct ZnodeGuard {
  std::vector<std::string> paths;
  Error if_missing;
};

struct ZnodeUpdateOptions {
  // Runs before each attempt, and reads what else the edit depends on.
  Function<void(Task then)> prepare{};
  // The update ends with this error if its read or write fails because the session has expired.
  std::optional<Error> if_session_expires{};
  ZnodeGuard guard{};
};

// Each conflict means that another writer has succeeded, so this many simultaneous writers all do.
inline constexpr int kZnodeAttemptsMax = 1000;

// The first few attempts follow each other at once, and later ones after a growing pause. `edit`
// and `done` run on the session's loop, never inline, and not after the session is closed. On
// success, the write that counts is the last one that `edit` returned, or one that `was_performed`
// found.
void compare_and_set(ZookeeperSession& session, std::string path, ZnodeEdit edit,
                     Function<void(Status)> done, ZnodeUpdateOptions options = {});

}  // namespace quokka
