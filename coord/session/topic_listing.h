// Finds all znodes of a topic, for those who remove it. Besides the partitions and their states,
// there may be guards of updates, also in a restored backup, and znodes of other programs.
#pragma once

#include <string>
#include <vector>

#include "coord/session/zookeeper_session.h"
#include "protocol/base/function.h"

namespace quokka {

// Lists the topic's znode and its descendants, children before their parents. The result is empty
// if the topic does not exist, and lacks the children of a znode that cannot be read.
//
// Guards and foreign znodes come first, so that the partitions keep their leader epochs if one of
// them blocks the removal, and an operator then withdraws the deletion.
void list_topic_znodes(ZookeeperSession& session, const std::string& topic,
                       Function<void(std::vector<std::string>)> done);

}  // namespace quokka
