// The memory for everything that is downloaded for clients.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

#include "broker/fetch/record_source.h"

namespace quokka {

// Runs each download once on the pool, however many fetches need it, and keeps the results within a
// byte limit that also covers the downloads in progress. A download goes on if its fetch ends.
//
// A lookup leases its entry, and a leased entry is not evicted. With more readers than memory, some
// therefore wait, instead of evicting each other's records before these are read. RemoteSource owns
// the cache. Any thread may call it, and it never blocks.
class DownloadCache {
 public:
  static constexpr Duration kRetryDelay = Duration::millis(500), kIdleMax = Duration::seconds(300);

  struct Limits {
    int64_t bytes = 0;     // While half of it is free, one entry of any size is admitted.
    size_t downloads = 0;  // that are queued or running
    Duration lease;
  };
  struct Loaded {
    // Like an error, nullptr is kept only for kRetryDelay.
    std::shared_ptr<const void> value;
    int64_t bytes = 0;
  };
  struct Request {
    std::string key;
    int64_t bytes = 0;           // an estimate, which is reserved during the download
    bool is_read_ahead = false;  // It may use only half of each limit.
    std::function<Result<Loaded>()> load;
  };
  // At most one of the first three is set. None is set if a limit has postponed the download.
  struct Lookup {
    std::shared_ptr<const void> value;
    std::shared_ptr<AwaitedRecords> awaited;
    std::optional<Error> error;
    bool was_read_ahead = false;
  };

  DownloadCache(Limits limits, Pool& pool, const Loop& clock)
      : limits_(limits), pool_(pool), clock_(clock) {}

  Lookup get(Request request);
  // Ends the lease of an entry that has been read to its end.
  void release(const std::string& key);
  // Frees the entries that have been unused for kIdleMax.
  void drop_idle();
  int64_t bytes() const;

 private:
  class Download;
  struct Entry {
    std::string key;
    int64_t bytes = 0;
    MonoTime used;  // of an entry without a value: the end of its download
    Lookup state;
    std::list<Entry>* list = nullptr;
  };
  using Place = std::list<Entry>::iterator;

  void expire_leases(MonoTime now) REQUIRES(mutex_);
  bool make_room(const Request& request) REQUIRES(mutex_);
  void evict_down_to(int64_t bytes) REQUIRES(mutex_);
  void move_to(std::list<Entry>& list, Place entry) REQUIRES(mutex_);
  void erase(Place entry) REQUIRES(mutex_);
  void finish(Place entry, Result<Loaded> loaded) EXCLUDES(mutex_);

  const Limits limits_;
  Pool& pool_;
  const Loop& clock_;

  mutable Mutex mutex_;  // No other lock is taken under it.
  // The least recently used entry comes first.
  std::list<Entry> loading_ GUARDED_BY(mutex_), leased_ GUARDED_BY(mutex_),
      evictable_ GUARDED_BY(mutex_);
  std::unordered_map<std::string, Place> places_ GUARDED_BY(mutex_);
  int64_t bytes_ GUARDED_BY(mutex_) = 0, evictable_bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace quokka
