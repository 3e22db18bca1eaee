#include "broker/log/flush_queue.h"

#include <iterator>
#include <utility>

namespace quokka {
namespace {

constexpr Duration kCrowdedFor = Duration::millis(100);

}  // namespace

void FlushQueue::add(PartitionLogPtr log, MonoTime now) {
  waiting_.push_back(std::move(log));
  if (waiting_.size() + syncing_ > workers_max_) crowded_until_ = now + kCrowdedFor;
}

// While each log can have its own worker, parallel syncs acknowledge more requests than rounds do.
bool FlushQueue::is_crowded(MonoTime now) const {
  return waiting_.size() + syncing_ > workers_max_ || now < crowded_until_;
}

bool FlushQueue::claim_worker(bool shares) {
  if (starting_ >= waiting_.size() || starting_ + rounds_ >= (shares ? 1 : workers_max_))
    return false;
  ++starting_;
  return true;
}

std::vector<PartitionLogPtr> FlushQueue::take(bool shares) {
  --starting_;
  // The end of the round in progress starts a worker for the waiting logs.
  if (waiting_.empty() || (shares && rounds_ > 0)) return {};
  const auto end =
      shares && waiting_.size() >= kSharedFrom ? waiting_.end() : std::next(waiting_.begin());
  std::vector<PartitionLogPtr> logs(std::make_move_iterator(waiting_.begin()),
                                    std::make_move_iterator(end));
  waiting_.erase(waiting_.begin(), end);
  ++rounds_;
  syncing_ += logs.size();
  return logs;
}

void FlushQueue::on_synced(size_t logs) {
  --rounds_;
  syncing_ -= logs;
}

}  // namespace quokka
