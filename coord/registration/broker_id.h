// One broker an id: /brokers/ids/<id> belongs to whoever registered first.
#pragma once

#include "coord/session/async_session.h"
#include "protocol/base/ids.h"
#include "protocol/base/loop.h"
#include "protocol/base/result.h"

namespace quokka {

// DUPLICATE_BROKER_REGISTRATION: says who holds the id, by the znode of its registration, and what to do.
Error id_is_taken(BrokerId id, const ZnodeData& data, const ZnodeStat& stat);

// For the start of a broker, before it touches a log: recovery truncates and deletes, which would harm another broker on the same files. It ends when
// nobody else is registered under the id. The registration found may be that of a process that has just died: it has as long as a session lasts to go, that
// is the session timeout and two ticks of the server. After that it is an error. The session and the loop outlive this.
// A reconnect to ZooKeeper restarts the wait.
Async<Status> await_free_broker_id(AsyncSession zk, BrokerId id, Duration server_tick = Duration::millis(2000));

}  // namespace quokka
