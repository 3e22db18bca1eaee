// Whether a broker of this kind can live with what it finds in ZooKeeper: asked at the start, before the broker registers.
#pragma once

#include "coord/session/async_session.h"
#include "protocol/base/result.h"

namespace quokka {

// Refuses, by name: a cluster that is being migrated to KRaft (/migration, or a KRaft controller in /controller).
Async<Status> ask_admission(AsyncSession zk);

}  // namespace quokka
