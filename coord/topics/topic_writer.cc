#include "coord/topics/topic_writer.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "coord/registration/producer_id_block.h"
#include "coord/remote/documents.h"
#include "coord/remote/layout.h"
#include "coord/session/compare_and_set.h"
#include "coord/session/ensure_path.h"
#include "coord/topics/placement.h"
#include "coord/topics/topic_update.h"
#include "coord/znodes/config.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

using Done = Function<void(Status)>;

Error already_exists(const std::string& topic, const char* how) {
  return Error{ErrorCode::TOPIC_ALREADY_EXISTS, "Topic '" + topic + "' " + how};
}

// One topic being checked, and then created if that is wanted; kept alive by the callbacks it waits for.
class Creation : public std::enable_shared_from_this<Creation> {
 public:
  Creation(ZookeeperSession& session, NewTopic topic, bool check_only, Done done)
      : session_(session), topic_(std::move(topic)), check_only_(check_only), done_(std::move(done)) {}

  void start() {
    Status valid = validate_topic_name(topic_.name);
    if (valid.ok()) valid = validate_new_assignment(topic_.assignment);
    // An answer never comes inside the call: the first read carries a refusal along.
    session_.exists(std::string(znodes::kDeleteTopics), Watch::no, [self = shared_from_this(), v = std::move(valid)](ZkOutcome, const ZnodeStat&) mutable {
      if (!v.ok()) return self->done_(std::move(v));
      self->check_deletion();
    });
  }

 private:
  void check_deletion() {
    session_.exists(znodes::delete_topic_path(topic_.name), Watch::no, [self = shared_from_this()](ZkOutcome outcome, const ZnodeStat&) {
      if (outcome == ZkOutcome::ok) return self->done_(already_exists(self->topic_.name, "is marked for deletion."));
      if (outcome != ZkOutcome::no_node) return self->done_(zookeeper_error("read", znodes::delete_topic_path(self->topic_.name), outcome));
      self->check_existence();
    });
  }

  void check_existence() {
    session_.exists(znodes::topic_path(topic_.name), Watch::no, [self = shared_from_this()](ZkOutcome outcome, const ZnodeStat&) {
      if (outcome == ZkOutcome::ok) return self->done_(already_exists(self->topic_.name, "already exists."));
      if (outcome != ZkOutcome::no_node) return self->done_(zookeeper_error("read", znodes::topic_path(self->topic_.name), outcome));
      if (has_collision_characters(self->topic_.name)) return self->check_collisions();
      self->check_store();
    });
  }

  void check_collisions() {
    list_topics(session_, [self = shared_from_this()](Result<std::vector<std::string>> topics) {
      if (!topics.ok()) return self->done_(topics.error());
      std::string colliding;
      for (const std::string& each : *topics) {
        if (each == self->topic_.name) return self->done_(already_exists(self->topic_.name, "already exists."));
        if (topic_names_collide(each, self->topic_.name)) colliding += (colliding.empty() ? "" : ", ") + each;
      }
      if (!colliding.empty()) {
        return self->done_(Error{ErrorCode::INVALID_TOPIC_EXCEPTION, "Topic '" + self->topic_.name + "' collides with existing topics: " + colliding});
      }
      self->check_store();
    });
  }

  // With another store, the leaders would find no manifests, and would start empty logs.
  void check_store() {
    if (!topic_.restored) return write();
    const auto on_read = [self = shared_from_this()](ZkOutcome outcome, const ZnodeData& data,
                                                     const ZnodeStat&) {
      if (outcome == ZkOutcome::no_node)
        return self->done_(Error{kClusterHasNoStore, "The cluster has no remote storage yet."});
      if (outcome != ZkOutcome::ok)
        return self->done_(zookeeper_error("read", remote_layout::kStoreZnode, outcome));
      const auto marker = parse_store_marker(remote_layout::kStoreZnode, data.value_or(""));
      if (!marker) return self->done_(marker.error());
      const Uuid& wanted = self->topic_.restored->store_id;
      if (marker->store_id == wanted) return self->check_deletion_record();
      self->done_(Error{kClusterHasOtherStore, "The cluster uses the store with the id " +
                                                   marker->store_id.str() + " instead of " +
                                                   wanted.str() + "."});
    };
    session_.get(std::string(remote_layout::kStoreZnode), Watch::no, on_read);
  }

  // One transaction removes the topic's znode and creates the deletion record. This read must follow
  // the read of the topic's znode, so that at least one of the two finds a topic that is being deleted.
  void check_deletion_record() {
    const auto path = std::string(remote_layout::kDeletedTopicsZnode) + "/" + topic_.id.str();
    const auto on_read = [self = shared_from_this(), path](ZkOutcome outcome, const ZnodeStat&) {
      if (outcome == ZkOutcome::no_node) return self->avoid_restored_producer_ids();
      if (outcome != ZkOutcome::ok) return self->done_(zookeeper_error("read", path, outcome));
      self->done_(invalid_request("The topic with the id " + self->topic_.id.str() +
                                  " was deleted, and the cluster is still deleting its objects. "
                                  "A copy in another store can be restored in a few minutes."));
    };
    session_.exists(path, Watch::no, on_read);
  }

  // A replica that copies restored batches would take those of a new producer with the same id for
  // duplicates. The store id is random, so it selects a range that no former cluster has used, even
  // after several restores. The ids stay below 2^53, which JavaScript clients can represent.
  void avoid_restored_producer_ids() {
    if (check_only_) return write();
    const uint64_t last = (uint64_t{1} << 40) + topic_.restored->store_id.low % (uint64_t{1} << 52);
    skip_producer_ids(session_, static_cast<int64_t>(last),
                      [self = shared_from_this()](const Status& skipped) {
                        skipped ? self->write() : self->done_(skipped);
                      });
  }

  void write() {
    if (check_only_) return done_(Status());
    session_.get(std::string(znodes::kController), Watch::no, [self = shared_from_this()](ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
      if (outcome == ZkOutcome::no_node) return self->done_(self->no_controller("while there is no controller"));
      if (outcome != ZkOutcome::ok) return self->done_(zookeeper_error("read", znodes::kController, outcome));
      const Result<znodes::Controller> controller = znodes::parse_controller(data.value_or(""));
      if (!controller.ok()) return self->done_(controller.error());
      if (controller->kraft_epoch > 0) return self->done_(self->no_controller("in ZooKeeper when there is a KRaft controller"));
      self->create(stat.version, false);
    });
  }

  Error no_controller(const char* why) const {
    return Error{ErrorCode::STALE_CONTROLLER_EPOCH, "Topic '" + topic_.name + "' cannot be created " + why};
  }

  std::string encoded() const {
    znodes::Topic znode;
    znode.id = topic_.id;
    znode.partitions = topic_.assignment;
    if (topic_.restored) znode.first_leader_epoch = topic_.restored->first_leader_epoch;
    return znodes::encode(znode);
  }

  // The settings and the topic are written together: if somebody else has created the topic meanwhile, its settings stay.
  // `has_config`: an earlier topic of the name has left its settings.
  void create(int32_t controller_version, bool has_config) {
    const std::string config_path = znodes::config_path(znodes::ConfigType::topics, topic_.name), config = znodes::encode_config(topic_.config);
    std::vector<ZkOp> ops = {ZkOp::check(std::string(znodes::kController), controller_version),
                             has_config ? ZkOp::set(config_path, config, kAnyVersion) : ZkOp::create(config_path, config),
                             ZkOp::create(znodes::topic_path(topic_.name), encoded())};
    session_.multi(std::move(ops), [self = shared_from_this(), controller_version, has_config](const MultiResult& result) {
      if (result.outcome == ZkOutcome::ok) return self->done_(Status());
      if (result.outcome == ZkOutcome::connection_loss) return self->look();
      const size_t failed = result.failed_op().value_or(SIZE_MAX);
      if (failed == 0) return self->done_(self->no_controller("because the controller has just changed"));
      if (result.outcome == ZkOutcome::node_exists)
        return failed == 1 ? self->create(controller_version, true) : self->done_(already_exists(self->topic_.name, "already exists."));
      if (result.outcome != ZkOutcome::no_node) return self->done_(zookeeper_error("create", znodes::topic_path(self->topic_.name), result.outcome));
      if (failed == 1 && has_config) return self->create(controller_version, false);
      const std::string parent(failed == 1 ? std::string(znodes::kConfig) + "/topics" : std::string(znodes::kTopics));
      ensure_path(self->session_, parent, [self, controller_version, has_config](Status status) {
        if (!status.ok()) return self->done_(std::move(status));
        self->create(controller_version, has_config);
      });
    });
  }

  // Was the lost create performed?
  void look() {
    read_topic(session_, topic_.name, [self = shared_from_this()](Result<StoredTopic> stored) {
      if (stored.code() == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) return self->write();
      if (!stored.ok()) return self->done_(stored.error());
      const bool is_ours = stored->topic.id == self->topic_.id && stored->topic.partitions == self->topic_.assignment;
      if (!is_ours) return self->done_(already_exists(self->topic_.name, "already exists."));
      self->done_(Status());
    });
  }

  ZookeeperSession& session_;
  const NewTopic topic_;
  const bool check_only_;
  Done done_;
};

Status check_addition(const std::string& name, const znodes::Topic& topic, const znodes::ReplicaLists& added) {
  if (!topic.adding.empty() || !topic.removing.empty()) {
    return Error{ErrorCode::REASSIGNMENT_IN_PROGRESS, "A partition reassignment is in progress for the topic '" + name + "'."};
  }
  if (added.empty() || added.begin()->first.value != static_cast<int32_t>(topic.partitions.size())) {
    return Error{ErrorCode::INVALID_PARTITIONS, "Topic '" + name + "' currently has " + std::to_string(topic.partitions.size()) +
                                                    " partitions: its number of partitions was changed meanwhile, or would not increase."};
  }
  return {};
}

bool holds(const znodes::Topic& topic, const znodes::ReplicaLists& added) {
  return std::all_of(added.begin(), added.end(), [&](const auto& each) {
    const auto found = topic.partitions.find(each.first);
    return found != topic.partitions.end() && found->second == each.second;
  });
}

Error unknown_topic(const std::string& name) { return Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "Topic '" + name + "' does not exist."}; }

}  // namespace

void check_new_topic(ZookeeperSession& session, const NewTopic& topic, Done done) {
  std::make_shared<Creation>(session, topic, true, std::move(done))->start();
}

void create_topic(ZookeeperSession& session, NewTopic topic, Done done) {
  std::make_shared<Creation>(session, std::move(topic), false, std::move(done))->start();
}

void read_topic(ZookeeperSession& session, const std::string& name, Function<void(Result<StoredTopic>)> done) {
  // An illegal name has no znode; the root stands for it, so that the answer comes on the loop as well.
  const bool is_legal = is_valid_topic_name(name);
  session.get(is_legal ? znodes::topic_path(name) : "/", Watch::no,
              [name, is_legal, d = std::move(done)](ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) mutable {
                if (!is_legal || outcome == ZkOutcome::no_node) return d(unknown_topic(name));
                if (outcome != ZkOutcome::ok) return d(zookeeper_error("read", znodes::topic_path(name), outcome));
                Result<znodes::Topic> topic = znodes::parse_topic(name, data.value_or(""));
                if (!topic.ok()) return d(topic.error());
                d(StoredTopic{std::move(*topic), stat.version});
              });
}

void list_topics(ZookeeperSession& session, Function<void(Result<std::vector<std::string>>)> done) {
  session.get_children(std::string(znodes::kTopics), Watch::no,
                       [d = std::move(done)](ZkOutcome outcome, std::vector<std::string> topics, const ZnodeStat&) mutable {
                         if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node) return d(zookeeper_error("list", znodes::kTopics, outcome));
                         std::erase_if(topics, [](const std::string& each) { return !is_valid_topic_name(each); });
                         std::sort(topics.begin(), topics.end());
                         d(std::move(topics));
                       });
}

void add_partitions(ZookeeperSession& session, const std::string& name, const TopicId& id, znodes::ReplicaLists added, Done done) {
  auto add = [name, added = std::move(added)](const StoredZnode& now) -> Result<ZnodeWrite> {
    if (!now.exists) return unknown_topic(name);
    Result<znodes::Topic> topic = znodes::parse_topic(name, now.data.value_or(""));
    if (!topic.ok()) return topic.error();
    if (const Status allowed = check_addition(name, *topic, added); !allowed.ok()) return allowed.error();
    topic->partitions.insert(added.begin(), added.end());
    const auto has_them = [name, added, created = now.stat.czxid](const StoredZnode& later) {
      const Result<znodes::Topic> stored = znodes::parse_topic(name, later.data.value_or(""));
      return stored.ok() && later.stat.czxid == created && holds(*stored, added);
    };
    return ZnodeWrite{.ops = {now.put(znodes::encode(*topic))}, .was_performed = has_them};
  };
  update_for_topic(session, name, id, is_valid_topic_name(name) ? znodes::topic_path(name) : "/", std::move(add), std::move(done));
}

void request_topic_deletion(ZookeeperSession& session, const std::string& name, const TopicId& id, Done done) {
  const auto has_lost_response = std::make_shared<bool>(false);
  auto request = [has_lost_response](const StoredZnode& now) -> Result<ZnodeWrite> {
    if (now.exists) return ZnodeWrite();
    const auto is_requested = [has_lost_response](const StoredZnode& later) {
      *has_lost_response = true;
      return later.exists;
    };
    return ZnodeWrite{.ops = {ZkOp::create(now.path, std::nullopt)}, .was_performed = is_requested};
  };
  // If the topic is gone after a lost response, the deletion is complete.
  auto on_written = [has_lost_response, done = std::move(done)](Status status) mutable {
    done(*has_lost_response && status.code() == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION ? Status() : std::move(status));
  };
  update_for_topic(session, name, id, is_valid_topic_name(name) ? znodes::delete_topic_path(name) : "/", std::move(request), std::move(on_written));
}

}  // namespace quokka
