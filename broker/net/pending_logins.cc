#include "broker/net/pending_logins.h"

#include <algorithm>
#include <utility>

namespace quokka {

bool PendingLogins::is_full(const std::string& listener) const {
  MutexLock lock(mutex_);
  const auto found = listeners_.find(listener);
  return found != listeners_.end() && found->second.waiting >= max_;
}

std::optional<std::string> PendingLogins::close_oldest(const std::string& listener, MonoTime now) {
  Function<void()> close;
  std::string address;
  {
    MutexLock lock(mutex_);
    const auto oldest = std::find_if(waiting_.begin(), waiting_.end(), [&](const Waiting& each) {
      return each.close && (listener.empty() || each.listener == listener);
    });
    if (oldest == waiting_.end() || now - oldest->since < time_min_) return std::nullopt;
    close = std::exchange(oldest->close, nullptr);
    address = oldest->address;
    OfListener& of = listeners_[oldest->listener];
    --of.waiting;
    ++of.closed;
  }
  close();
  return address;
}

std::shared_ptr<void> PendingLogins::add(const std::string& listener, std::string address,
                                         MonoTime now, Function<void()> close) {
  MutexLock lock(mutex_);
  ++listeners_[listener].waiting;
  waiting_.push_back({listener, std::move(address), now, std::move(close)});
  return {static_cast<void*>(this), [self = shared_from_this(), place = std::prev(waiting_.end())](
                                        void*) { self->leave(place); }};
}

void PendingLogins::leave(std::list<Waiting>::iterator place) {
  std::list<Waiting> left;  // destroyed after the lock is released
  MutexLock lock(mutex_);
  if (place->close) --listeners_[place->listener].waiting;
  left.splice(left.begin(), waiting_, place);
}

void PendingLogins::collect(MetricSink& sink, const std::vector<std::string>& listeners) const {
  MutexLock lock(mutex_);
  for (const std::string& name : listeners) {
    const auto found = listeners_.find(name);
    const OfListener listener = found == listeners_.end() ? OfListener() : found->second;
    sink.gauge("kafka_server_socket_server_metrics", "unauthenticated-connection-count",
               {{"listener", name}}, static_cast<double>(listener.waiting));
    sink.gauge("kafka_server_socket_server_metrics", "unauthenticated-connections-closed",
               {{"listener", name}}, static_cast<double>(listener.closed));
  }
}

}  // namespace quokka
