// The registrations of this broker that ended while it ran, without its doing: others may have
// taken over the roles that were given in them. Their numbers tell no order: they begin low again
// when ZooKeeper is restored from a backup. Any thread.
#pragma once

#include <algorithm>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"

namespace quokka {

class LostRegistrations {
 public:
  void add(BrokerEpoch registration) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    lost_.push_back(registration);
  }
  bool contains(BrokerEpoch registration) const EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return std::find(lost_.begin(), lost_.end(), registration) != lost_.end();
  }

 private:
  mutable Mutex mutex_;
  std::vector<BrokerEpoch> lost_ GUARDED_BY(mutex_);
};

}  // namespace quokka
