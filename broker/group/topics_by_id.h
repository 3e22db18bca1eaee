// Translates between the topic ids of OffsetCommit 10 and OffsetFetch 10 and the topic names under
// which the group coordinator stores offsets.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "coord/view/cluster_view.h"

namespace quokka {

// One request owns it. Both directions use the same view, so the response has the ids of the
// request even if a topic is deleted or recreated in between.
class TopicsById {
 public:
  // Without a view, every id is unknown.
  explicit TopicsById(ClusterViewPtr view = nullptr) : view_(std::move(view)) {}

  // An unknown id gets a placeholder that is not a valid topic name. The name lives as long as
  // this object, also if the object is moved.
  std::string_view name_of(const TopicId& id) {
    if (const TopicView* topic = view_ ? view_->topic(id) : nullptr) return topic->name;
    return unknown_.emplace("#" + id.str(), id).first->first;
  }
  bool is_placeholder(std::string_view name) const { return unknown_.contains(name); }

  // Returns zero if the topic does not exist or has no id.
  TopicId id_of(std::string_view name) const {
    if (const auto found = unknown_.find(name); found != unknown_.end()) return found->second;
    const TopicView* topic = view_ ? view_->topic(name) : nullptr;
    return topic != nullptr ? topic->id : TopicId();
  }

 private:
  ClusterViewPtr view_;
  std::map<std::string, TopicId, std::less<>> unknown_;
};

}  // namespace quokka
