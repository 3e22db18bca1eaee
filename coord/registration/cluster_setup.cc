#include "coord/registration/cluster_setup.h"

#include "coord/znodes/broker.h"
#include "coord/znodes/paths.h"
#include "protocol/base/uuid.h"

namespace quokka {
namespace {

std::string parent_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

std::string draw_cluster_id(Random& random) {
  Uuid id;
  do {
    const uint64_t high = random.next();
    id = Uuid::from_random(high, random.next());
  } while (id.is_reserved() || id.str()[0] == '-');
  return id.str();
}

// Uses the version of a znode as a counter. A write whose response was lost only leaves a gap.
Async<Result<int32_t>> next_version(AsyncSession zk, std::string path) {
  while (true) {
    const auto [outcome, stat] = co_await zk.set(path, "");
    if (outcome == ZkOutcome::ok) co_return stat.version;
    if (outcome == ZkOutcome::connection_loss) continue;
    if (outcome != ZkOutcome::no_node) co_return zookeeper_error("write", path, outcome);
    const Status created = co_await async_call(zk.loop, &ensure_path, zk.session, path);
    if (!created) co_return created.error();
  }
}

}  // namespace

Async<Result<std::string>> obtain_cluster_id(AsyncSession zk, Random& random) {
  const std::string path(znodes::kClusterId);
  while (true) {
    const Result<ZnodeData> stored = co_await zk.read(path);
    if (!stored) co_return stored.error();
    if (*stored) co_return znodes::parse_cluster_id(**stored);
    const std::string id = draw_cluster_id(random);
    const ZkOutcome outcome = co_await zk.create(path, znodes::encode_cluster_id(id));
    if (outcome == ZkOutcome::ok) co_return id;
    // Another broker was faster, or this one was and did not hear of it.
    if (outcome == ZkOutcome::node_exists || outcome == ZkOutcome::connection_loss) continue;
    if (outcome != ZkOutcome::no_node) co_return zookeeper_error("create", path, outcome);
    const Status created = co_await async_call(zk.loop, &ensure_path, zk.session, parent_of(path));
    if (!created) co_return created.error();
  }
}

Async<Result<BrokerId>> generate_broker_id(AsyncSession zk, int32_t reserved_broker_id_max) {
  const Result<int32_t> version = co_await next_version(zk, std::string(znodes::kBrokerSequence));
  if (!version) co_return version.error();
  co_return BrokerId(*version + reserved_broker_id_max);
}

Async<Result<int32_t>> count_broker_start(AsyncSession zk, BrokerId broker) {
  return next_version(zk, "/cluster/quokka_starts/" + std::to_string(broker.value));
}

}  // namespace quokka
