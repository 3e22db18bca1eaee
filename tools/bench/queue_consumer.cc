#include "tools/bench/queue_consumer.h"

#include "protocol/records/record_batch.h"
#include "tools/cli/client_tool.h"
#include "tools/client/acquired_records.h"

namespace quokka {
namespace queue_consumer {
namespace {

constexpr int16_t kHeartbeatVersion = 1;
constexpr Duration kJoinInterval = Duration::millis(200);  // until the member has its partition

// Checks that the response has a batch for every acquired offset, and verifies one checksum.
// Returns the size of those batches.
Result<size_t> check_batches(const share_client::FetchedPartition& partition) {
  BatchCursor cursor(partition.records.bytes.value_or(Bytes()));
  size_t bytes = 0;
  Offset covered{0};  // the end of the last batch
  for (const auto& range : partition.acquired_records) {
    while (covered <= range.last_offset) {
      const auto batch = cursor.next();
      if (!batch || batch->base_offset() > std::max(covered, range.first_offset))
        return Error{ErrorCode::CORRUPT_MESSAGE, "the response lacks records from offset " +
                                                     std::to_string(range.first_offset.value) +
                                                     ", which it has acquired"};
      covered = batch->next_offset();
      if (covered <= range.first_offset) continue;
      if (bytes == 0 && !batch->crc_is_valid())
        return Error{ErrorCode::CORRUPT_MESSAGE, "a batch has a wrong checksum"};
      bytes += batch->size();
    }
  }
  return bytes;
}

}  // namespace
}  // namespace queue_consumer

QueueConsumer::QueueConsumer(LoadRun& run, QueuePass& pass, int16_t fetch_version,
                             std::unique_ptr<Stream> coordinator, std::unique_ptr<Stream> leader)
    : run_(run),
      pass_(pass),
      fetch_version_(fetch_version),
      member_(pass.group, share_client::random_member_id(), run.settings().topic),
      session_(pass.group, member_.id()),
      coordinator_(
          std::move(coordinator),
          [this](Bytes response, MonoTime) {
            if (const Status status = on_heartbeat(response); !status) run_.fail(status.error());
          },
          [&run](const Error& error) { run.fail(error); }),
      leader_(
          std::move(leader),
          [this](Bytes response, MonoTime began) {
            const Status status =
                state_ == State::closing ? on_closed(response) : on_fetched(response, began);
            if (!status) run_.fail(status.error());
          },
          [&run](const Error& error) { run.fail(error); }) {}

template <class Request>
void QueueConsumer::send(FrameConnection& connection, const Request& request, int16_t version) {
  auto encoded = frame_of(request, version, run_.settings().client.client_id);
  if (!encoded) return run_.fail(encoded.error());
  connection.send(*std::move(encoded), run_.loop().now());
  connection.flush();
}

void QueueConsumer::on_tick(MonoTime now) {
  if (coordinator_.unanswered() > 0 || state_ == State::left) return;
  if (state_ == State::closed) {
    state_ = State::left;
    send(coordinator_, member_.leave(), queue_consumer::kHeartbeatVersion);
  } else if (now >= heartbeat_due_) {
    send(coordinator_, member_.heartbeat(), queue_consumer::kHeartbeatVersion);
  }
}

Status QueueConsumer::on_heartbeat(Bytes response) {
  run_.note_response();
  if (state_ == State::left) return {};
  Arena arena = Arena::for_frame(response.size());
  const auto message =
      message_in<ShareGroupHeartbeatResponse>(response, queue_consumer::kHeartbeatVersion, arena);
  if (!message) return message.error();
  const Status applied = member_.on_response(*message);
  heartbeat_due_ = run_.loop().now() + (applied && is_assigned() ? member_.heartbeat_interval()
                                                                 : queue_consumer::kJoinInterval);
  if (applied.code() == ErrorCode::GROUP_MAX_SIZE_REACHED)
    return Error{applied.code(), applied.error().message + " Raise group.share.max.size."};
  return applied || is_retriable(applied.code()) ? Status() : applied;
}

void QueueConsumer::fetch() {
  share_client::FetchLimits limits;
  limits.bytes_max = run_.settings().fetch_bytes;
  if (!pass_.is_ending)
    return send(leader_, session_.fetch(member_.assignment(), limits), fetch_version_);
  state_ = State::closing;
  // ShareAcknowledge has the same versions as ShareFetch.
  send(leader_, session_.close(), fetch_version_);
}

Status QueueConsumer::on_fetched(Bytes response, MonoTime began) {
  run_.note_response();
  Arena arena = Arena::for_frame(response.size());
  const auto message = message_in<ShareFetchResponse>(response, fetch_version_, arena);
  if (!message) return message.error();
  if (message->error_code != ErrorCode::NONE)
    return outcome_of(message->error_code, message->error_message, "ShareFetch");
  if (!std::exchange(has_session_, true)) ++pass_.sessions;
  if (Status confirmed = confirm_acknowledgements(); !confirmed) return confirmed;
  for (const auto& topic : message->responses) {
    for (const share_client::FetchedPartition& partition : topic.partitions) {
      if (partition.acknowledge_error_code != ErrorCode::NONE)
        return outcome_of(partition.acknowledge_error_code, partition.acknowledge_error_message,
                          "an acknowledgement failed");
      // The leader may still be loading the group's state.
      if (partition.error_code != ErrorCode::NONE && !is_retriable(partition.error_code))
        return outcome_of(partition.error_code, partition.error_message, "ShareFetch");
      const Result<size_t> bytes = queue_consumer::check_batches(partition);
      if (!bytes) return bytes.error();
      int64_t records = 0;
      for (const auto& range : partition.acquired_records) {
        if (range.delivery_count != 1)
          return Error{ErrorCode::UNKNOWN_SERVER_ERROR,
                       "the record at offset " + std::to_string(range.first_offset.value) +
                           " has the delivery count " + std::to_string(range.delivery_count)};
        session_.acknowledge({topic.topic_id, partition.partition_index}, range.first_offset,
                             range.last_offset, share_client::Acknowledgement::accept);
        acknowledged_.push_back({range.first_offset, range.last_offset.next()});
        records += range.last_offset.value - range.first_offset.value + 1;
      }
      pass_.delivered += records;
      if (records > 0) pass_.on_delivery(records, *bytes, began);
    }
  }
  fetch();
  return {};
}

Status QueueConsumer::on_closed(Bytes response) {
  run_.note_response();
  Arena arena = Arena::for_frame(response.size());
  const auto message = message_in<ShareAcknowledgeResponse>(response, fetch_version_, arena);
  if (!message) return message.error();
  if (message->error_code != ErrorCode::NONE)
    return outcome_of(message->error_code, message->error_message, "ShareAcknowledge");
  for (const auto& topic : message->responses)
    for (const auto& partition : topic.partitions)
      if (partition.error_code != ErrorCode::NONE)
        return outcome_of(partition.error_code, partition.error_message,
                          "an acknowledgement failed");
  state_ = State::closed;
  return confirm_acknowledgements();
}

Status QueueConsumer::confirm_acknowledgements() {
  for (const Range& range : acknowledged_)
    if (Status added = pass_.accepted.add(range.first, range.end); !added) return added;
  acknowledged_.clear();
  return {};
}

}  // namespace quokka
