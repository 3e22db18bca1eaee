// Writes a change and its change notification in one ZooKeeper transaction. With two writes, a
// failure between them would leave a change that the running brokers never apply.
#pragma once

#include <string>
#include <vector>

#include "coord/session/zookeeper_session.h"

namespace quokka {

struct Notification {
  std::string prefix;  // its path without the sequence number
  std::string data;
};

// Performs `ops`, which may be empty, and creates the notification, or does neither. A missing
// parent of the notification is created. no_node, node_exists and bad_version always refer to one
// of `ops`. `done` runs on the session's loop.
void write_and_notify(ZookeeperSession& session, std::vector<ZkOp> ops, Notification notification,
                      ZookeeperSession::MultiDone done);

}  // namespace quokka
