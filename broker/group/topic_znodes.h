// Reads from ZooKeeper whether topics exist and which ids they have, for the group coordinator.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "protocol/base/function.h"
#include "protocol/base/uuid.h"

namespace quokka {

class Loop;
class ZookeeperSession;

struct TopicZnode {
  bool exists = false;
  TopicId id;              // zero if the znode has none or cannot be parsed
  int64_t created_ms = 0;  // by the clock of ZooKeeper
};
// By topic name. A topic whose read has failed has no entry.
using TopicZnodes = std::map<std::string, TopicZnode>;

// Any thread may call it. `done` runs later, on any thread. `topics` must not be empty.
using ReadTopicZnodes =
    std::function<void(std::set<std::string> topics, Function<void(TopicZnodes)> done)>;

// Reads on `coordination`, the session's loop. Both must outlive the result.
ReadTopicZnodes topic_znode_reader(ZookeeperSession& session, Loop& coordination);

}  // namespace quokka
