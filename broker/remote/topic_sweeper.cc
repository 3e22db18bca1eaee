#include "broker/remote/topic_sweeper.h"

#include "broker/remote/object_remover.h"
#include "coord/remote/layout.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/base/log.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

std::string deletion_znode(const TopicId& id) {
  return fmt::format("{}/{}", remote_layout::kDeletedTopicsZnode, id.str());
}

// It goes level by level, so that no document outlives the objects that it describes.
Status remove_topic_folder(TierContext& context, const std::string& root) {
  constexpr int kLevels = 3;  // the topic, its partitions and their segments
  Status status = context.identity.check();
  std::vector<std::string> folders{root};
  for (int level = 0; level < kLevels && status; ++level) {
    ObjectRemover remover(context, {.is_topic_deleted = true});
    for (const std::string& folder : std::exchange(folders, {})) {
      status = context.store.list({folder}, [&](const ListedObject& object) {
        if (object.is_folder()) folders.push_back(object.key);
        return object.is_folder() || remover.offer(object);
      });
      if (!status) return status;
    }
    status = remover.finish();
  }
  // This comes last, so that a store that refuses it still loses the objects.
  return status ? context.store.abort_uploads(root, [](const std::string&) { return true; })
                : status;
}

}  // namespace

void TopicSweeper::poll() {
  const bool is_unconfirmed = context_.hold().awaits_confirmation();
  if (is_busy_ || (context_.loop.now() < due_ && is_unconfirmed == was_unconfirmed_)) return;
  was_unconfirmed_ = is_unconfirmed;
  is_busy_ = true;
  const auto on_listed = [this](ZkOutcome, const std::vector<std::string>& children,
                                const ZnodeStat&) {
    const std::map<TopicId, int> swept = std::exchange(intervals_since_sweep_, {});
    for (const std::string& child : children) {
      const std::optional<TopicId> id = TopicId::parse(child);
      if (!id) continue;
      const auto found = swept.find(*id);
      if (found != swept.end()) intervals_since_sweep_[*id] = found->second + 1;
      if (found == swept.end() || found->second >= kIntervalsBetweenSweeps) queue_.push_back(*id);
    }
    sweep_next();
  };
  zookeeper_.get_children(std::string(remote_layout::kDeletedTopicsZnode), Watch::no,
                          scope_.bind(on_listed));
}

void TopicSweeper::sweep_next() {
  if (queue_.empty()) {
    is_busy_ = false;
    error_ = std::exchange(round_error_, std::nullopt);
    held_ = std::exchange(round_held_, {});
    due_ = context_.loop.now() + context_.settings.interval;
    return;
  }
  const TopicId id = queue_.front();
  queue_.pop_front();
  const auto on_read = [this, id](ZkOutcome outcome, const ZnodeData& topic, const ZnodeStat&) {
    if (outcome != ZkOutcome::ok || !topic || !is_valid_topic_name(*topic)) return sweep_next();
    read_mark(id, *topic);
  };
  zookeeper_.get(deletion_znode(id), Watch::no, scope_.bind(on_read));
}

// Earlier releases write the record, and then remove the topic's znode and last the deletion mark.
// Reading in the opposite order shows whether an operator has withdrawn the deletion in between.
void TopicSweeper::read_mark(const TopicId& id, const std::string& topic) {
  const auto on_read = [this, id, topic](ZkOutcome outcome, const ZnodeStat&) {
    read_topic(id, topic, outcome != ZkOutcome::no_node);
  };
  zookeeper_.exists(znodes::delete_topic_path(topic), Watch::no, scope_.bind(on_read));
}

void TopicSweeper::read_topic(const TopicId& id, const std::string& topic, bool may_be_marked) {
  const auto on_read = [this, id, topic, may_be_marked](ZkOutcome outcome, const ZnodeData& data,
                                                        const ZnodeStat&) {
    if (outcome == ZkOutcome::no_node) return sweep(id, topic);
    const Result<znodes::Topic> stored = znodes::parse_topic(topic, data.value_or(""));
    if (!stored || stored->id.is_zero()) {
      log_warn_every(Duration::seconds(60),
                     "Keeping the remote segments of the deleted topic {} with the id {} until a "
                     "topic id can be read from znode {}, or that znode is removed",
                     topic, id.str(), znodes::topic_path(topic));
    } else if (stored->id != id) {
      return sweep(id, topic);
    } else if (!may_be_marked) {
      log_info("Keeping the remote segments of topic {}, because its deletion was withdrawn",
               topic);
      zookeeper_.remove(deletion_znode(id), kAnyVersion, [](ZkOutcome) {});
    }
    sweep_next();
  };
  zookeeper_.get(znodes::topic_path(topic), Watch::no, scope_.bind(on_read));
}

void TopicSweeper::sweep(const TopicId& id, const std::string& topic) {
  if (view_.get()->topic(id) != nullptr) return sweep_next();
  if (context_.hold().is_active()) {
    round_held_.push_back(topic);
    return sweep_next();
  }
  const std::string folder = remote_layout::topic_folder(topic, id);
  scope_.on_pool(
      pool_, [this, folder] { return remove_topic_folder(context_, folder); },
      [this, id, topic](const Status& status) { on_swept(id, topic, status); });
}

void TopicSweeper::on_swept(const TopicId& id, const std::string& topic, const Status& status) {
  if (!status) {
    if (!round_error_)
      round_error_ = {status.code(), fmt::format("topic {}: {}", topic, status.error().message)};
    log_warn_every(
        Duration::seconds(10),
        "Failed to delete the remote segments of the deleted topic {}, and will retry: {}", topic,
        status.error().message);
  } else if (intervals_since_sweep_.try_emplace(id, 0).second) {
    log_info("Remote storage has no more objects of the deleted topic {} with the id {}", topic,
             id.str());
  } else {
    zookeeper_.remove(deletion_znode(id), kAnyVersion, [](ZkOutcome) {});
  }
  sweep_next();
}

}  // namespace quokka
