// The connections of secure listeners whose clients have not said yet who they are. Anybody can
// open such connections and be silent, so they must not keep others out: when a new connection
// needs a place, the one that has waited longest is closed for it.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "broker/metrics/registry.h"
#include "protocol/base/function.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

// Any thread.
class PendingLogins : public std::enable_shared_from_this<PendingLogins> {
 public:
  // `max` is the limit for each listener. No connection is closed before it had `time_min` to log
  // in. Otherwise clients that all connect at once, after a restart for example, would close each
  // other's connections.
  PendingLogins(int64_t max, Duration time_min) : max_(max), time_min_(time_min) {}

  bool is_full(const std::string& listener) const EXCLUDES(mutex_);
  // Closes the connection that has waited longest: of this listener, or of any if it is "". Returns
  // the address of its client; nullopt if all are within their time.
  std::optional<std::string> close_oldest(const std::string& listener, MonoTime now)
      EXCLUDES(mutex_);

  // A connection was accepted. It keeps what this returns until its client is known. `close` is
  // called once at most, on any thread.
  std::shared_ptr<void> add(const std::string& listener, std::string address, MonoTime now,
                            Function<void()> close) EXCLUDES(mutex_);

  void collect(MetricSink& sink) const EXCLUDES(mutex_);

 private:
  struct Waiting {
    std::string listener, address;
    MonoTime since;
    Function<void()> close;  // empty once it was called
  };
  struct OfListener {
    int64_t waiting = 0;  // without those that are closing
    int64_t closed = 0;   // by close_oldest(), ever
  };
  void leave(std::list<Waiting>::iterator place) EXCLUDES(mutex_);

  const int64_t max_;
  const Duration time_min_;
  mutable Mutex mutex_;
  std::list<Waiting> waiting_ GUARDED_BY(mutex_);  // the oldest first
  std::map<std::string, OfListener> listeners_ GUARDED_BY(mutex_);
};

}  // namespace quokka
