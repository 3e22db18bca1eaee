// Tracks the connections on secure listeners that have not authenticated yet. Anyone can open such
// connections and leave them idle, so they must not lock out other clients. When a new connection
// needs a slot, the oldest unauthenticated one is closed.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/metrics/registry.h"
#include "protocol/base/function.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

// Any thread may call it.
class PendingLogins : public std::enable_shared_from_this<PendingLogins> {
 public:
  // `max` is the limit per listener. Every connection gets at least `time_min` to authenticate.
  // Otherwise clients that all connect at once, for example after a restart, would evict each
  // other.
  PendingLogins(int64_t max, Duration time_min) : max_(max), time_min_(time_min) {}

  bool is_full(const std::string& listener) const EXCLUDES(mutex_);
  // Closes the oldest unauthenticated connection of this listener, or of any listener if the name
  // is empty. Returns its client's address, or nullopt if all connections are younger than
  // `time_min`.
  std::optional<std::string> close_oldest(const std::string& listener, MonoTime now)
      EXCLUDES(mutex_);

  // Registers an accepted connection, which must hold the returned handle until it has
  // authenticated. `close` is called at most once, on any thread.
  std::shared_ptr<void> add(const std::string& listener, std::string address, MonoTime now,
                            Function<void()> close) EXCLUDES(mutex_);

  // Reports the secure listeners that are open now, also those without a connection so far.
  void collect(MetricSink& sink, const std::vector<std::string>& listeners) const EXCLUDES(mutex_);

 private:
  struct Waiting {
    std::string listener, address;
    MonoTime since;
    Function<void()> close;  // empty once it has been called
  };
  struct OfListener {
    int64_t waiting = 0;  // excludes connections that are closing
    int64_t closed = 0;   // the total closed by close_oldest()
  };
  void leave(std::list<Waiting>::iterator place) EXCLUDES(mutex_);

  const int64_t max_;
  const Duration time_min_;
  mutable Mutex mutex_;
  std::list<Waiting> waiting_ GUARDED_BY(mutex_);  // the oldest first
  std::map<std::string, OfListener> listeners_ GUARDED_BY(mutex_);
};

}  // namespace quokka
