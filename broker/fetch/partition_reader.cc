#include "broker/fetch/partition_reader.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/fetch/read_replica.h"
#include "broker/quota/replication_throttle.h"
#include "broker/replica/current_leaders.h"
#include "broker/replica/replica_table.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/guard.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace partition_reader {
namespace {

// A fetch without a broker epoch may be a late one from before a restart, in which the follower has
// lost records. The follower counts as live only once its fetches are known to be newer, and they
// then belong to the registration that the controller has reported, if any.
ReplicaFetch replica_fetch(const FetchQuery& query, const FetchWish& wish,
                           const ClusterView& view) {
  ReplicaFetch fetch{query.replica, query.replica_epoch, wish.fetch_offset, wish.follower_log_start,
                     view.is_live(query.replica)};
  if (query.replica_epoch.value >= 0 || !guard_on("H17 g")) return fetch;
  fetch.live = view.is_live_since(query.replica, query.sent_after);
  if (fetch.live) fetch.registration = view.broker(query.replica)->registration;
  return fetch;
}

}  // namespace
}  // namespace partition_reader

void PartitionReader::look_up(const FetchQuery& query, const FetchRequester& requester,
                              std::span<FetchWish> wishes,
                              std::span<FetchedPartition> partitions) const {
  const ClusterViewPtr view = view_.get();
  // A consumer stays on a follower until it gets an error, even if no new records arrive there.
  const bool is_consumer = query.replica.value == -1 && !query.is_inspection && !query.leader_only;
  const auto is_stale_follower = [&](const PartitionView& state) {
    // Under a Kafka controller, no broker has heartbeats, and a new ISR can arrive much later.
    const BrokerView* leader = view->broker(state.leader);
    return leader != nullptr && leader->has_heartbeats && state.leader != self_ &&
           (!std::ranges::contains(state.isr, self_) || replicas_.withholds_metadata());
  };
  const auto find = [&](FetchWish& wish, PartitionPtr& replica) {
    if (!wish.topic || query.uses_topic_ids) {
      const TopicView* topic = view->topic(wish.topic_id);
      if (topic == nullptr) {
        return view->brokers().empty() ? unknown_partition_error(*view)
                                       : ErrorCode::UNKNOWN_TOPIC_ID;
      }
      if (!wish.topic || *wish.topic != topic->name)
        wish.topic = std::make_shared<const std::string>(topic->name);
    }
    const std::string& name = *wish.topic;
    if (!requester.may_read(name)) return ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    const PartitionView* state =
        name.size() > kTopicNameBytesMax ? nullptr : view->partition(name, wish.partition);
    if (state == nullptr) return unknown_partition_error(*view);
    PartitionPtr found = replicas_.find(name, wish.partition);
    if (!found) return missing_partition_error(replicas_, *view, name, wish.partition);
    if (query.uses_topic_ids && !found->topic_id().is_zero() && found->topic_id() != wish.topic_id)
      return ErrorCode::INCONSISTENT_TOPIC_ID;
    if (is_consumer && is_stale_follower(*state) && !found->state().is_leader)
      return ErrorCode::NOT_LEADER_OR_FOLLOWER;
    replica = std::move(found);
    return ErrorCode::NONE;
  };
  for (size_t i = 0; i < wishes.size(); ++i)
    partitions[i].lookup_error = find(wishes[i], partitions[i].replica);
}

std::optional<SourceRead> PartitionReader::plan(const FetchQuery& query, const FetchPass& pass,
                                                const FetchWish& wish, Partition& partition,
                                                PartitionRead& result) const {
  if (query.redirects_to_rack && redirect(query, wish, partition, result)) return std::nullopt;
  Partition::Read read;
  read.offset = wish.fetch_offset;
  read.bytes_max =
      std::max<int64_t>(0, std::min<int64_t>(wish.partition_bytes_max, pass.bytes_left));
  read.min_one_message = pass.min_one_message;
  read.isolation = query.isolation;
  if (guard_on("H24")) read.current_leader_epoch = wish.current_leader_epoch;
  read.last_fetched_epoch = wish.last_fetched_epoch;
  read.leader_only = query.leader_only;
  read.is_inspection = query.is_inspection;
  if (query.is_from_replica() && pass.is_first) {
    read.follower = partition_reader::replica_fetch(query, wish, *view_.get());
    read.follower->quiet_for = pass.quiet_for;
  }
  if (query.knows_diverging_epochs) read.copier = query.replica;
  read.replica = query.replica;
  read.copier_epoch = query.replica_epoch;
  read.sent_after = query.sent_after;
  read.copier_log_start = wish.follower_log_start;
  Result<Partition::ReadAnswer> snapshot = partition.read(read);
  if (!snapshot) {
    result.error = snapshot.code();
    return std::nullopt;
  }
  // As in Kafka, a negative limit is an error only if there is something to read.
  if ((wish.partition_bytes_max < 0 || query.bytes_max < 0) && wish.fetch_offset < snapshot->end) {
    result.error = ErrorCode::UNKNOWN_SERVER_ERROR;
    return std::nullopt;
  }
  result.high_watermark = snapshot->high_watermark;
  result.last_stable_offset = snapshot->last_stable_offset;
  // The controller skips the records that all replicas would read from the object store.
  result.log_start = query.is_inspection ? snapshot->local_log_start : snapshot->log_start;
  result.diverging = snapshot->diverging;
  result.end = snapshot->end;
  result.purged_end = snapshot->purged_end;
  if (result.diverging || snapshot->is_withheld) return std::nullopt;
  if (query.is_from_replica() && wish.fetch_offset < snapshot->local_log_start) {
    result.error = ErrorCode::OFFSET_MOVED_TO_TIERED_STORAGE;
    return std::nullopt;
  }
  // A throttled replica outside the ISR gets nothing while the rate is above the limit (KIP-73).
  if (query.is_from_replica() && leader_throttle_.has_limit()) {
    const Partition::Standing follower = partition.standing(query.replica);
    result.is_for_new_replica = follower.is_adding && !follower.is_in_sync;
    if (!follower.is_in_sync &&
        leader_throttle_.holds_back(*wish.topic, wish.partition, pass.now, follower.is_adding))
      return std::nullopt;
  }
  return SourceRead{partition, read, *std::move(snapshot), query.into_memory, query.lists_batches};
}

ControlNews& PartitionReader::control_news() const { return replicas_.control_news(); }

// The last source is not asked for its start: it has the rest, down to the log start offset.
RecordSource& PartitionReader::source_of(const SourceRead& read) const {
  QUOKKA_CHECK(!sources_.empty(), "the fetch reader has no source");
  size_t index = 0;
  while (index + 1 < sources_.size() && read.request.offset < sources_[index]->start_offset(read))
    ++index;
  return *sources_[index];
}

void PartitionReader::on_replicated(const FetchWish& wish, const PartitionRead& read,
                                    MonoTime now) const {
  if (wish.topic)
    leader_throttle_.record(*wish.topic, wish.partition, static_cast<size_t>(read.records.bytes()),
                            now, read.is_for_new_replica);
}

// Returns true if `result` now names a replica in the consumer's rack, or has an error. Only the
// leader redirects.
bool PartitionReader::redirect(const FetchQuery& query, const FetchWish& wish,
                               const Partition& partition, PartitionRead& result) const {
  const std::vector<InSyncFollower> holders = partition.holders(wish.fetch_offset);
  if (holders.empty()) return false;
  const std::optional<BrokerId> preferred =
      rack_aware_replica(*view_.get(), query.listener, query.rack, self_, holders);
  if (!preferred) return false;
  const Result<Partition::OffsetView> offsets = partition.offsets(wish.current_leader_epoch, false);
  if (!offsets) {
    result.error = offsets.code();
    return true;
  }
  result.preferred_replica = preferred;
  result.high_watermark = offsets->high_watermark;
  result.last_stable_offset = offsets->last_stable_offset;
  result.log_start = offsets->log_start;
  return true;
}

}  // namespace quokka
