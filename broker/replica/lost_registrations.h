// The broker epochs of the registrations that this broker lost while it was running. Other brokers
// may have taken over the roles that it got in those epochs. The epochs cannot be ordered, because
// they start low again when ZooKeeper is restored from a backup. Any thread may call this class.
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
