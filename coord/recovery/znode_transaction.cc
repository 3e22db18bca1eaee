#include "coord/recovery/znode_transaction.h"

#include <memory>

#include "coord/session/ensure_path.h"

namespace quokka {

void read_znodes(ZookeeperSession& session, const std::vector<std::string>& paths,
                 Function<void(Result<StoredZnodes>)> done) {
  struct Reading {
    Result<StoredZnodes> found;
    size_t left;
    Function<void(Result<StoredZnodes>)> done;
  };
  const auto reading =
      std::make_shared<Reading>(Reading{StoredZnodes(paths.size()), paths.size(), std::move(done)});
  for (size_t i = 0; i < paths.size(); ++i)
    session.get(
        paths[i], Watch::no,
        [reading, i, path = paths[i]](ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
          if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node)
            reading->found = zookeeper_error("read", path, outcome);
          if (reading->found)
            (*reading->found)[i] = {path, outcome == ZkOutcome::ok, std::move(data), stat};
          if (--reading->left == 0) reading->done(std::move(reading->found));
        });
}

void edit_znodes(ZookeeperSession& session, std::vector<std::string> paths, ZnodesEdit edit,
                 Function<void(Status)> done, int attempts_left) {
  auto write = [&session, paths, edit = std::move(edit), done = std::move(done),
                attempts_left](const Result<StoredZnodes>& now) mutable {
    if (!now) return done(now.error());
    Result<std::vector<ZkOp>> ops = edit(*now);
    if (!ops) return done(ops.error());
    if (ops->empty()) return done({});
    session.multi(*std::move(ops), [&session, paths, edit = std::move(edit), done = std::move(done),
                                    attempts_left](const MultiResult& result) mutable {
      const ZkOutcome outcome = result.outcome;
      const bool may_repeat = outcome == ZkOutcome::ok || outcome == ZkOutcome::bad_version ||
                              outcome == ZkOutcome::node_exists || outcome == ZkOutcome::no_node ||
                              outcome == ZkOutcome::not_empty ||
                              outcome == ZkOutcome::connection_loss;
      if (!may_repeat || attempts_left == 0)
        return done(zookeeper_error("write", paths.front(), outcome));
      edit_znodes(session, std::move(paths), std::move(edit), std::move(done), attempts_left - 1);
    });
  };
  read_znodes(session, paths, std::move(write));
}

}  // namespace quokka
