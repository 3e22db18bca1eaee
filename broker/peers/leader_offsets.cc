#include "broker/peers/leader_offsets.h"

#include "broker/producer/producer_snapshot.h"
#include "protocol/messages/list_offsets.h"

namespace quokka {
namespace {

using ListedOffset = ListOffsetsResponse::ListOffsetsTopicResponse::ListOffsetsPartitionResponse;

constexpr int64_t kEarliestLocalTimestamp = -4;
constexpr int16_t kVersionOfEarliestLocal = 8;

void list_leader_offset(const LeaderQuery& query, int16_t version, int64_t timestamp,
                        Function<void(const Result<ListedOffset>&)> done) {
  if (query.connection == nullptr)
    return done(Error{ErrorCode::BROKER_NOT_AVAILABLE, "the leader is not registered"});
  std::vector<ListOffsetsRequest::ListOffsetsTopic::ListOffsetsPartition> partitions{
      {query.partition.partition, query.leader_epoch, timestamp}};
  std::vector<ListOffsetsRequest::ListOffsetsTopic> topics{{query.partition.topic, partitions}};
  ListOffsetsRequest request;
  request.replica_id = query.follower;
  request.topics = topics;
  request.include_remote_prefix = timestamp == kEarliestLocalTimestamp;
  send<ListOffsetsResponse>(
      *query.connection, request, version,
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

void request_leader_offset(const LeaderQuery& query, int16_t version, int64_t timestamp,
                           Function<void(Result<Offset>)> done) {
  list_leader_offset(query, version, timestamp,
                     [done = std::move(done)](const Result<ListedOffset>& listed) mutable {
                       done(listed ? Result<Offset>(listed->offset) : listed.error());
                     });
}

void request_remote_prefix(const LeaderQuery& query, Function<void(Result<RemotePrefix>)> done) {
  list_leader_offset(query, kVersionOfEarliestLocal, kEarliestLocalTimestamp,
                     [done = std::move(done)](const Result<ListedOffset>& listed) mutable {
                       done(listed ? decode_remote_prefix(*listed) : listed.error());
                     });
}

}  // namespace quokka
