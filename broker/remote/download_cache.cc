#include "broker/remote/download_cache.h"

#include <utility>
#include <vector>

namespace quokka {
namespace {

constexpr int64_t kEntryOverheadBytes = 1024;

}  // namespace

class DownloadCache::Download final : public AwaitedRecords {
 public:
  bool park(const FetchWaiterPtr& waiter) override {
    const MutexLock lock(mutex_);
    if (has_ended_) return false;
    std::erase_if(waiters_, [](const auto& each) { return each.expired(); });
    waiters_.push_back(waiter);
    return true;
  }

  void end() {
    std::vector<std::weak_ptr<FetchWaiter>> waiters;
    {
      const MutexLock lock(mutex_);
      has_ended_ = true;
      waiters.swap(waiters_);
    }
    for (const auto& each : waiters)
      if (const FetchWaiterPtr waiter = each.lock()) waiter->wake();
  }

 private:
  Mutex mutex_;
  bool has_ended_ GUARDED_BY(mutex_) = false;
  std::vector<std::weak_ptr<FetchWaiter>> waiters_ GUARDED_BY(mutex_);
};

DownloadCache::Lookup DownloadCache::get(Request request) {
  const MonoTime now = clock_.now();
  request.bytes += kEntryOverheadBytes;
  std::shared_ptr<Download> download;
  Place entry;
  Lookup pending;
  {
    const MutexLock lock(mutex_);
    if (const auto found = places_.find(request.key); found != places_.end()) {
      entry = found->second;
      if (entry->state.value) {
        entry->used = now;
        move_to(leased_, entry);
      }
      if (entry->state.value || entry->state.awaited || now - entry->used < kRetryDelay)
        return entry->state;
      erase(entry);
    }
    expire_leases(now);
    if (!make_room(request)) return {};
    pending.awaited = download = std::make_shared<Download>();
    pending.was_read_ahead = request.is_read_ahead;
    entry = loading_.insert(loading_.end(), {request.key, request.bytes, now, pending, &loading_});
    places_.emplace(std::move(request.key), entry);
    bytes_ += entry->bytes;
  }
  pool_.run([this, entry, download, load = std::move(request.load)] {
    finish(entry, load());
    download->end();
  });
  return pending;
}

void DownloadCache::finish(Place entry, Result<Loaded> loaded) {
  const MutexLock lock(mutex_);
  entry->state.awaited.reset();
  if (loaded) entry->state.value = std::move(loaded->value);
  if (!loaded) entry->state.error = loaded.error();
  const int64_t bytes = kEntryOverheadBytes + (loaded ? loaded->bytes : 0);
  bytes_ += bytes - std::exchange(entry->bytes, bytes);
  entry->used = clock_.now();
  move_to(leased_, entry);
  evict_down_to(limits_.bytes);
}

void DownloadCache::expire_leases(MonoTime now) {
  while (!leased_.empty() && now - leased_.front().used >= limits_.lease)
    move_to(evictable_, leased_.begin());
}

bool DownloadCache::make_room(const Request& request) {
  const int share = request.is_read_ahead ? 2 : 1;
  if (loading_.size() >= limits_.downloads / static_cast<size_t>(share)) return false;
  const int64_t held = bytes_ - evictable_bytes_;
  const bool has_half = held <= limits_.bytes / 2 && !request.is_read_ahead;
  if (held + request.bytes > limits_.bytes / share && !has_half) return false;
  evict_down_to(limits_.bytes - request.bytes);
  return true;
}

void DownloadCache::evict_down_to(int64_t bytes) {
  while (bytes_ > bytes && !evictable_.empty()) erase(evictable_.begin());
}

void DownloadCache::move_to(std::list<Entry>& list, Place entry) {
  if (entry->list == &evictable_) evictable_bytes_ -= entry->bytes;
  if (&list == &evictable_) evictable_bytes_ += entry->bytes;
  list.splice(list.end(), *std::exchange(entry->list, &list), entry);
}

void DownloadCache::erase(Place entry) {
  if (entry->list == &evictable_) evictable_bytes_ -= entry->bytes;
  bytes_ -= entry->bytes;
  places_.erase(entry->key);
  entry->list->erase(entry);
}

void DownloadCache::release(const std::string& key) {
  const MutexLock lock(mutex_);
  const auto found = places_.find(key);
  if (found != places_.end() && found->second->list == &leased_) move_to(evictable_, found->second);
}

void DownloadCache::drop_idle() {
  const MonoTime now = clock_.now();
  const MutexLock lock(mutex_);
  expire_leases(now);
  while (!evictable_.empty() && now - evictable_.front().used >= kIdleMax)
    erase(evictable_.begin());
}

int64_t DownloadCache::bytes() const {
  const MutexLock lock(mutex_);
  return bytes_;
}

}  // namespace quokka
