#include "broker/peers/follower_session.h"

#include "protocol/base/guard.h"

namespace quokka {

void FollowerSession::end(int32_t to_close) {
  id_ = to_close;
  epoch_ = 0;
  forgotten_.clear();
}

bool FollowerSession::on_response(int32_t session_id) {
  if (epoch_ == 0) id_ = session_id;
  if (id_ == 0) return false;
  epoch_ = epoch_ == INT32_MAX ? 1 : epoch_ + 1;
  return true;
}

const std::string* FollowerSession::topic_name(const TopicId& id) const {
  const auto found = topic_names_.find(id);
  return found == topic_names_.end() ? nullptr : &found->second;
}

void FollowerSession::keep(const TopicPartition& name, const TopicId& id) {
  if (forgotten_.empty()) return;
  forgotten_.erase({name, id});
  if (!guard_on("H28 d"))
    std::erase_if(forgotten_, [&name](const auto& each) { return each.first == name; });
}

void FollowerSession::begin_request() {
  if (epoch_ == 0) topic_names_.clear();  // a full fetch names all topics again
  topics_.clear();
  entries_.clear();
}

void FollowerSession::add(const TopicPartition& name, const TopicId& id, const Entry& entry) {
  if (topics_.empty() || topics_.back().topic != name.topic) {
    topics_.push_back({name.topic, id, {}});
    entries_.emplace_back();
    if (!id.is_zero()) topic_names_[id] = name.topic;
  }
  entries_.back().push_back(entry);
}

void FollowerSession::fill(FetchRequest& request,
                           const std::function<bool(const std::string&)>& has_topic) {
  for (size_t i = 0; i < topics_.size(); ++i) topics_[i].partitions = entries_[i];
  forgotten_topics_.clear();
  forgotten_indexes_.clear();
  forgotten_indexes_.reserve(forgotten_.size());
  for (const auto& [name, id] : forgotten_) {
    forgotten_indexes_.push_back(name.partition);
    forgotten_topics_.push_back(
        {name.topic, id, Array<PartitionIndex>(&forgotten_indexes_.back(), 1)});
    // A session can outlive any number of topics.
    if (!has_topic(name.topic)) topic_names_.erase(id);
  }
  request.session_id = id_;
  request.session_epoch = epoch_;
  request.topics = topics_;
  request.forgotten_topics_data = forgotten_topics_;
}

}  // namespace quokka
