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
    links_ = std::move(links);
    ++revision_;
  }

  // Fails with kTopicIsMirror and a message for the client.
  Status check_writable(const std::string& topic, const TopicId& id) const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    const auto found = links_.find(id);
    if (found == links_.end()) return {};
    return Error{kTopicIsMirror, "Topic " + topic + " is a read-only mirror of link " +
                                     found->second + ". Use the source cluster, or make the " +
                                     "topic writable with `quokka link promote` or `failover`."};
  }

  // The same for the produce path, which takes the mutex only once after each set(). The caller
  // guards `cache`, and uses it for one topic.
  struct Cache {
    uint64_t revision = 0;
    Status writable;
  };
  const Status& check_writable(const std::string& topic, const TopicId& id, Cache& cache) const {
    if (const uint64_t revision = revision_; revision != cache.revision)
      cache = {revision, check_writable(topic, id)};
    return cache.writable;
  }

 private:
  mutable Mutex mutex_;
  std::atomic<uint64_t> revision_{0};
  Links links_ GUARDED_BY(mutex_);
};

}  // namespace quokka
