// Makes a tiered partition a witness of a restored ZooKeeper, for the case that no disk has a
// stamp.
#pragma once

#include "broker/log/deletion_hold.h"
#include "coord/recovery/znode_transaction.h"
#include "coord/remote/manifest.h"
#include "protocol/base/scope.h"

namespace quokka {

// Activates the hold if ZooKeeper has only older configs than the one that a partition of the topic
// has recorded. It reads the znodes, because the broker's own copy may merely lag. After an error
// it does nothing. It runs on the session's loop, and `scope` must end before `zookeeper` and
// `hold`.
void report_if_config_is_lost(ZookeeperSession& zookeeper, Scope& scope, DeletionHold& hold,
                              const std::string& topic, const RetentionRecord& recorded);

}  // namespace quokka
