#include "coord/configs/notified_write.h"

#include <utility>

#include "coord/session/ensure_path.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

// The last of `ops` creates the notification.
void send_notified_write(ZookeeperSession& session, const std::vector<ZkOp>& ops,
                         bool may_create_parent, ZookeeperSession::MultiDone done) {
  session.multi(ops, [&session, ops, may_create_parent,
                      done = std::move(done)](MultiResult result) mutable {
    if (result.failed_op() != ops.size() - 1) return done(std::move(result));
    const std::string parent = ops.back().path.substr(0, ops.back().path.rfind('/'));
    if (result.outcome == ZkOutcome::no_node && may_create_parent) {
      // If the parent cannot be created, the second attempt fails and reports that.
      return ensure_path(session, parent,
                         [&session, ops, then = std::move(done)](const Status&) mutable {
                           send_notified_write(session, ops, false, std::move(then));
                         });
    }
    log_error_every(Duration::seconds(10),
                    "Rejecting a change because its notification cannot be created in znode {}: {}",
                    parent, name(result.outcome));
    if (result.outcome == ZkOutcome::no_node || result.outcome == ZkOutcome::node_exists)
      result.outcome = ZkOutcome::failed;
    done(std::move(result));
  });
}

}  // namespace

void write_and_notify(ZookeeperSession& session, std::vector<ZkOp> ops, Notification notification,
                      ZookeeperSession::MultiDone done) {
  ops.push_back(ZkOp::create(std::move(notification.prefix), std::move(notification.data),
                             CreateMode::persistent_sequential));
  send_notified_write(session, ops, true, std::move(done));
}

}  // namespace quokka
