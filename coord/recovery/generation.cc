#include "coord/recovery/generation.h"

#include "coord/causes/problem.h"
#include "coord/recovery/znode_transaction.h"
#include "coord/session/ensure_path.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/recovery.h"

namespace quokka {
namespace {

void set_generation_flag(ZookeeperSession& session, int32_t number, bool znodes::Generation::*flag,
                         Function<void(Status)> done) {
  const auto edit = [number, flag](const StoredZnodes& now) -> Result<std::vector<ZkOp>> {
    Result<znodes::Generation> stored = znodes::parse_generation(now[0].data.value_or(""));
    if (!stored) return stored.error();
    if (stored->number != number)
      return invalid_request("The metadata is in generation " + std::to_string(stored->number) +
                             ", and not in " + std::to_string(number) +
                             ". Run the command again, and check its new plan.");
    std::vector<ZkOp> ops;
    if (std::exchange(*stored.*flag, true)) return ops;
    ops.push_back(now[0].put(znodes::encode(*stored)));
    // Only a new controller stops waiting for the brokers that the operator has given up.
    if (stored->is_confirmed && !stored->awaited().empty() && now[1].exists)
      ops.push_back(now[1].remove());
    return ops;
  };
  edit_znodes(session, {std::string(znodes::kGeneration), std::string(znodes::kController)}, edit,
              std::move(done));
}

}  // namespace

void mark_generation_applied(ZookeeperSession& session, int32_t generation) {
  set_generation_flag(session, generation, &znodes::Generation::is_applied, [](const Status&) {});
}

void confirm_restore(ZookeeperSession& session, int32_t generation, Function<void(Status)> done) {
  set_generation_flag(session, generation, &znodes::Generation::is_confirmed, std::move(done));
}

void check_all_topics_known(ZookeeperSession& session, Function<void(Status)> done) {
  auto check = [done = std::move(done)](ZkOutcome outcome, const ZnodeData& data,
                                        const ZnodeStat&) mutable {
    if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node)
      return done(zookeeper_error("read", znodes::kGeneration, outcome));
    const Result<znodes::Generation> stored = znodes::parse_generation(data.value_or(""));
    if (!stored) return done(stored.error());
    if (stored->is_confirmed || stored->awaited().empty()) return done({});
    done(Error{ErrorCode::LEADER_NOT_AVAILABLE,
               "ZooKeeper was restored, and " + brokers_text(stored->awaited()) +
                   " may have a topic of this name. Start all brokers, or run `quokka "
                   "confirm-restore`."});
  };
  session.get(std::string(znodes::kGeneration), Watch::no, std::move(check));
}

}  // namespace quokka
