#include "tools/commands/recover/blocking_znodes.h"

#include <memory>

namespace quokka {

// The results are shared, because a callback may still run after a wait has failed.
Status BlockingZnodes::run(
    const std::function<void(ZookeeperSession&, Function<void(Status)>)>& operation) {
  const auto result = std::make_shared<std::optional<Status>>();
  operation(session_, [result](Status status) { *result = std::move(status); });
  if (Status waited = wait_([&] { return result->has_value(); }); !waited) return waited;
  return **result;
}

Result<BlockingZnodes::Znode> BlockingZnodes::read(const std::string& path) {
  const auto znode = std::make_shared<Znode>(Znode{path, std::nullopt, {}});
  const Status status = run([&](ZookeeperSession& session, Function<void(Status)> done) {
    session.get(path, Watch::no,
                [znode, done = std::move(done)](ZkOutcome outcome, const ZnodeData& content,
                                                const ZnodeStat& stat) mutable {
                  if (outcome == ZkOutcome::no_node) return done({});
                  if (outcome != ZkOutcome::ok)
                    return done(zookeeper_error("read", znode->path, outcome));
                  znode->content = content.value_or("");
                  znode->stat = stat;
                  done({});
                });
  });
  if (!status) return status.error();
  return *znode;
}

Status BlockingZnodes::write(const Znode& znode, const std::string& content) {
  if (const std::string parent = znode.path.substr(0, znode.path.rfind('/')); !znode.content) {
    Status created = run([&](ZookeeperSession& session, Function<void(Status)> done) {
      ensure_path(session, parent, std::move(done));
    });
    if (!created) return created;
  }
  return run([&](ZookeeperSession& session, Function<void(Status)> done) {
    session.multi({znode.content ? ZkOp::set(znode.path, content, znode.stat.version)
                                 : ZkOp::create(znode.path, content)},
                  [path = znode.path, done = std::move(done)](const MultiResult& result) mutable {
                    done(result.outcome == ZkOutcome::ok
                             ? Status()
                             : zookeeper_error("write", path, result.outcome));
                  });
  });
}

}  // namespace quokka
