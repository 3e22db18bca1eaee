#include "tools/client/share_session.h"

#include <algorithm>
#include <array>

namespace quokka::share_client {
namespace {

// A batch whose list has one type applies that type to all its offsets.
Array<int8_t> list_of_one(Acknowledgement type) {
  static std::array<int8_t, 4> types{0, 1, 2, 3};  // never written
  return {&types[static_cast<size_t>(type)], 1};
}

template <class T>
Array<T> last_of(std::vector<T>& elements, size_t count) {
  return {elements.data() + (elements.size() - count), count};
}

// Adds the last element of `partitions` to its topic. `partitions` must not reallocate.
template <class Topic, class Partition>
void add_to_topic(std::vector<Topic>& topics, TopicId id, std::vector<Partition>& partitions) {
  if (topics.empty() || topics.back().topic_id != id) topics.emplace_back().topic_id = id;
  const size_t count = topics.back().partitions.size() + 1;
  topics.back().partitions = last_of(partitions, count);
}

}  // namespace

void Session::acknowledge(const PartitionId& partition, Offset first, Offset last,
                          Acknowledgement type) {
  if (!is_open()) return;
  std::vector<Range>& ranges = queued_[partition];
  if (!ranges.empty() && ranges.back().type == type && ranges.back().last.next() == first)
    ranges.back().last = last;
  else
    ranges.push_back({first, last, type});
}

template <class Topic, class Partition>
Array<Topic> Session::take_queued(Topics<Topic, Partition>& into) {
  size_t ranges_count = 0;
  for (const auto& [id, ranges] : queued_) ranges_count += ranges.size();
  into.topics.clear();
  into.partitions.clear();
  into.batches.clear();
  into.partitions.reserve(queued_.size());
  into.batches.reserve(ranges_count);
  for (auto& [id, ranges] : queued_) {
    std::ranges::sort(ranges, {}, &Range::first);  // The broker requires ascending offsets.
    for (const Range& range : ranges)
      into.batches.push_back({range.first, range.last, list_of_one(range.type)});
    into.partitions.push_back({id.index, last_of(into.batches, ranges.size())});
    add_to_topic(into.topics, id.topic, into.partitions);
  }
  queued_.clear();
  return into.topics;
}

Array<ShareFetchRequest::ForgottenTopic> Session::forget_all_but(
    const std::set<PartitionId>& partitions) {
  // A request adds each partition that it names, even if that is only to acknowledge records.
  for (const auto& [id, ranges] : queued_) partitions_.insert(id);
  forgotten_topics_.clear();
  forgotten_indexes_.clear();
  forgotten_indexes_.reserve(partitions_.size());
  for (const PartitionId& id : partitions_) {
    if (partitions.contains(id)) continue;
    forgotten_indexes_.push_back(id.index);
    add_to_topic(forgotten_topics_, id.topic, forgotten_indexes_);
  }
  partitions_ = partitions;
  return forgotten_topics_;
}

ShareFetchRequest Session::fetch(const std::set<PartitionId>& partitions,
                                 const FetchLimits& limits) {
  ShareFetchRequest request;
  request.group_id = group_;
  request.member_id = member_id_;
  request.share_session_epoch = next_epoch_;
  next_epoch_ = next_epoch_ == INT32_MAX ? 1 : next_epoch_ + 1;
  request.max_wait_ms = static_cast<int32_t>(std::min<int64_t>(limits.wait.to_millis(), INT32_MAX));
  request.min_bytes = limits.bytes_min;
  request.max_bytes = limits.bytes_max;
  request.max_records = request.batch_size = limits.records_max;
  request.share_acquire_mode = limits.is_record_limit ? 1 : 0;
  for (const PartitionId& id : partitions)
    if (!partitions_.contains(id)) queued_.try_emplace(id);
  request.forgotten_topics_data = forget_all_but(partitions);
  request.topics = take_queued(fetched_);
  return request;
}

ShareAcknowledgeRequest Session::close() {
  constexpr int32_t kCloseEpoch = -1;
  ShareAcknowledgeRequest request;
  request.group_id = group_;
  request.member_id = member_id_;
  request.share_session_epoch = kCloseEpoch;
  request.topics = take_queued(closed_);
  reset();
  return request;
}

void Session::reset() {
  next_epoch_ = 0;
  partitions_.clear();
  queued_.clear();
}

}  // namespace quokka::share_client
