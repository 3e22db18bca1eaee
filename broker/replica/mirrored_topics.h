// The topics that a link has made read-only for clients.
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
  using Links = std::map<TopicId, std::string>;  // the name of each topic's link

  // A fenced topic is the source of a link in another cluster. It still takes transaction markers.
  void set(Links mirrors, Links fenced = {}) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    mirrors_ = std::move(mirrors);
    fenced_ = std::move(fenced);
    ++revision_;
  }

  // Fails for both kinds with kTopicIsMirror and a message for the client.
  Status check_writable(const std::string& topic, const TopicId& id) const {
    return look_up(topic, id).writable;
  }

  // The same for the produce path, which takes the mutex only once after each set(). The caller
  // guards `cache`, and uses it for one topic.
  struct Cache {
    uint64_t revision = 0;
    Status writable;
    bool is_mirror = false;
  };
  const Status& check_writable(const std::string& topic, const TopicId& id, Cache& cache) const {
    if (revision_ != cache.revision) cache = look_up(topic, id);
    return cache.writable;
  }

 private:
  Cache look_up(const std::string& topic, const TopicId& id) const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    Cache found{revision_, {}, mirrors_.contains(id)};
    if (found.is_mirror) {
      found.writable = Error{
          kTopicIsMirror, "Topic " + topic + " is a read-only mirror of link " + mirrors_.at(id) +
                              ". Use the source cluster, or make the topic writable with `quokka "
                              "link promote` or `failover`."};
    } else if (fenced_.contains(id)) {
      found.writable =
          Error{kTopicIsMirror,
                "Topic " + topic + " is read-only, because it was fenced for link " +
                    fenced_.at(id) + ". Use the other cluster, or make the topic writable with " +
                    "`quokka link unfence`."};
    }
    return found;
  }

  mutable Mutex mutex_;
  std::atomic<uint64_t> revision_{0};
  Links mirrors_ GUARDED_BY(mutex_);
  Links fenced_ GUARDED_BY(mutex_);
};

}  // namespace quokka
