#include "broker/group/deleted_topic_offsets.h"

#include <algorithm>
#include <utility>

#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

// How far the clock of a broker may be ahead of the clock of ZooKeeper.
constexpr int64_t kClockSkewMaxMs = 60'000;

bool is_suspect(const ClusterView& view, const std::string& topic, const TopicId& committed_for) {
  const TopicView* known = view.topic(topic);
  return known == nullptr || are_different_ids(committed_for, known->id);
}

bool is_of_deleted_topic(const ClusterView& view, const TopicZnodes& znodes,
                         const std::string& topic, const TopicId& committed_for,
                         int64_t committed_ms) {
  const auto found = znodes.find(topic);
  if (found == znodes.end() || !is_suspect(view, topic, committed_for)) return false;
  const TopicZnode& znode = found->second;
  if (!znode.exists) return true;
  // A znode that is older than the commit is the same topic with a new id. A controller assigns one
  // when a tool has rewritten the znode without its id.
  return are_different_ids(committed_for, znode.id) &&
         znode.created_ms + kClockSkewMaxMs >= committed_ms;
}

}  // namespace

DeletedTopicOffsets::DeletedTopicOffsets(Loop& loop, const ViewHolder& view, ReadTopicZnodes read,
                                         const DeletionHold& hold, GroupOffsets& offsets,
                                         Function<void(GroupEffects)> perform)
    : loop_(loop),
      view_(view),
      read_(std::move(read)),
      hold_(hold),
      offsets_(offsets),
      perform_(std::move(perform)) {}

void DeletedTopicOffsets::on_loaded() {
  is_active_ = true;
  if (!deleted_while_loading_.empty())
    on_partitions_deleted(std::exchange(deleted_while_loading_, {}));
  check_all();
}

void DeletedTopicOffsets::on_unloaded() {
  is_active_ = is_checking_ = false;
  load_.restart();
  deleted_while_loading_.clear();
}

void DeletedTopicOffsets::on_partitions_deleted(const std::vector<TopicPartition>& partitions) {
  if (!is_active_) {
    deleted_while_loading_.insert(deleted_while_loading_.end(), partitions.begin(),
                                  partitions.end());
    return;
  }
  const std::set<TopicPartition> deleted(partitions.begin(), partitions.end());
  const bool is_held = hold_.is_active();
  // Without a topic id, no later check could tell the offset from one of a recreated topic.
  offsets_.mark_obsolete([&](const TopicPartition& partition, const OffsetRecord& record) {
    return deleted.contains(partition) && (!is_held || record.topic_id.is_zero());
  });
  if (!is_held) perform_(offsets_.on_partitions_deleted(partitions, now()));
  // The next check also finds a commit that was validated before the deletion and arrives after it.
  pause_.reset();
  check_later();
}

void DeletedTopicOffsets::check_all() {
  pause_.reset();
  if (is_active_) check();
}

void DeletedTopicOffsets::check() {
  const bool had_obsolete = remove_obsolete();
  if (is_checking_) return;
  const ClusterViewPtr view = view_.get();
  // This broker leads a partition of __consumer_offsets, so a view without it has no topics yet.
  if (view->topic(kGroupMetadataTopic) == nullptr) return check_later();
  std::set<std::string> topics =
      offsets_.topics_where([&](const TopicPartition& partition, const OffsetRecord& record) {
        return is_suspect(*view, partition.topic, record.topic_id);
      });
  if (had_obsolete) check_later();
  if (topics.empty()) return;
  is_checking_ = true;
  resolve(std::move(topics),
          load_.bind([this](bool, const TopicZnodes&) { is_checking_ = false; }));
}

void DeletedTopicOffsets::check_later() {
  if (!timer_.is_pending()) timer_.call_after(pause_.next_delay(), [this] { check(); });
}

std::map<std::string, GroupOffsets::Removable> DeletedTopicOffsets::removable() const {
  const ClusterViewPtr view = view_.get();
  const auto test = [&](const TopicPartition& partition, const OffsetRecord& record) {
    return is_suspect(*view, partition.topic, record.topic_id);
  };
  return offsets_.removable(test, now());
}

std::set<std::string> DeletedTopicOffsets::suspect_topics(
    const std::vector<FetchedOffset>& fetched) const {
  const ClusterViewPtr view = view_.get();
  std::set<std::string> topics;
  for (const FetchedOffset& each : fetched) {
    if (each.committed_at && is_suspect(*view, each.partition.topic, each.topic_id))
      topics.insert(each.partition.topic);
  }
  return topics;
}

void DeletedTopicOffsets::resolve(std::set<std::string> topics,
                                  Function<void(bool, const TopicZnodes&)> done) {
  auto finish = [this, topics, ticket = load_.ticket(),
                 done = std::move(done)](const TopicZnodes& znodes) mutable {
    if (!ticket.is_valid()) return done(false, znodes);
    const bool is_known = mark_obsolete(topics, znodes);
    remove_obsolete();
    check_later();
    done(is_known, znodes);
  };
  read_(std::move(topics), [&loop = loop_, finish = std::move(finish)](TopicZnodes znodes) mutable {
    loop.post([then = std::move(finish), found = std::move(znodes)]() mutable { then(found); });
  });
}

bool DeletedTopicOffsets::mark_obsolete(const std::set<std::string>& topics,
                                        const TopicZnodes& znodes) {
  // The view is taken after the read: it has the topic of every offset that was committed since.
  const ClusterViewPtr view = view_.get();
  const auto is_deleted = [&](const TopicPartition& partition, const OffsetRecord& record) {
    return is_of_deleted_topic(*view, znodes, partition.topic, record.topic_id,
                               record.commit_timestamp_ms);
  };
  std::set<std::string> undecided;
  if (hold_.is_active())
    undecided = offsets_.topics_where(is_deleted);
  else
    offsets_.mark_obsolete(is_deleted);
  return std::ranges::all_of(topics, [&](const std::string& topic) {
    const TopicView* known = view->topic(topic);
    // An offset of a topic that the view lacks is served as long as nothing more is known about it.
    if (known == nullptr) return true;
    if (!undecided.contains(topic)) return znodes.contains(topic);
    // Elections after a restore wait for all brokers. Until then, one of them may bring back the
    // offset's topic, and a consumer that had reset its position would skip records.
    const auto has_leader = [](const PartitionView& each) { return each.leader.value >= 0; };
    return hold_.awaits_confirmation() && std::ranges::any_of(known->partitions, has_leader);
  });
}

void DeletedTopicOffsets::hide_replaced(std::vector<FetchedOffset>& fetched,
                                        const TopicZnodes& znodes) const {
  const ClusterViewPtr view = view_.get();
  for (FetchedOffset& each : fetched) {
    const std::string& topic = each.partition.topic;
    if (each.committed_at && view->topic(topic) != nullptr &&
        is_of_deleted_topic(*view, znodes, topic, each.topic_id, each.committed_at->ms))
      each = {.partition = each.partition, .metadata = ""};
  }
}

bool DeletedTopicOffsets::remove_obsolete() {
  if (hold_.is_active()) return true;
  GroupOffsets::Obsolete obsolete = offsets_.remove_obsolete(now());
  if (obsolete.any) perform_(std::move(obsolete.effects));
  return obsolete.any;
}

}  // namespace quokka
