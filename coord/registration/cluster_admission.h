// Whether a broker of this kind can live with what it finds in ZooKeeper: asked at the start, before the broker registers.
#pragma once

#include "coord/session/zookeeper_session.h"
#include "protocol/base/result.h"

namespace quokka {

// Refuses, by name: a cluster that is being migrated to KRaft (/migration, or a KRaft controller in /controller).
// `done` runs on the session's loop.
void ask_admission(ZookeeperSession& session, Function<void(Status)> done);

}  // namespace quokka
