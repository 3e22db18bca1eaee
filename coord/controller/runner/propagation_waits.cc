#include "coord/controller/runner/propagation_waits.h"

#include <algorithm>
#include <utility>

namespace quokka {

void PropagationWaits::set_brokers(const std::vector<PeerAddress>& brokers) {
  std::map<BrokerId, Queue> before = std::exchange(queues_, {});
  for (const PeerAddress& broker : brokers) {
    const auto known = before.find(broker.id);
    const bool is_kept = known != before.end() && known->second.epoch == broker.epoch;
    queues_[broker.id] = is_kept ? std::move(known->second) : Queue{broker.epoch, {}};
  }
  end_finished_waits();
}

void PropagationWaits::on_request(BrokerId to) {
  if (const auto queue = queues_.find(to); queue != queues_.end())
    queue->second.requests.push_back({next_number_++, loop_.now()});
}

void PropagationWaits::on_response(BrokerId from) {
  const auto queue = queues_.find(from);
  if (queue == queues_.end() || queue->second.requests.empty()) return;
  queue->second.requests.pop_front();
  if (!waits_.empty()) end_finished_waits();
}

bool PropagationWaits::has_pending_requests(BrokerId to) const {
  const auto queue = queues_.find(to);
  return queue != queues_.end() && !queue->second.requests.empty();
}

void PropagationWaits::set_suspicions(const Suspicions& suspicions) {
  unreachable_.clear();
  for (const auto& [id, suspect] : suspicions.suspects)
    if (suspect.is_unreachable) unreachable_.insert(id);
  end_finished_waits();
}

void PropagationWaits::wait(MonoTime deadline, Task done) {
  end_finished_waits();
  const Duration timeout = std::min(Duration::micros((deadline - loop_.now()).us / 2), kWaitMax);
  waits_.wait(
      timeout, [this, end = next_number_] { return first_awaited_ >= end; },
      [done = std::move(done)](ErrorCode) mutable { done(); });
}

void PropagationWaits::end_finished_waits() {
  const MonoTime now = loop_.now();
  Request first{next_number_, now};
  for (const auto& [id, queue] : queues_) {
    if (queue.requests.empty() || unreachable_.contains(id)) continue;
    const Request& oldest = queue.requests.front();
    if (now - oldest.queued_at < kWaitMax && oldest.number < first.number) first = oldest;
  }
  overdue_.restart();
  if (first.number < next_number_)
    overdue_.call_at(first.queued_at + kWaitMax, [this] { end_finished_waits(); });
  if (std::exchange(first_awaited_, first.number) < first.number) waits_.look();
}

}  // namespace quokka
