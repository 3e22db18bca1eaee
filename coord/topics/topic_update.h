// Keeps a change of a topic from reaching a later topic of the same name. The versions of recreated
// znodes start at 0 again, so a conditional write alone does not.
#pragma once

#include <string>
#include <string_view>

#include "coord/session/compare_and_set.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace quokka {

// Returns UNKNOWN_TOPIC_OR_PARTITION if the topic now has another id than the one that is meant.
Status check_same_topic(std::string_view name, const TopicId& meant, const TopicId& stored);

// Like compare_and_set() for the znode at `path`, but fails with UNKNOWN_TOPIC_OR_PARTITION if the
// topic is missing, has another id than `meant`, or is deleted before ZooKeeper performs the write.
// A topic whose znode cannot be parsed is accepted, so that it can still be changed and deleted.
//
// The write checks an ephemeral znode that this function creates below the topic's and removes
// afterwards. Nobody can delete the topic without removing that znode. If the topic is marked for
// deletion, the write checks that mark and the topic instead, and so can reach a successor that is
// marked too.
void update_for_topic(ZookeeperSession& session, std::string name, const TopicId& meant,
                      std::string path, ZnodeEdit edit, Function<void(Status)> done,
                      ZnodeUpdateOptions options = {});

}  // namespace quokka
