#include "coord/registration/broker_id.h"

#include <fmt/format.h>

#include <optional>

#include "coord/session/ensure_path.h"
#include "coord/session/expiry_wait.h"
#include "coord/znodes/broker.h"
#include "coord/znodes/paths.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr Duration kLookAgain = Duration::millis(200);

std::string describe_owner(BrokerId id, const ZnodeData& data, const ZnodeStat& stat) {
  if (stat.ephemeral_owner == 0)
    return fmt::format("znode {} is not ephemeral, so that no running broker has registered it", znodes::broker_path(id));
  std::string where;
  if (const Result<znodes::Broker> broker = znodes::parse_broker(id, data.value_or("")))
    for (const Endpoint& each : broker->endpoints) where += (where.empty() ? " at " : ", ") + znodes::endpoint_text(each);
  return fmt::format("broker id {} is already registered by another broker{} (ZooKeeper session 0x{:x})", id.value, where,
                     static_cast<uint64_t>(stat.ephemeral_owner));
}

}  // namespace

Error id_is_taken(BrokerId id, const ZnodeData& data, const ZnodeStat& stat) {
  const std::string_view advice =
      stat.ephemeral_owner == 0 ? "delete it" : "another broker runs under this id; stop it, or give this one a broker.id and log.dirs of its own";
  return {ErrorCode::DUPLICATE_BROKER_REGISTRATION, fmt::format("{}: {}", describe_owner(id, data, stat), advice)};
}

Async<Status> await_free_broker_id(AsyncSession zk, BrokerId id, Duration server_tick) {
  const std::string path = znodes::broker_path(id);
  std::optional<ExpiryWait> expiry;
  while (true) {
    const AsyncSession::Znode owner = co_await zk.get(path);
    if (owner.outcome == ZkOutcome::no_node) co_return Status();
    if (owner.outcome == ZkOutcome::ok) {
      // The registration replaces the znode of an earlier session of ours.
      if (!guard_on("H33 b") || zk.session.is_own_session(owner.stat.ephemeral_owner)) co_return Status();
      if (!expiry) {
        const Duration wait = Duration::millis(zk.session.session_timeout_ms()) + server_tick + server_tick;
        expiry.emplace(zk, wait);
        log_warn("Waiting up to {1} ms for the session of another broker to expire: {0}", describe_owner(id, owner.data, owner.stat), wait.to_millis());
      }
      if (!guard_on("H33 c") || expiry->is_over()) co_return id_is_taken(id, owner.data, owner.stat);
    } else if (owner.outcome != ZkOutcome::session_expired) {
      co_return zookeeper_error("read", path, owner.outcome);
    }
    co_await pause_for(zk.loop, kLookAgain);
  }
}

}  // namespace quokka
