// Partitions that a fetch does not read until they change.
#pragma once

#include <atomic>
#include <memory>
#include <utility>
#include <vector>

#include "broker/replica/parked_requests.h"
#include "protocol/base/mutex.h"

namespace quokka {

struct FetchWish;

// The idle partitions of a fetch session, or of a connection whose client has no session. The fetch
// calls it on its event loop.
class IdlePartitions {
 public:
  virtual ~IdlePartitions() = default;
  // Returns the partitions that have changed, which are no longer idle then.
  virtual std::vector<FetchWish> take_woken() = 0;
  // Wakes `waiter` once, when a partition changes. Returns false if one has changed already.
  virtual bool wait(const FetchWaiterPtr& waiter) = 0;
};

// Collects the keys of idle partitions that have changed. It must be owned by a shared_ptr, and any
// thread may call it.
template <class Key>
class PartitionNews : public std::enable_shared_from_this<PartitionNews<Key>> {
 public:
  // Waits at one idle partition, and adds its key when the partition changes. It may outlive this
  // PartitionNews.
  class Watch final : public FetchWaiter {
   public:
    Watch(Key key, std::weak_ptr<PartitionNews> news)
        : key_(std::move(key)), news_(std::move(news)) {}
    void wake() override {
      is_woken_ = true;
      if (const auto news = news_.lock()) news->add(key_);
    }
    bool is_woken() const { return is_woken_; }

   private:
    const Key key_;
    const std::weak_ptr<PartitionNews> news_;
    std::atomic<bool> is_woken_{false};
  };

  std::shared_ptr<Watch> make_watch(Key key) {
    return std::make_shared<Watch>(std::move(key), this->weak_from_this());
  }
  std::vector<Key> take() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return std::exchange(changed_, {});
  }
  // See IdlePartitions::wait.
  bool wait(const FetchWaiterPtr& waiter) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (!changed_.empty()) return false;
    waiter_ = waiter;
    return true;
  }

 private:
  void add(const Key& key) EXCLUDES(mutex_) {
    FetchWaiterPtr waiter;
    {
      MutexLock lock(mutex_);
      changed_.push_back(key);
      waiter.swap(waiter_);
    }
    if (waiter) waiter->wake();
  }

  Mutex mutex_;
  std::vector<Key> changed_ GUARDED_BY(mutex_);
  FetchWaiterPtr waiter_ GUARDED_BY(mutex_);
};

}  // namespace quokka
