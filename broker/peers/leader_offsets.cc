#include "broker/peers/leader_offsets.h"

#include <map>
#include <set>

#include "broker/producer/producer_snapshot.h"
#include "protocol/messages/list_offsets.h"

namespace quokka {
namespace {

using ListedOffset = ListOffsetsResponse::ListOffsetsTopicResponse::ListOffsetsPartitionResponse;

constexpr int16_t kVersionOfEarliestLocal = 8;

// Owns the arrays of the request. The topic names are borrowed from the lookup.
class OffsetLookupRequest {
 public:
  explicit OffsetLookupRequest(const OffsetLookup& lookup) {
    std::set<std::pair<std::string_view, PartitionIndex>> distinct;
    for (const TopicPartition& each : lookup.partitions)
      distinct.emplace(each.topic, each.partition);
    for (const auto& [topic, index] : distinct)
      partitions_[topic].push_back({index, lookup.leader_epoch, lookup.timestamp});
    for (const auto& [topic, listed] : partitions_) topics_.push_back({topic, listed});
    message_.replica_id = lookup.replica_id;
    message_.isolation_level = lookup.is_read_committed ? 1 : 0;
    message_.topics = topics_;
    message_.include_remote_prefix =
        lookup.replica_id.value >= 0 && lookup.timestamp == OffsetLookup::kEarliestLocal;
  }
  const ListOffsetsRequest& message() const { return message_; }

 private:
  using Topic = ListOffsetsRequest::ListOffsetsTopic;

  std::map<std::string_view, std::vector<Topic::ListOffsetsPartition>> partitions_;
  std::vector<Topic> topics_;
  ListOffsetsRequest message_;
};

void list_leader_offset(const LeaderQuery& query, int16_t version, int64_t timestamp,
                        Function<void(const Result<ListedOffset>&)> done) {
  if (query.connection == nullptr)
    return done(Error{ErrorCode::BROKER_NOT_AVAILABLE, "the leader is not registered"});
  const OffsetLookup lookup{
      {query.partition}, timestamp, query.follower, false, query.leader_epoch};
  send<ListOffsetsResponse>(
      *query.connection, OffsetLookupRequest(lookup).message(), version,
      [done = std::move(done)](Result<Answer<ListOffsetsResponse>> response) mutable {
        if (!response) return done(response.error());
        const auto& found = response->message.topics;
        if (found.empty() || found[0].partitions.empty())
          return done(Error{ErrorCode::UNKNOWN_SERVER_ERROR, "the response lacks the partition"});
        const ListedOffset& listed = found[0].partitions[0];
        if (listed.error_code != ErrorCode::NONE)
          return done(Error{listed.error_code, std::string(name(listed.error_code))});
        done(listed);
      });
}

Result<RemotePrefix> decode_remote_prefix(const ListedOffset& listed) {
  if (listed.log_start_offset < 0 || listed.log_start_offset > listed.offset.value) {
    return Error{ErrorCode::UNSUPPORTED_VERSION,
                 "the leader does not use Quokka's tiered storage, and the objects of a Kafka "
                 "plug-in cannot be read"};
  }
  Result<LeaderEpochs> epochs = LeaderEpochs::decode(text_of(listed.leader_epochs));
  if (!epochs) return epochs.error();
  auto producers = decode_producer_snapshot(listed.producer_snapshot);
  if (!producers) return producers.error();
  return RemotePrefix{Offset(listed.log_start_offset), listed.offset, *std::move(epochs),
                      *std::move(producers)};
}

}  // namespace

void request_offsets(BrokerClient& client, Recipient recipient, const OffsetLookup& lookup,
                     const SendOptions& options, Function<void(Result<PartitionOffsets>)> done) {
  client.send<ListOffsetsResponse>(
      std::move(recipient), OffsetLookupRequest(lookup).message(), options,
      [done = std::move(done)](const Result<Answer<ListOffsetsResponse>>& response) mutable {
        if (!response) return done(response.error());
        PartitionOffsets offsets;
        for (const auto& topic : response->message.topics)
          for (const ListedOffset& each : topic.partitions)
            offsets.push_back(
                {{std::string(topic.name), each.partition_index}, each.error_code, each.offset});
        done(std::move(offsets));
      });
}

void request_leader_offset(const LeaderQuery& query, int16_t version, int64_t timestamp,
                           Function<void(Result<Offset>)> done) {
  list_leader_offset(query, version, timestamp,
                     [done = std::move(done)](const Result<ListedOffset>& listed) mutable {
                       done(listed ? Result<Offset>(listed->offset) : listed.error());
                     });
}

void request_remote_prefix(const LeaderQuery& query, Function<void(Result<RemotePrefix>)> done) {
  list_leader_offset(query, kVersionOfEarliestLocal, OffsetLookup::kEarliestLocal,
                     [done = std::move(done)](const Result<ListedOffset>& listed) mutable {
                       done(listed ? decode_remote_prefix(*listed) : listed.error());
                     });
}

}  // namespace quokka
