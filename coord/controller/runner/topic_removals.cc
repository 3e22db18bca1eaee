// Removes the znodes of a topic whose replicas are deleted, and records the deletion for remote
// storage.
#include <algorithm>
#include <utility>

#include "coord/controller/runner/fenced_writes.h"
#include "coord/remote/layout.h"
#include "coord/session/topic_listing.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr int kAttemptsMax = 5;

}  // namespace

// The progress of one topic's removal. The pending ZooKeeper request owns it.
struct FencedWrites::Removal {
  std::string topic;
  std::string mark = znodes::delete_topic_path(topic);
  std::string config = znodes::config_path(znodes::ConfigType::topics, topic);
  // It lets the sweeper delete the topic's objects. It is created in the transaction that removes
  // the topic's znode, so a topic whose deletion is withdrawn never has one.
  std::optional<ZkOp> record{};
  std::vector<std::string> paths{};  // The last ones are the topic's znode, `config` and `mark`.
  size_t removed = 0;
  // While the mark exists, no broker creates a successor, whose znodes must not be removed. The
  // check is omitted if the mark's ACL denies it.
  bool checks_mark = true;
  bool has_lost_response = false;
  int attempts = 1;
  std::string last_failed{};
};

// In a cluster with remote storage, every deletion is recorded. The topic's config does not decide,
// because a topic that was tiered earlier has objects too.
void FencedWrites::remove_topic(const std::string& topic, const TopicId& id) {
  ++under_way_;
  const auto removal = std::make_shared<Removal>(topic);
  if (id.is_zero()) return list_topic(removal);
  const auto on_read = [self = shared_from_this(), removal, id](ZkOutcome outcome,
                                                                const ZnodeStat&) {
    if (self->ended_) return;
    if (outcome == ZkOutcome::session_expired) return self->end(WritesEnd::expired);
    if (outcome == ZkOutcome::ok)
      removal->record = ZkOp::create(
          znodes::child_path(remote_layout::kDeletedTopicsZnode, id.str()), removal->topic);
    else if (outcome != ZkOutcome::no_node)
      return self->end(WritesEnd::failed);
    self->list_topic(removal);
  };
  session_.exists(std::string(remote_layout::kStoreZnode), Watch::no, on_read);
}

void FencedWrites::list_topic(const std::shared_ptr<Removal>& removal) {
  const auto on_listed = [self = shared_from_this(), removal](std::vector<std::string> paths) {
    if (self->ended_) return;
    removal->paths = std::move(paths);
    removal->paths.push_back(removal->config);
    removal->paths.push_back(removal->mark);
    removal->removed = 0;
    self->remove_next_znodes(removal);
  };
  list_topic_znodes(session_, removal->topic, on_listed);
}

void FencedWrites::remove_next_znodes(const std::shared_ptr<Removal>& removal) {
  constexpr size_t kRemovedTogether = 3;  // the topic's znode, its config and the mark
  const std::vector<std::string>& paths = removal->paths;
  if (removal->removed == paths.size()) return finish_one();
  size_t until = removal->removed + kOperationsMax;
  if (until + kRemovedTogether > paths.size()) until = paths.size();

  const std::string topic_path = znodes::topic_path(removal->topic);
  std::vector<ZkOp> ops{epoch_check()};
  if (removal->checks_mark) ops.push_back(ZkOp::check(removal->mark, kAnyVersion));
  for (size_t i = removal->removed; i < until; ++i) {
    ops.push_back(ZkOp::remove(paths[i], kAnyVersion));
    if (removal->record && paths[i] == topic_path) ops.push_back(*removal->record);
  }
  auto on_result = [self = shared_from_this(), removal, until, ops](const MultiResult& result) {
    if (self->ended_) return;
    if (const size_t failed = result.failed_op().value_or(0); failed > 0)
      return self->on_removal_refused(removal, ops[failed], result.outcome);
    // Deeply nested foreign znodes can exceed the size limit of a request.
    if (result.outcome == ZkOutcome::invalid_argument)
      return self->on_removal_refused(
          removal, ZkOp::remove(removal->paths[removal->removed], kAnyVersion), result.outcome);
    if (!self->may_continue_after(result)) return;
    if (result.outcome == ZkOutcome::ok)
      removal->removed = until;
    else if (result.outcome == ZkOutcome::connection_loss)
      removal->has_lost_response = removal->checks_mark = true;
    else
      return self->end(WritesEnd::failed);
    self->remove_next_znodes(removal);
  };
  session_.multi(std::move(ops), std::move(on_result));
}

void FencedWrites::on_removal_refused(const std::shared_ptr<Removal>& removal, const ZkOp& op,
                                      ZkOutcome outcome) {
  const bool is_missing = outcome == ZkOutcome::no_node;
  if (is_missing && op.path == removal->mark) {
    if (!removal->has_lost_response) {
      log_warn(
          "Topic {} will return without its local logs, because somebody has removed the request "
          "{} during its deletion",
          removal->topic, removal->mark);
      result_.withdrawn_topics.insert(removal->topic);
    }
    return finish_one();
  }
  if (is_missing && op.path == removal->config) {
    std::erase(removal->paths, removal->config);
    return remove_next_znodes(removal);
  }
  if (op.kind == ZkOp::Kind::check && !removal->has_lost_response) {
    removal->checks_mark = false;
    return remove_next_znodes(removal);
  }
  // The controller of an earlier release has recorded the deletion already.
  if (outcome == ZkOutcome::node_exists) {
    removal->record.reset();
    return remove_next_znodes(removal);
  }
  if ((is_missing || outcome == ZkOutcome::not_empty) && ++removal->attempts <= kAttemptsMax &&
      std::exchange(removal->last_failed, op.path) != op.path) {
    if (op.kind != ZkOp::Kind::create) return list_topic(removal);
    return fenced({ZkOp::create(std::string(remote_layout::kDeletedTopicsZnode), std::nullopt)},
                  [this, removal](ZkOutcome) { remove_next_znodes(removal); });
  }
  log_error(
      "The deletion of topic {} is blocked by znode {}: {}. Remove the foreign znodes there, or "
      "correct its ACL and its parent's. Do not remove the topic's own znode. The controller "
      "retries every few seconds",
      removal->topic, op.path, outcome);
  result_.blocked_topics.emplace(removal->topic, op.path);
  finish_one();
}

}  // namespace quokka
