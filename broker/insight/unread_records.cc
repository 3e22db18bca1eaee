#include "broker/insight/unread_records.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "broker/insight/ask_broker.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/records/record_batch.h"

namespace quokka {
namespace {

// Apache Kafka 3.0 and later support these versions.
constexpr int16_t kListOffsets = 5, kFetch = 11;
constexpr int64_t kLatest = -1, kEarliest = -2;
// A group that has read all records may still be positioned before transaction markers, which do
// not count as unread. At most this many are skipped.
constexpr int kMarkersPassedMax = 5;

struct UnreadBatch {
  bool is_control = false;
  Offset next;
  int64_t timestamp_ms = kNoTimestamp;
};

// Returns nullopt if the response has no complete batch.
std::optional<UnreadBatch> unread_batch(const FetchResponse& response) {
  if (response.responses.empty() || response.responses[0].partitions.empty()) return std::nullopt;
  const auto& partition = response.responses[0].partitions[0];
  if (partition.error_code != ErrorCode::NONE || !partition.records.bytes) return std::nullopt;
  const std::optional<BatchView> batch = BatchCursor(*partition.records.bytes).next();
  if (!batch) return std::nullopt;
  // The base timestamp is that of the first record, unless the batch uses LogAppendTime or the
  // field holds a delete horizon.
  const bool has_base = batch->is_v2() && batch->timestamp_type() == TimestampType::CREATE_TIME &&
                        !batch->delete_horizon_ms();
  return UnreadBatch{batch->is_control(), batch->next_offset(),
                     has_base ? batch->base_timestamp_ms() : batch->max_timestamp_ms()};
}

}  // namespace

void UnreadRecords::look(Ports ports, std::vector<ReadPosition> positions, Duration patience,
                         Done done) {
  std::make_shared<UnreadRecords>(ports, std::move(positions), patience, std::move(done))
      ->find_bounds();
}

BrokerId UnreadRecords::leader_of(const TopicPartition& partition) const {
  const ClusterViewPtr view = ports_.view.get();
  const PartitionView* found = view->partition(partition);
  return found == nullptr ? kNoLeader : found->leader;
}

// --- Start and end offsets

void UnreadRecords::find_bounds() {
  // A deleted topic has no unread records.
  std::erase_if(positions_, [view = ports_.view.get()](const ReadPosition& each) {
    return view->partition(each.partition) == nullptr;
  });
  std::ranges::sort(positions_, {}, &ReadPosition::partition);
  std::map<BrokerId, std::vector<size_t>> by_leader;
  for (size_t i = 0; i < positions_.size(); ++i)
    if (const BrokerId leader = leader_of(positions_[i].partition); leader.value >= 0)
      by_leader[leader].push_back(i);
  const auto gathering =
      Gathering::begin(ports_.loop, [self = shared_from_this()] { self->find_ages(); });
  for (const auto& [leader, positions] : by_leader) {
    ask_offsets(leader, positions, kEarliest, &ReadPosition::start, *gathering);
    ask_offsets(leader, positions, kLatest, &ReadPosition::end, *gathering);
  }
  gathering->all_are_asked();
}

// `positions` are sorted by partition, and several groups may have a position in the same one.
void UnreadRecords::ask_offsets(BrokerId leader, const std::vector<size_t>& positions,
                                int64_t timestamp, std::optional<Offset> ReadPosition::*bound,
                                Gathering& gathering) {
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  std::vector<std::pair<std::string_view, std::vector<Topic::ListOffsetsPartition>>> wanted;
  const TopicPartition* last = nullptr;
  for (const size_t i : positions) {
    const TopicPartition& partition = positions_[i].partition;
    if (last != nullptr && *last == partition) continue;
    if (last == nullptr || last->topic != partition.topic)
      wanted.emplace_back(partition.topic, std::vector<Topic::ListOffsetsPartition>());
    wanted.back().second.push_back({partition.partition, LeaderEpoch(), timestamp, 1});
    last = &partition;
  }
  std::vector<Topic> topics;
  for (const auto& [name, partitions] : wanted) topics.push_back({name, partitions});
  ListOffsetsRequest request;
  request.replica_id = BrokerId();
  request.topics = topics;
  const auto take = [self = shared_from_this(),
                     bound](const Result<Answer<ListOffsetsResponse>>& answer) {
    if (!answer) return;
    std::vector<ReadPosition>& all = self->positions_;
    for (const auto& topic : answer->message.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code != ErrorCode::NONE) continue;
        const TopicPartition name{std::string(topic.name), partition.partition_index};
        for (auto at = std::ranges::lower_bound(all, name, {}, &ReadPosition::partition);
             at != all.end() && at->partition == name; ++at)
          (*at).*bound = partition.offset;
      }
    }
  };
  ask_broker<ListOffsetsResponse>(ports_.links, leader, request, kListOffsets, patience_, gathering,
                                  take);
}

// --- Ages of records

void UnreadRecords::find_ages() {
  const auto gathering = Gathering::begin(
      ports_.loop, [self = shared_from_this()] { self->done_(std::move(self->positions_)); });
  size_t read = 0;
  for (size_t i = 0; i < positions_.size(); ++i) {
    ReadPosition& position = positions_[i];
    if (!position.end) continue;
    const Offset first_unread =
        std::max(position.committed, position.start.value_or(position.committed));
    if (first_unread >= *position.end)
      position.seconds = 0;
    else if (++read <= kRecordsReadMax)
      read_record(i, first_unread, kMarkersPassedMax, gathering);
  }
  gathering->all_are_asked();
}

// A fetch with a limit of one byte returns one whole batch.
void UnreadRecords::read_record(size_t position, Offset offset, int tries,
                                const std::shared_ptr<Gathering>& gathering) {
  const TopicPartition& name = positions_[position].partition;
  FetchRequest::FetchTopic::FetchPartition partition;
  partition.partition = name.partition;
  partition.fetch_offset = offset;
  partition.partition_max_bytes = 1;
  FetchRequest::FetchTopic topic;
  topic.topic = name.topic;
  topic.partitions = Array<FetchRequest::FetchTopic::FetchPartition>(&partition, 1);
  FetchRequest request;
  request.max_bytes = 1;
  request.topics = Array<FetchRequest::FetchTopic>(&topic, 1);
  const auto take = [self = shared_from_this(), position, tries,
                     gathering](const Result<Answer<FetchResponse>>& answer) {
    const std::optional<UnreadBatch> batch = answer ? unread_batch(answer->message) : std::nullopt;
    if (!batch) return;
    ReadPosition& asked = self->positions_[position];
    const int64_t now_ms = self->ports_.loop.wall_now().ms;
    if (!batch->is_control) {
      if (batch->timestamp_ms >= 0)
        asked.seconds =
            static_cast<double>(std::max<int64_t>(now_ms - batch->timestamp_ms, 0)) / 1000;
    } else if (batch->next >= *asked.end) {
      asked.seconds = 0;
    } else if (tries > 1) {
      self->read_record(position, batch->next, tries - 1, gathering);
    }
  };
  ask_broker<FetchResponse>(ports_.links, leader_of(name), request, kFetch, patience_, *gathering,
                            take);
}

}  // namespace quokka
