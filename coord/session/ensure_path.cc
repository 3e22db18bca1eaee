#include "coord/session/ensure_path.h"

#include <utility>

#include "coord/znodes/paths.h"

namespace quokka {
namespace {

// ZooKeeper checks the permission to create a znode before it checks whether the znode exists. On a
// shared ensemble, an administrator creates the chroot below a parent that brokers may not write.
void accept_if_present(ZookeeperSession& session, std::string path, Function<void(Status)> done) {
  std::string copy = path;
  session.exists(
      std::move(copy), Watch::no,
      [path = std::move(path), d = std::move(done)](ZkOutcome outcome, const ZnodeStat&) mutable {
        // Newer servers deny exists on a znode that may not be read, but only if it is there.
        if (outcome == ZkOutcome::ok || outcome == ZkOutcome::no_auth) return d(Status());
        if (outcome != ZkOutcome::no_node) return d(zookeeper_error("read", path, outcome));
        Error denied = zookeeper_error("create", path, ZkOutcome::no_auth);
        denied.message +=
            ". The ACL of its parent denies that. Create the znode as an administrator of "
            "ZooKeeper, or check the section Client of the JAAS file";
        d(std::move(denied));
      });
}

void ensure_paths_from(ZookeeperSession& session, size_t next, Function<void(Status)> done) {
  const std::vector<std::string>& paths = znodes::persistent_paths();
  if (next == paths.size()) return done(Status());
  ensure_path(session, paths[next], [&session, next, d = std::move(done)](Status status) mutable {
    if (!status.ok()) return d(std::move(status));
    ensure_paths_from(session, next + 1, std::move(d));
  });
}

}  // namespace

Error zookeeper_error(std::string_view what, std::string_view path, ZkOutcome outcome) {
  const std::string cause(outcome == ZkOutcome::session_expired ? "the ZooKeeper session expired" : name(outcome));
  return Error{ErrorCode::UNKNOWN_SERVER_ERROR, "cannot " + std::string(what) + " znode " + std::string(path) + ": " + cause};
}

void ensure_path(ZookeeperSession& session, std::string path, Function<void(Status)> done) {
  if (path.empty()) return done(Status());
  std::string copy = path;
  session.create(std::move(copy), std::nullopt, CreateMode::persistent,
                 [&session, path = std::move(path), d = std::move(done)](ZkOutcome outcome, const std::string&) mutable {
                   switch (outcome) {
                     case ZkOutcome::ok:
                     case ZkOutcome::node_exists: return d(Status());
                     case ZkOutcome::connection_loss: return ensure_path(session, std::move(path), std::move(d));
                     case ZkOutcome::no_node: {
                       std::string parent = path.substr(0, path.rfind('/'));
                       return ensure_path(session, std::move(parent), [&session, p = std::move(path), d2 = std::move(d)](Status status) mutable {
                         if (!status.ok()) return d2(std::move(status));
                         ensure_path(session, std::move(p), std::move(d2));
                       });
                     }
                     case ZkOutcome::no_auth: return accept_if_present(session, std::move(path), std::move(d));
                     default: return d(zookeeper_error("create", path, outcome));
                   }
                 });
}

void ensure_persistent_paths(ZookeeperSession& session, Function<void(Status)> done) { ensure_paths_from(session, 0, std::move(done)); }

}  // namespace quokka
