#include "coord/session/compare_and_set.h"

#include <functional>
#include <memory>
#include <utility>

#include "coord/session/ensure_path.h"
#include "protocol/base/backoff.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr int kAttemptsWithoutPause = 8;

// One update in progress. The callbacks that it waits for keep it alive.
class ZnodeUpdate : public std::enable_shared_from_this<ZnodeUpdate> {
 public:
  ZnodeUpdate(ZookeeperSession& session, std::string path, ZnodeEdit edit,
              Function<void(Status)> done, ZnodeUpdateOptions options)
      : session_(session),
        path_(std::move(path)),
        edit_(std::move(edit)),
        done_(std::move(done)),
        options_(std::move(options)) {}

  void attempt() {
    if (!options_.prepare) return read();
    options_.prepare([self = shared_from_this()] { self->read(); });
  }

 private:
  void read() {
    session_.get(
        path_, Watch::no,
        [self = shared_from_this()](ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
          if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node)
            return self->fail("read", outcome);
          self->on_read({self->path_, outcome == ZkOutcome::ok, std::move(data), stat});
        });
  }

  void on_read(const StoredZnode& now) {
    // A writer that sends no notifications may have made the same change, so it is announced again.
    Result<ZnodeWrite> wanted = unknown_.was_performed && unknown_.was_performed(now)
                                    ? ZnodeWrite{.notification = unknown_.notification}
                                    : edit_(now);
    if (!wanted) return done_(wanted.error());
    write_ = *std::move(wanted);
    if (write_.ops.empty() && !write_.notification) return done_({});
    for (const std::string& path : options_.guard.paths)
      write_.ops.insert(write_.ops.begin(), ZkOp::check(path, kAnyVersion));
    send(true);
  }

  void send(bool may_create_parent) {
    std::vector<ZkOp> ops = write_.ops;
    if (write_.notification)
      ops.push_back(ZkOp::create(write_.notification->prefix, write_.notification->data,
                                 CreateMode::persistent_sequential));
    session_.multi(std::move(ops),
                   [self = shared_from_this(), may_create_parent](const MultiResult& result) {
                     self->on_written(result, may_create_parent);
                   });
  }

  void on_written(const MultiResult& result, bool may_create_parent) {
    const ZkOutcome outcome = result.outcome;
    if (outcome == ZkOutcome::ok) return done_({});
    if (outcome == ZkOutcome::connection_loss) {
      if (write_.was_performed) unknown_ = std::exchange(write_, {});
      return retry(outcome);
    }
    const std::optional<size_t> failed = result.failed_op();
    if (!failed) return fail("write", outcome);
    if (*failed == write_.ops.size()) return on_notification_failed(outcome, may_create_parent);
    const ZkOp& op = write_.ops[*failed];
    if (*failed < options_.guard.paths.size() && outcome == ZkOutcome::no_node)
      return done_(options_.guard.if_missing);
    if (op.path != path_)
      return done_(write_.if_check_fails.value_or(zookeeper_error("check", op.path, outcome)));
    const bool creates = op.kind == ZkOp::Kind::create;
    if (creates && outcome == ZkOutcome::no_node) {
      return ensure_path(session_, path_.substr(0, path_.rfind('/')),
                         [self = shared_from_this()](const Status& status) {
                           status ? self->retry(ZkOutcome::no_node) : self->done_(status);
                         });
    }
    if (outcome == ZkOutcome::bad_version || outcome == ZkOutcome::node_exists ||
        outcome == ZkOutcome::no_node || outcome == ZkOutcome::not_empty)
      return retry(outcome);
    done_(zookeeper_error(creates ? "create" : "write", path_, outcome));
  }

  void on_notification_failed(ZkOutcome outcome, bool may_create_parent) {
    const std::string& prefix = write_.notification->prefix;
    const std::string parent = prefix.substr(0, prefix.rfind('/'));
    // If the parent cannot be created, the second write fails and reports that.
    if (outcome == ZkOutcome::no_node && may_create_parent)
      return ensure_path(session_, parent,
                         [self = shared_from_this()](const Status&) { self->send(false); });
    log_error_every(Duration::seconds(10),
                    "Rejecting a change because its notification cannot be created in znode {}: {}",
                    parent, name(outcome));
    done_(zookeeper_error("create", prefix, outcome));
  }

  void fail(std::string_view what, ZkOutcome outcome) {
    if (outcome == ZkOutcome::session_expired && options_.if_session_expires)
      return done_(*options_.if_session_expires);
    done_(zookeeper_error(what, path_, outcome));
  }

  void retry(ZkOutcome cause) {
    if (++attempts_ < kAttemptsWithoutPause) return attempt();
    if (attempts_ == kZnodeAttemptsMax) {
      Error error = zookeeper_error("write", path_, cause);
      error.message += fmt::format(
          ", in the last of {} attempts. Check the connection to ZooKeeper, and whether another "
          "client keeps changing the znode",
          attempts_);
      return done_(std::move(error));
    }
    // Competing writers differ in their session or in their data, and so do their pauses.
    backoff_.seed += static_cast<uint64_t>(session_.session_id());
    for (const ZkOp& op : write_.ops) backoff_.seed += std::hash<ZnodeData>()(op.data);
    session_.call_after(backoff_.next_delay(), [self = shared_from_this()] { self->attempt(); });
  }

  ZookeeperSession& session_;
  const std::string path_;
  ZnodeEdit edit_;
  Function<void(Status)> done_;
  ZnodeUpdateOptions options_;
  ZnodeWrite write_;    // the write of the current attempt
  ZnodeWrite unknown_;  // the last write that has an unknown outcome and can be recognized
  int attempts_ = 0;    // the attempts that have failed
  Backoff backoff_{.first = Duration::millis(5), .cap = Duration::millis(200), .jitter = 1};
};

}  // namespace

ZkOp StoredZnode::put(std::string wanted) const {
  return exists ? ZkOp::set(path, std::move(wanted), stat.version)
                : ZkOp::create(path, std::move(wanted));
}

void compare_and_set(ZookeeperSession& session, std::string path, ZnodeEdit edit,
                     Function<void(Status)> done, ZnodeUpdateOptions options) {
  std::make_shared<ZnodeUpdate>(session, std::move(path), std::move(edit), std::move(done),
                                std::move(options))
      ->attempt();
}

}  // namespace quokka
