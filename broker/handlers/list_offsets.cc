// ListOffsets (key 2), versions 0-11: offsets at the ends of a partition or at a time.
//
// Version 0 answers the base offsets of segments; 1 one offset with its timestamp; 2 isolation level; 4 leader epochs; 5 OFFSET_NOT_AVAILABLE; 7 the
// largest timestamp (-3); 8 the start of the local log (-4); 9 the last uploaded offset (-5); 11 the first one that is not uploaded (-6).
// The timeout of version 10 applies only to tiered storage, as in Kafka.
// TimestampSearcher (broker/fetch) searches timestamps on the cold read pool, with a timeout.
// A replica id counts only from the brokers' listener.
#include <algorithm>
#include <list>
#include <set>
#include <utility>
#include <vector>

#include "broker/fetch/fetch_reader.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/producer/producer_snapshot.h"
#include "broker/replica/current_leaders.h"
#include "broker/replica/replica_table.h"
#include "broker/request/places.h"
#include "coord/remote/tiering_status.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/loop.h"
#include "protocol/messages/list_offsets.h"

namespace quokka {

namespace list_offsets {
namespace {

struct Parts {
  ReplicaTable& replicas;
  ViewHolder& view;
  TimestampSearcher& timestamps;
  const TieringStatus& tiering;
  Pool& pool;
  const Access access;
};

using TopicAnswer = ListOffsetsResponse::ListOffsetsTopicResponse;
using PartitionAnswer = TopicAnswer::ListOffsetsPartitionResponse;
using PartitionWish = ListOffsetsRequest::ListOffsetsTopic::ListOffsetsPartition;

constexpr int64_t kLatest = -1, kEarliest = -2, kLargestTimestamp = -3, kEarliestLocal = -4, kLatestTiered = -5, kEarliestPendingUpload = -6;

// The version that brought a special timestamp; nullopt for a number that is none.
std::optional<int16_t> version_of(int64_t timestamp) {
  switch (timestamp) {
    case kLatest:
    case kEarliest: return 1;
    case kLargestTimestamp: return 7;
    case kEarliestLocal: return 8;
    case kLatestTiered: return 9;
    case kEarliestPendingUpload: return 11;
    default: return std::nullopt;
  }
}

class OffsetSearch : public std::enable_shared_from_this<OffsetSearch> {
 public:
  OffsetSearch(const Parts& parts, CallPtr call, Decoded<ListOffsetsRequest> decoded)
      : parts_(parts), call_(std::move(call)), decoded_(std::move(decoded)), version_(call_->version()), view_(parts.view.get()) {
    const ListOffsetsRequest& request = decoded_.request;
    if (call_->peer().may_be_broker || request.replica_id.value == -2) replica_id_ = request.replica_id;
    is_follower_ = replica_id_.value >= 0 && parts.access.has_shortcut();
    if (replica_id_.value != -1) {
      isolation_ = Isolation::log_end;
    } else if (request.isolation_level == 1) {
      isolation_ = Isolation::read_committed;
    }
  }

  void run();

 private:
  bool is_client() const { return replica_id_.value == -1; }
  bool is_leader_only() const { return replica_id_.value != -2; }
  ErrorCode unavailable() const { return version_ >= 5 ? ErrorCode::OFFSET_NOT_AVAILABLE : ErrorCode::LEADER_NOT_AVAILABLE; }
  PartitionAnswer look_up(std::string_view topic, const PartitionWish& wish);
  void answer_offset(const Partition& partition, const PartitionWish& wish, PartitionAnswer& answer);
  Offset tier_offset(const Partition& partition, int64_t timestamp, const Partition::OffsetView& view) const;
  void answer_remote_prefix(const Partition& partition, const PartitionWish& wish, PartitionAnswer& answer);
  void plan_time(const PartitionPtr& partition, const PartitionWish& wish, PartitionAnswer& answer);
  void answer_time(const Result<TimestampMatch>& match, PartitionAnswer& answer) const;
  void answer_segments(const Partition& partition, const PartitionWish& wish, PartitionAnswer& answer);
  void read_prefix_producers();
  void search_timestamps();
  void respond(const TimestampMatches& matches);

  const Parts parts_;
  CallPtr call_;
  Decoded<ListOffsetsRequest> decoded_;
  const int16_t version_;
  const ClusterViewPtr view_;
  BrokerId replica_id_{-1};
  bool is_follower_ = false;
  Isolation isolation_ = Isolation::read_uncommitted;
  std::vector<std::vector<PartitionAnswer>> partitions_;  // by topic, in the order of the request
  std::vector<TimestampQuery> queries_;
  std::vector<std::pair<size_t, size_t>> queried_;  // the place in partitions_ of each query
  std::vector<std::unique_ptr<std::vector<int64_t>>> old_style_;  // what the answer of version 0 borrows
  struct Prefix {
    RemotePrefix state;
    SegmentPtr first_local;
    size_t topic, partition;  // its place in partitions_
  };
  std::optional<Prefix> prefix_;
  std::list<std::string> prefix_files_;  // the response borrows them
};

// Returns -1 if the partition is not tiered, or if the end of its uploads is not known yet.
Offset OffsetSearch::tier_offset(const Partition& partition, int64_t timestamp, const Partition::OffsetView& view) const {
  if (timestamp == kEarliestLocal) return view.local_start;
  if (!partition.config()->remote_storage_enable) return {};
  const std::optional<PartitionTiering> tiering = parts_.tiering.find(partition.name());
  const Offset end = tiering ? tiering->remote_end : Offset();
  if (timestamp == kLatestTiered) return end.value > 0 ? Offset(end.value - 1) : Offset();
  return end.value < 0 && view.local_start > view.log_start ? Offset() : std::max(end, view.log_start);
}

void OffsetSearch::answer_remote_prefix(const Partition& partition, const PartitionWish& wish, PartitionAnswer& answer) {
  // The producer state is for brokers. It can have megabytes, so a request gets that of one partition.
  if (replica_id_.value < 0 || !prefix_files_.empty() || !parts_.access.allows_special(Operation::cluster_action, ResourceType::cluster, kClusterResource)) {
    answer.error_code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    return;
  }
  const PartitionLog& log = *partition.log();
  {
    StateLock lock(*log.mutex);
    prefix_ = {remote_prefix_of(*log.log), log.log->local().list().front(), partitions_.size() - 1, partitions_.back().size()};
  }
  const RemotePrefix& prefix = prefix_->state;
  answer.error_code = partition.offsets(wish.current_leader_epoch, true).code();
  answer.offset = prefix.end;
  answer.log_start_offset = prefix.log_start.value;
  answer.leader_epochs = bytes_of(prefix_files_.emplace_back(prefix.epochs.encode()));
}

// It runs on the pool.
void OffsetSearch::read_prefix_producers() {
  PartitionAnswer& answer = partitions_[prefix_->topic][prefix_->partition];
  if (!add_active_producers(prefix_->state, *prefix_->first_local)) answer.error_code = unavailable();
  answer.producer_snapshot = bytes_of(prefix_files_.emplace_back(encode_producer_snapshot(prefix_->state.producers)));
}

void OffsetSearch::answer_offset(const Partition& partition, const PartitionWish& wish, PartitionAnswer& answer) {
  const Result<Partition::OffsetView> view = partition.offsets(wish.current_leader_epoch, is_leader_only());
  if (!view) {
    answer.error_code = view.code();
  } else if (wish.timestamp == kEarliest) {
    answer.offset = view->log_start;
    answer.leader_epoch = view->start_epoch;
  } else if (wish.timestamp == kLatest && is_client() && view->high_watermark_lags) {
    answer.error_code = unavailable();
  } else if (wish.timestamp == kLatest) {
    answer.offset = view->end(isolation_);
    answer.leader_epoch = view->leader_epoch;
  } else if (wish.timestamp == kEarliestLocal && decoded_.request.include_remote_prefix) {
    answer_remote_prefix(partition, wish, answer);
  } else {
    answer.offset = tier_offset(partition, wish.timestamp, *view);
    const PartitionLog& log = *partition.log();
    StateLock lock(*log.mutex);
    if (answer.offset.value >= 0) answer.leader_epoch = log.log->epochs().epoch_at(answer.offset);
  }
}

// Adds a query. The retriable error stands unless the search finishes in time.
void OffsetSearch::plan_time(const PartitionPtr& partition, const PartitionWish& wish,
                             PartitionAnswer& answer) {
  TimestampQuery query{partition, wish.current_leader_epoch, is_leader_only(), std::nullopt, Duration::millis(decoded_.request.timeout_ms)};
  if (wish.timestamp != kLargestTimestamp) query.timestamp = wish.timestamp;
  const ErrorCode error =
      partition->plan_timestamp_search(wish.current_leader_epoch, is_leader_only(), query.timestamp)
          .code();
  answer.error_code = error == ErrorCode::NONE ? unavailable() : error;
  if (error == ErrorCode::NONE) queries_.push_back(std::move(query));
}

void OffsetSearch::answer_time(const Result<TimestampMatch>& match, PartitionAnswer& answer) const {
  answer.error_code = match.code();
  if (!match || !match->record) return;
  if (match->record->offset < match->offsets.end(isolation_)) {
    answer.timestamp = match->record->timestamp;
    answer.offset = match->record->offset;
    if (version_ >= 4) answer.leader_epoch = match->record->leader_epoch;
  } else if (is_client() && match->offsets.high_watermark_lags) {
    answer.error_code = unavailable();
  }
}

// Segments begun at or before the time, newest first; "latest" is the log's end as well.
void OffsetSearch::answer_segments(const Partition& partition, const PartitionWish& wish, PartitionAnswer& answer) {
  Result<Partition::SegmentTimes> known = partition.segment_times(is_leader_only());
  if (!known) {
    answer.error_code = known.code();
    return;
  }
  const Partition::OffsetView& view = known->view;
  std::vector<std::pair<Offset, int64_t>>& times = known->segments;
  if (times.empty() || times.back().first < view.log_end) times.emplace_back(view.log_end, known->now_ms);
  auto offsets = std::make_unique<std::vector<int64_t>>();
  size_t candidates = times.size();
  if (wish.timestamp == kEarliest) {
    candidates = 1;
  } else if (wish.timestamp != kLatest) {
    while (candidates > 0 && times[candidates - 1].second > wish.timestamp) --candidates;
  }
  const Offset end = is_client() ? view.high_watermark : view.log_end;
  bool ended = false;  // the end stands once for all that lies behind it
  for (size_t i = candidates; i-- > 0;) {
    const Offset offset = std::max(times[i].first, view.log_start);
    if (offset > end && std::exchange(ended, true)) continue;
    if (static_cast<int64_t>(offsets->size()) >= std::max(0, wish.max_num_offsets)) break;
    offsets->push_back(std::min(offset, end).value);
  }
  answer.old_style_offsets = *offsets;
  old_style_.push_back(std::move(offsets));
}

PartitionAnswer OffsetSearch::look_up(std::string_view topic, const PartitionWish& wish) {
  PartitionAnswer answer;
  answer.partition_index = wish.partition_index;
  if (wish.timestamp < 0) {
    const std::optional<int16_t> since = version_of(wish.timestamp);
    if (!since || std::max<int16_t>(version_, 1) < *since) {
      answer.error_code = ErrorCode::UNSUPPORTED_VERSION;
      return answer;
    }
  }
  if (!is_follower_ && !parts_.access.allows_topic(topic)) {
    answer.error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    return answer;
  }
  const int8_t isolation = decoded_.request.isolation_level;
  const PartitionPtr partition = parts_.replicas.find(topic, wish.partition_index);
  if ((version_ >= 2 && is_client() && isolation != 0 && isolation != 1) || (version_ == 0 && wish.max_num_offsets < 0)) {
    answer.error_code = ErrorCode::UNKNOWN_SERVER_ERROR;
  } else if (!partition) {
    answer.error_code = missing_partition_error(parts_.replicas, *view_, topic, wish.partition_index);
  } else if (version_ == 0) {
    answer_segments(*partition, wish, answer);
  } else if (wish.timestamp >= 0 || wish.timestamp == kLargestTimestamp) {
    plan_time(partition, wish, answer);
  } else {
    answer_offset(*partition, wish, answer);
  }
  return answer;
}

void OffsetSearch::run() {
  // A partition that is named twice is refused.
  std::set<std::pair<std::string_view, PartitionIndex>> seen, twice;
  for (const auto& topic : decoded_.request.topics) {
    for (const PartitionWish& wish : topic.partitions) {
      if (!seen.emplace(topic.name, wish.partition_index).second) twice.emplace(topic.name, wish.partition_index);
    }
  }
  Places<std::string_view, PartitionIndex, int64_t> places;
  for (const auto& topic : decoded_.request.topics) {
    std::vector<PartitionAnswer>& answers = partitions_.emplace_back();
    for (const PartitionWish& wish : topic.partitions) {
      // Version 0, whose answer may list every segment, takes the earliest, the latest and one time of each.
      if (version_ == 0 && !places.of(topic.name, wish.partition_index, std::min<int64_t>(wish.timestamp, 0)).is_new) continue;
      if (version_ >= 1 && twice.contains({topic.name, wish.partition_index})) {
        PartitionAnswer& refused = answers.emplace_back();
        refused.partition_index = wish.partition_index;
        refused.error_code = ErrorCode::INVALID_REQUEST;
      } else {
        PartitionAnswer& answer = answers.emplace_back(look_up(topic.name, wish));
        if (version_ < 4) answer.leader_epoch = LeaderEpoch();  // there is no room for it
        if (queried_.size() < queries_.size())
          queried_.emplace_back(partitions_.size() - 1, answers.size() - 1);
      }
    }
  }
  if (!prefix_) return search_timestamps();
  parts_.pool.run([self = shared_from_this(), &loop = call_->loop()]() mutable {
    self->read_prefix_producers();
    loop.post([self = std::move(self)] { self->search_timestamps(); });
  });
}

void OffsetSearch::search_timestamps() {
  if (queries_.empty()) return respond({});
  parts_.timestamps.search(
      call_->loop(), std::move(queries_),
      [self = shared_from_this()](const TimestampMatches& matches) { self->respond(matches); });
}

void OffsetSearch::respond(const TimestampMatches& matches) {
  for (size_t i = 0; i < matches.size(); ++i)
    if (matches[i]) answer_time(*matches[i], partitions_[queried_[i].first][queried_[i].second]);
  std::vector<TopicAnswer> topics;
  for (const auto& topic : decoded_.request.topics)
    topics.push_back({topic.name, partitions_[topics.size()]});
  ListOffsetsResponse response;
  response.topics = topics;
  reply(std::move(call_), response);
}

void handle(CallPtr call, Decoded<ListOffsetsRequest> decoded, ReplicaTable& replicas,
            ViewHolder& view, FetchReader& reader, const TieringStatus& tiering, Pool& pool, const Access& access) {
  const Parts parts{replicas, view, reader.timestamps(), tiering, pool, access};
  std::make_shared<OffsetSearch>(parts, std::move(call), std::move(decoded))->run();
}

}  // namespace
}  // namespace list_offsets

void handle_list_offsets(Services& services, CallPtr call) { run_handler(&list_offsets::handle, services, std::move(call)); }

}  // namespace quokka
