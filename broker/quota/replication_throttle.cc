#include "broker/quota/replication_throttle.h"

namespace quokka {

void ReplicationThrottle::set_balancer_limit(int64_t bytes_per_second) {
  if (bytes_per_second > 0) balancer_account_.set_limit(static_cast<double>(bytes_per_second));
  // What was copied at a high rate would otherwise stop all moves for a long time at a low rate.
  balancer_account_.clear();
  has_balancer_limit_ = bytes_per_second > 0;
}

bool ReplicationThrottle::holds_back(const std::string& topic, PartitionIndex partition, MonoTime now, bool is_adding) {
  const int64_t limit = limit_;
  if (limit == unlimited || !topics_.is_throttled(settings_.side, topic, partition, settings_.self))
    return is_adding && has_balancer_limit_ && balancer_account_.left(now) < 0;
  return bytes_per_second(now) > static_cast<double>(limit);
}

void ReplicationThrottle::record(const std::string& topic, PartitionIndex partition, size_t bytes, MonoTime now, bool is_adding) {
  if (bytes == 0) return;
  const bool is_chosen = topics_.is_throttled(settings_.side, topic, partition, settings_.self);
  if (is_adding && has_balancer_limit_ && (!is_chosen || limit_ == unlimited)) balancer_account_.charge(static_cast<int64_t>(bytes), now);
  if (!is_chosen) return;
  MutexLock lock(mutex_);
  rate_.record(static_cast<int64_t>(bytes), now);
}

double ReplicationThrottle::bytes_per_second(MonoTime now) {
  MutexLock lock(mutex_);
  return rate_.per_second(now);
}

}  // namespace quokka
