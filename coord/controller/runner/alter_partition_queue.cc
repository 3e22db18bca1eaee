#include "coord/controller/runner/alter_partition_queue.h"

#include <set>
#include <utility>

namespace quokka {
namespace {

// A failover must not wait behind a very large event.
constexpr size_t kMergedPartitionsMax = 2000;

// The event has only one top-level error. A stale broker epoch causes one, and so can version 0.
bool may_fail_as_a_whole(const AlterIsrRequest& request, const Picture& picture) {
  const LiveBroker* broker = picture.broker(request.broker);
  return request.version == 0 || broker == nullptr || broker->epoch != request.broker_epoch;
}

}  // namespace

// Only a partition's leader may change it, so the requests of different brokers never write the
// same znode. A broker's second request waits for the next event.
AlterPartitionQueue::Batch AlterPartitionQueue::take(const Picture& picture) {
  Batch batch;
  batch.event_ = {std::move(waiting_.front().request), true};
  batch.callbacks_.push_back(std::move(waiting_.front().answered));
  waiting_.pop_front();
  if (may_fail_as_a_whole(batch.event_.request, picture)) return batch;
  std::set<BrokerId> leaders{batch.event_.request.broker};
  size_t partitions = batch.event_.request.partitions.size();
  for (; !waiting_.empty(); waiting_.pop_front()) {
    Waiting& next = waiting_.front();
    partitions += next.request.partitions.size();
    if (partitions > kMergedPartitionsMax || may_fail_as_a_whole(next.request, picture) ||
        !leaders.insert(next.request.broker).second)
      break;
    batch.event_.merged.push_back(std::move(next.request));
    batch.callbacks_.push_back(std::move(next.answered));
  }
  return batch;
}

void AlterPartitionQueue::reject_oldest() {
  if (waiting_.empty()) return;
  Answered answered = std::move(waiting_.front().answered);
  waiting_.pop_front();
  answered({ErrorCode::NOT_CONTROLLER, {}});
}

void AlterPartitionQueue::Batch::respond(const AlterIsrAnswer& answer) {
  auto first = answer.partitions.begin();
  for (size_t i = 0; i < callbacks_.size(); ++i) {
    if (answer.error != ErrorCode::NONE) {
      callbacks_[i](answer);
      continue;
    }
    const AlterIsrRequest& request = i == 0 ? event_.request : event_.merged[i - 1];
    const auto end = first + std::ssize(request.partitions);
    callbacks_[i]({ErrorCode::NONE, {std::exchange(first, end), end}});
  }
}

}  // namespace quokka
