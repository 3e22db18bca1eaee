// The topics that only a link may write to.
#pragma once

#include <atomic>
#include <map>
#include <string>
#include <utility>

#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace quokka {

inline constexpr ErrorCode kTopicIsMirror = ErrorCode::POLICY_VIOLATION;

// ReplicaTable owns it, and LinkSubsystem fills it before the broker registers. Any thread may call
// it, also under a partition lock.
class MirroredTopics {
 public:
  using Links = std::map<TopicId, std::string>;  // the name of each mirror's link

  void set(Links links) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    is_empty_ = links.empty();
    links_ = std::move(links);
  }

  bool contains(const TopicId& id) const EXCLUDES(mutex_) {
    if (is_empty_) return false;
    const MutexLock lock(mutex_);
    return links_.contains(id);
  }

  // Fails with kTopicIsMirror and a message for the client.
  Status check_writable(const std::string& topic, const TopicId& id) const EXCLUDES(mutex_) {
    if (is_empty_) return {};
    const MutexLock lock(mutex_);
    const auto found = links_.find(id);
    if (found == links_.end()) return {};
    return Error{kTopicIsMirror, "Topic " + topic + " is a read-only mirror of link " +
                                     found->second + ". Use the source cluster, or make the " +
                                     "topic writable with `quokka link promote` or `failover`."};
  }

 private:
  mutable Mutex mutex_;
  std::atomic<bool> is_empty_{true};
  Links links_ GUARDED_BY(mutex_);
};

}  // namespace quokka
