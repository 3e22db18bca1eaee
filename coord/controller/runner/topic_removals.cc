// Removes the znodes of a topic whose replicas are deleted, and records the deletion for remote
// storage.
#include <map>
#include <ranges>

#include "coord/controller/runner/fenced_writes.h"
#include "coord/remote/layout.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr int kRemovalTriesMax = 5;

// Lists a znode and its descendants in the order of their removal. Its pending requests own it.
class TreeListing : public std::enable_shared_from_this<TreeListing> {
 public:
  using Done = Function<void(std::vector<std::string>)>;

  TreeListing(ZookeeperSession& session, Done done) : session_(session), done_(std::move(done)) {}

  void add(const std::string& path) {
    ++pending_;
    const auto on_listed = [self = shared_from_this(), path](ZkOutcome outcome,
                                                             const std::vector<std::string>& names,
                                                             const ZnodeStat&) {
      if (outcome == ZkOutcome::no_auth)
        self->unreadable_.push_back(path);
      else
        self->readable_.emplace(path + "/\xff", path);
      for (const std::string& name : names) self->add(znodes::child_path(path, name));
      if (--self->pending_ == 0) self->finish();
    };
    session_.get_children(path, Watch::no, on_listed);
  }

 private:
  // A znode with hidden children stops the removal. It goes first, so that the partitions keep
  // their leader epochs in case an operator then withdraws the deletion.
  void finish() {
    std::vector<std::string> paths = std::move(unreadable_);
    paths.append_range(readable_ | std::views::values);
    done_(std::move(paths));
  }

  ZookeeperSession& session_;
  Done done_;
  size_t pending_ = 0;
  // The key ends with a byte that no name contains, so each znode sorts after its descendants.
  std::map<std::string, std::string> readable_;
  std::vector<std::string> unreadable_;
};

}  // namespace

// This is a read and not a check in the transactions, which would fail on a request whose ACL
// excludes the brokers.
void FencedWrites::remove_if_requested(const std::string& topic, const TopicId& id) {
  ++under_way_;
  const auto on_read = [self = shared_from_this(), topic, id](ZkOutcome outcome, const ZnodeStat&) {
    if (self->ended_) return;
    if (outcome == ZkOutcome::session_expired) return self->end(WritesEnd::expired);
    if (outcome == ZkOutcome::no_node)
      log_warn(
          "Topic {} will return without its local logs, because somebody has removed the request "
          "{} during its deletion",
          topic, znodes::delete_topic_path(topic));
    else
      self->begin_removal(topic, id);
    self->finish_one();
  };
  session_.exists(znodes::delete_topic_path(topic), Watch::no, on_read);
}

// In a cluster with remote storage, every deletion is recorded. The topic's config does not decide,
// because a topic that was tiered earlier has objects too.
void FencedWrites::begin_removal(const std::string& topic, const TopicId& id) {
  if (id.is_zero()) return remove_topic(topic);
  ++under_way_;
  const auto on_read = [self = shared_from_this(), topic, id](ZkOutcome outcome, const ZnodeStat&) {
    if (self->ended_) return;
    if (outcome == ZkOutcome::ok) return self->prepare_deletion_record(topic, id);
    if (outcome == ZkOutcome::session_expired) return self->end(WritesEnd::expired);
    if (outcome != ZkOutcome::no_node) return self->end(WritesEnd::failed);
    self->remove_topic(topic);
    self->finish_one();
  };
  session_.exists(std::string(remote_layout::kStoreZnode), Watch::no, on_read);
}

void FencedWrites::prepare_deletion_record(const std::string& topic, const TopicId& id) {
  const std::string parent(remote_layout::kDeletedTopicsZnode);
  deletion_records_.emplace(znodes::topic_path(topic),
                            ZkOp::create(znodes::child_path(parent, id.str()), topic));
  fenced({ZkOp::create(parent, std::nullopt)}, [this, topic, id](ZkOutcome outcome) {
    if (outcome == ZkOutcome::connection_loss) return prepare_deletion_record(topic, id);
    remove_topic(topic);
    finish_one();
  });
}

// The record lets the sweeper delete the topic's objects. It is in the transaction that removes the
// topic's znode, so that a topic whose deletion is withdrawn never has one.
void FencedWrites::add_removal(const std::string& path, std::vector<ZkOp>& ops) const {
  ops.push_back(ZkOp::remove(path, kAnyVersion));
  if (const auto record = deletion_records_.find(path); record != deletion_records_.end())
    ops.push_back(record->second);
}

void FencedWrites::remove_topic(const std::string& topic) {
  ++under_way_;
  const auto retry = [self = shared_from_this(), topic] {
    if (++self->tries_[topic] >= kRemovalTriesMax) return self->give_up_removal(topic);
    self->remove_topic(topic);
    self->finish_one();
  };
  const auto on_listed = [self = shared_from_this(), topic, retry](std::vector<std::string> paths) {
    if (self->ended_) return;
    paths.push_back(znodes::config_path(znodes::ConfigType::topics, topic));
    paths.push_back(znodes::delete_topic_path(topic));
    self->remove_in_order(std::make_shared<std::vector<std::string>>(std::move(paths)), 0, retry);
  };
  std::make_shared<TreeListing>(session_, on_listed)->add(znodes::topic_path(topic));
}

void FencedWrites::give_up_removal(const std::string& topic) {
  log_error(
      "Some znodes of the deleted topic {} remain, because their ACLs exclude the brokers, they "
      "have unexpected children, or somebody keeps creating them",
      topic);
  const auto on_read = [self = shared_from_this(), topic](ZkOutcome outcome, const ZnodeStat&) {
    if (self->ended_) return;
    if (outcome == ZkOutcome::session_expired) return self->end(WritesEnd::expired);
    if (outcome != ZkOutcome::no_node) self->blocked_topics_.insert(topic);
    self->finish_one();
  };
  session_.exists(znodes::topic_path(topic), Watch::no, on_read);
}

}  // namespace quokka
