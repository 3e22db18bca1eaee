// Remembers the addresses of brokers that have left the metadata, so that the dashboard can say on
// which machine a broker is down.
#pragma once

#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "coord/view/cluster_view.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Insight owns it. Any thread may call it.
class LastEndpoints {
 public:
  // Generated broker ids are never reused, so the lowest ones are dropped beyond this number.
  static constexpr size_t kBrokersMax = 10'000;

  void update(const ClusterView& view) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (std::exchange(digest_, view.brokers_digest()) == view.brokers_digest()) return;
    for (const BrokerView& each : view.brokers()) endpoints_[each.id] = each.endpoints;
    while (endpoints_.size() > kBrokersMax) endpoints_.erase(endpoints_.begin());
  }
  // The result is empty if the broker has not been live since this one started.
  std::vector<Endpoint> of(BrokerId broker) const EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    const auto found = endpoints_.find(broker);
    return found == endpoints_.end() ? std::vector<Endpoint>() : found->second;
  }

 private:
  mutable Mutex mutex_;
  int64_t digest_ GUARDED_BY(mutex_) = 0;  // of the brokers in the last view
  std::map<BrokerId, std::vector<Endpoint>> endpoints_ GUARDED_BY(mutex_);
};

}  // namespace quokka
