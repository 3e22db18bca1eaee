#include "coord/topics/topic_update.h"

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "coord/session/ensure_path.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/base/log.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

Error does_not_exist(std::string_view name) {
  return Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
               fmt::format("The topic '{}' does not exist.", name)};
}

Error was_deleted(std::string_view name) {
  return Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
               fmt::format("The topic '{}' has been deleted. If it has been recreated, repeat the "
                           "request only if it is meant for the new topic.",
                           name)};
}

// A session that was reported as expired can come back with its ephemeral znodes, so the removal is
// repeated until ZooKeeper responds. `done` does not wait for the end of an outage.
void remove_guard(ZookeeperSession& session, const std::string& path, Task done) {
  auto on_removed = [&session, path, done = std::move(done)](ZkOutcome outcome) mutable {
    if (outcome == ZkOutcome::connection_loss) return remove_guard(session, path, std::move(done));
    if (outcome == ZkOutcome::session_expired)
      session.call_after(Duration::seconds(1),
                         [&session, path] { remove_guard(session, path, [] {}); });
    else if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node)
      log_warn_every(Duration::seconds(60),
                     "Cannot remove znode {}, which remains until the ZooKeeper session ends: {}",
                     path, name(outcome));
    done();
  };
  session.remove(path, kAnyVersion, std::move(on_removed));
}

// One update in progress. The callbacks that it waits for keep it alive.
class TopicUpdate : public std::enable_shared_from_this<TopicUpdate> {
 public:
  using Done = Function<void(Status)>;
  using Update = Function<void(ZnodeGuard, Done)>;

  TopicUpdate(ZookeeperSession& session, std::string name, const TopicId& meant, Update update,
              Done done)
      : session_(session),
        name_(std::move(name)),
        meant_(meant),
        update_(std::move(update)),
        done_(std::move(done)) {}

  void start() {
    if (is_valid_topic_name(name_)) return read_state();
    // The root is read so that `done` does not run inline.
    look_up("/", [this](const std::optional<ZnodeStat>&) { finish(does_not_exist(name_)); });
  }

 private:
  // Calls `then` with the znode's stat, or with nullopt if there is no such znode.
  void look_up(const std::string& path, Function<void(const std::optional<ZnodeStat>&)> then) {
    auto on_read = [self = shared_from_this(), path, then = std::move(then)](
                       ZkOutcome outcome, const ZnodeStat& stat) mutable {
      if (outcome == ZkOutcome::ok) return then(stat);
      if (outcome == ZkOutcome::no_node) return then(std::nullopt);
      self->finish(zookeeper_error("read", path, outcome));
    };
    session_.exists(path, Watch::no, std::move(on_read));
  }

  // A guard must not appear while a controller removes the topic's znodes, because Kafka then
  // abandons the deletion. If a deletion has been requested, its znode serves as the guard. The
  // topic is read last, which shows that the other two reads were not those of a successor.
  void read_state() {
    look_up(state_path(), [this](const std::optional<ZnodeStat>& state) {
      const std::string deletion = znodes::delete_topic_path(name_);
      look_up(deletion, [this, state, deletion](const std::optional<ZnodeStat>& is_requested) {
        read_topic([this, state, deletion, is_requested] {
          if (!is_requested) return create_guard(state);
          // Kafka removes the topic's znodes and its config before the mark.
          run_update({deletion, znodes::topic_path(name_)});
        });
      });
    });
  }

  void read_topic(Task then) {
    auto on_read = [self = shared_from_this(), then = std::move(then)](
                       ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat) mutable {
      Status same = self->check_topic(outcome, data, stat);
      same ? then() : self->finish(std::move(same));
    };
    session_.get(znodes::topic_path(name_), Watch::no, std::move(on_read));
  }

  Status check_topic(ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat) {
    if (outcome == ZkOutcome::no_node) return does_not_exist(name_);
    if (outcome != ZkOutcome::ok)
      return zookeeper_error("read", znodes::topic_path(name_), outcome);
    if (!created_) created_ = stat.czxid;
    if (created_ != stat.czxid) return was_deleted(name_);
    const Result<znodes::Topic> topic = znodes::parse_topic(name_, data.value_or(""));
    return topic ? check_same_topic(name_, meant_, topic->id) : Status();
  }

  // Returns operations that fail if Kafka has begun to delete this topic since read_state(), which
  // it does by changing the partition's state. ZooKeeper has no check that a znode is absent, so
  // without a state the deletion's znode is created and removed. No read sees that, but it makes
  // the controller list all topics, which is too expensive for every change.
  std::vector<ZkOp> checks_against_deletion(const std::optional<ZnodeStat>& state) const {
    if (state) return {ZkOp::check(state_path(), state->version)};
    const std::string deletion = znodes::delete_topic_path(name_);
    return {ZkOp::create(deletion, std::nullopt), ZkOp::remove(deletion, kAnyVersion)};
  }

  void create_guard(const std::optional<ZnodeStat>& state) {
    // Controllers infer from a child of the topic's own znode that the topic has had leaders, so
    // the guard goes there only if the first partition has no state. A retry keeps the path.
    const std::string parent =
        state ? znodes::partition_path(name_, PartitionIndex(0)) : znodes::topic_path(name_);
    // ZooKeeper's sequence numbers would not be unique, because they restart in a recreated parent.
    if (guard_.empty())
      guard_ = fmt::format("{}/quokka_update_{:x}_{}", parent, session_.session_id(),
                           session_.next_number());
    std::vector<ZkOp> ops = checks_against_deletion(state);
    ops.push_back(ZkOp::create(guard_, std::nullopt, CreateMode::ephemeral));
    session_.multi(ops, [self = shared_from_this(), ops](const MultiResult& result) {
      self->on_guard_written(result.outcome, ops[result.failed_op().value_or(ops.size() - 1)].path);
    });
  }

  // `path` is that of the operation that has failed, and otherwise that of the guard.
  void on_guard_written(ZkOutcome outcome, const std::string& path) {
    using enum ZkOutcome;
    if (path == guard_ && (outcome == ok || outcome == node_exists)) return verify();
    if (path == guard_ && outcome == no_node) return finish(was_deleted(name_));
    const bool is_retriable = outcome == connection_loss || outcome == bad_version ||
                              outcome == no_node || outcome == node_exists;
    if (!is_retriable || ++attempts_ == kZnodeAttemptsMax)
      return finish(zookeeper_error("write", path, outcome));
    if (outcome != no_node || path == state_path()) return read_state();
    ensure_path(session_, std::string(znodes::kDeleteTopics),
                [self = shared_from_this()](const Status& status) {
                  status ? self->read_state() : self->finish(status);
                });
  }

  // The creation of the guard may itself have been delayed until the topic was recreated.
  void verify() {
    look_up(znodes::topic_path(name_), [this](const std::optional<ZnodeStat>& topic) {
      topic && topic->czxid == created_ ? run_update({guard_}) : finish(was_deleted(name_));
    });
  }

  void run_update(std::vector<std::string> guards) {
    update_({std::move(guards), was_deleted(name_)},
            [self = shared_from_this()](Status status) { self->finish(std::move(status)); });
  }

  void finish(Status status) {
    if (guard_.empty()) return done_(std::move(status));
    remove_guard(session_, guard_, [self = shared_from_this(), status] { self->done_(status); });
  }

  std::string state_path() const { return znodes::partition_state_path(name_, PartitionIndex(0)); }

  ZookeeperSession& session_;
  const std::string name_;
  const TopicId meant_;
  Update update_;
  Done done_;
  std::optional<int64_t> created_;  // the zxid that created the topic's znode
  std::string guard_;               // the path of the guard that this update may have created
  int attempts_ = 0;
};

}  // namespace

Status check_same_topic(std::string_view name, const TopicId& meant, const TopicId& stored) {
  return are_different_ids(meant, stored) ? Status(was_deleted(name)) : Status();
}

void update_for_topic(ZookeeperSession& session, std::string name, const TopicId& meant,
                      std::string path, ZnodeEdit edit, Function<void(Status)> done,
                      ZnodeUpdateOptions options) {
  auto update = [&session, path = std::move(path), edit = std::move(edit),
                 options = std::move(options)](ZnodeGuard guard, TopicUpdate::Done then) mutable {
    options.guard = std::move(guard);
    compare_and_set(session, std::move(path), std::move(edit), std::move(then), std::move(options));
  };
  std::make_shared<TopicUpdate>(session, std::move(name), meant, std::move(update), std::move(done))
      ->start();
}

}  // namespace quokka
