#include "broker/insight/unread_records.h"

#include <algorithm>
#include <utility>

#include "broker/peers/leader_offsets.h"
#include "coord/causes/suspect_causes.h"
#include "protocol/messages/fetch.h"
#include "protocol/records/record_batch.h"

namespace quokka {
namespace {

// Apache Kafka 3.0 and later support these versions.
constexpr int16_t kListOffsets = 5, kFetch = 11;
// Any replica answers Kafka's debugging replica id with its log end offset, even a new leader that
// answers consumers with OFFSET_NOT_AVAILABLE.
constexpr BrokerId kAsConsumer{-1}, kAsDebugger{-2};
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

// Of several replicas, the one with the most records counts.
void take_end_offset(ReadPosition& position, Offset end, BrokerId broker, bool is_current) {
  if (position.end && *position.end >= end) return;
  position.end = end;
  position.source = broker;
  position.is_end_current = is_current;
}

}  // namespace

void UnreadRecords::look(Ports ports, std::vector<ReadPosition> positions, Duration patience,
                         std::set<BrokerId> silent, Done done) {
  std::make_shared<UnreadRecords>(ports, std::move(positions), patience, std::move(silent),
                                  std::move(done))
      ->ask_leaders();
}

// --- Start and end offsets

void UnreadRecords::ask_leaders() {
  // A deleted topic has no unread records.
  std::erase_if(positions_, [this](const ReadPosition& each) {
    return view_->partition(each.partition) == nullptr;
  });
  std::ranges::sort(positions_, {}, &ReadPosition::partition);
  ByBroker wanted;
  for (size_t i = 0; i < positions_.size(); ++i)
    wanted[view_->partition(positions_[i].partition)->leader].push_back(i);
  ask_bounds(wanted, kAsConsumer, &UnreadRecords::ask_replicas);
}

void UnreadRecords::ask_replicas() {
  ByBroker wanted;
  for (size_t i = 0; i < positions_.size(); ++i) {
    const ReadPosition& position = positions_[i];
    if (position.end || denied_topics_.contains(position.partition.topic)) continue;
    for (const BrokerId each : view_->partition(position.partition)->replicas)
      wanted[each].push_back(i);
  }
  ask_bounds(wanted, kAsDebugger, &UnreadRecords::find_ages);
}

void UnreadRecords::ask_bounds(const ByBroker& wanted, BrokerId replica_id,
                               void (UnreadRecords::*next)()) {
  const auto gathering =
      Gathering::begin(ports_.loop, [self = shared_from_this(), next] { ((*self).*next)(); });
  for (const auto& [broker, positions] : wanted) {
    if (!is_worth_asking(*view_, broker) || silent_.contains(broker)) continue;
    ask_offsets(broker, positions, replica_id, OffsetLookup::kEarliest, *gathering);
    ask_offsets(broker, positions, replica_id, OffsetLookup::kLatest, *gathering);
  }
  gathering->all_are_asked();
}

// Several groups may have a position in the same one.
void UnreadRecords::ask_offsets(BrokerId broker, const std::vector<size_t>& positions,
                                BrokerId replica_id, int64_t timestamp, Gathering& gathering) {
  OffsetLookup lookup{{}, timestamp, replica_id};
  for (const size_t i : positions) lookup.partitions.push_back(positions_[i].partition);
  const auto take = [this, broker, replica_id, timestamp](const Result<PartitionOffsets>& offsets) {
    if (!offsets) {
      silent_.insert(broker);
      return;
    }
    for (const auto& [name, error, offset] : *offsets) {
      if (error == ErrorCode::TOPIC_AUTHORIZATION_FAILED) denied_topics_.insert(name.topic);
      if (error != ErrorCode::NONE || offset.value < 0) continue;
      for (auto at = std::ranges::lower_bound(positions_, name, {}, &ReadPosition::partition);
           at != positions_.end() && at->partition == name; ++at) {
        if (timestamp == OffsetLookup::kLatest)
          take_end_offset(*at, offset, broker, replica_id == kAsConsumer);
        else if (!at->start)
          at->start = offset;
      }
    }
  };
  request_offsets(ports_.client, broker, lookup, {kListOffsets, patience_},
                  gathering.expect<Result<PartitionOffsets>>(take));
}

// --- Ages of records

void UnreadRecords::find_ages() {
  for (ReadPosition& each : positions_)
    ports_.memory.complete_offsets(each, view_->topic(each.partition.topic)->id, ports_.loop.now());
  const auto gathering =
      Gathering::begin(ports_.loop, [self = shared_from_this()] { self->finish(); });
  size_t read = 0;
  for (const auto wanted : {ReadPosition::AgeWanted::first, ReadPosition::AgeWanted::second}) {
    for (size_t i = 0; i < positions_.size(); ++i) {
      ReadPosition& position = positions_[i];
      if (position.age_wanted != wanted || !position.end) continue;
      const Offset first_unread = position.first_unread();
      if (first_unread >= *position.end) {
        position.seconds = 0;
        position.is_age_current = true;
      } else if (const auto age = ports_.memory.recent_age(position, ports_.loop.now())) {
        position.seconds = age;
        position.is_age_current = true;
      } else if (position.source.value >= 0 && ++read <= kRecordsReadMax) {
        read_record(i, first_unread, kMarkersPassedMax, gathering);
      }
    }
  }
  gathering->all_are_asked();
}

void UnreadRecords::finish() {
  for (ReadPosition& each : positions_)
    if (each.age_wanted != ReadPosition::AgeWanted::no)
      ports_.memory.complete_age(each, ports_.loop.now());
  done_(std::move(positions_));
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
    asked.is_age_current = !batch->is_control || batch->next >= *asked.end;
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
  ports_.fetch_client.send<FetchResponse>(positions_[position].source, request, {kFetch, patience_},
                                          *gathering, take);
}

}  // namespace quokka
