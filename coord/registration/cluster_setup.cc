#include "coord/registration/cluster_setup.h"

#include <memory>
#include <utility>

#include "coord/znodes/broker.h"
#include "coord/znodes/paths.h"
#include "protocol/base/uuid.h"

namespace quokka {
namespace {

std::string parent_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

void create_cluster_id(ZookeeperSession& session, Random& random, Function<void(Result<std::string>)> done) {
  Uuid id;
  do {
    const uint64_t high = random.next();
    id = Uuid::from_random(high, random.next());
  } while (id.is_reserved() || id.str()[0] == '-');
  const std::string path(znodes::kClusterId);
  session.create(path, znodes::encode_cluster_id(id.str()), CreateMode::persistent,
                 [&session, &random, id, path, d = std::move(done)](ZkOutcome outcome, const std::string&) mutable {
                   switch (outcome) {
                     case ZkOutcome::ok: return d(id.str());
                     case ZkOutcome::no_node:
                       return ensure_path(session, parent_of(path), [&session, &random, d2 = std::move(d)](Status status) mutable {
                         if (!status.ok()) return d2(status.error());
                         create_cluster_id(session, random, std::move(d2));
                       });
                     // Another broker was faster, or this one was and did not hear of it.
                     case ZkOutcome::node_exists:
                     case ZkOutcome::connection_loss: return obtain_cluster_id(session, random, std::move(d));
                     default: return d(zookeeper_error("create", path, outcome));
                   }
                 });
}

// Uses the version of a znode as a counter. A write whose response was lost only leaves a gap.
void next_version(ZookeeperSession& session, const std::string& path, Function<void(Result<int32_t>)> done) {
  session.set(path, "", kAnyVersion, [&session, path, d = std::move(done)](ZkOutcome outcome, const ZnodeStat& stat) mutable {
    switch (outcome) {
      case ZkOutcome::ok: return d(stat.version);
      case ZkOutcome::connection_loss: return next_version(session, path, std::move(d));
      case ZkOutcome::no_node:
        return ensure_path(session, path, [&session, path, d2 = std::move(d)](Status status) mutable {
          if (!status.ok()) return d2(status.error());
          next_version(session, path, std::move(d2));
        });
      default: return d(zookeeper_error("write", path, outcome));
    }
  });
}

}  // namespace

void obtain_cluster_id(ZookeeperSession& session, Random& random, Function<void(Result<std::string>)> done) {
  const std::string path(znodes::kClusterId);
  session.get(path, Watch::no, [&session, &random, path, d = std::move(done)](ZkOutcome outcome, ZnodeData data, const ZnodeStat&) mutable {
    if (outcome == ZkOutcome::no_node) return create_cluster_id(session, random, std::move(d));
    if (outcome != ZkOutcome::ok) return d(zookeeper_error("read", path, outcome));
    d(znodes::parse_cluster_id(data.value_or("")));
  });
}

void generate_broker_id(ZookeeperSession& session, int32_t reserved_broker_id_max, Function<void(Result<BrokerId>)> done) {
  next_version(session, std::string(znodes::kBrokerSequence), [reserved_broker_id_max, d = std::move(done)](Result<int32_t> version) mutable {
    if (!version) return d(version.error());
    d(BrokerId(*version + reserved_broker_id_max));
  });
}

void count_broker_start(ZookeeperSession& session, BrokerId broker, Function<void(Result<int32_t>)> done) {
  next_version(session, "/cluster/quokka_starts/" + std::to_string(broker.value), std::move(done));
}

}  // namespace quokka
